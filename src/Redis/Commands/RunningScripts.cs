namespace Failover.Redis.Commands;

/// <summary>The scripts on a node's worker threads, for <c>SCRIPT KILL</c>. Thread-safe.</summary>
internal sealed class RunningScripts
{
    private readonly HashSet<CancellationTokenSource> _runs = [];

    public Run Begin()
    {
        var source = new CancellationTokenSource();
        lock (_runs)
            _runs.Add(source);
        return new Run(this, source);
    }

    /// <returns>Whether any script was running.</returns>
    public bool KillAll()
    {
        lock (_runs)
        {
            foreach (var run in _runs)
                run.Cancel();
            return _runs.Count > 0;
        }
    }

    public sealed class Run(RunningScripts owner, CancellationTokenSource source) : IDisposable
    {
        public CancellationToken Killed { get; } = source.Token;

        public void Dispose()
        {
            lock (owner._runs)
                owner._runs.Remove(source);
            source.Dispose();
        }
    }
}
