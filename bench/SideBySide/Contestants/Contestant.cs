using Failover.Formation;

namespace Failover.Bench.SideBySide.Contestants;

/// <summary>What is measured.</summary>
internal enum Measure
{
    /// <summary>The leader's process is killed (SIGKILL).</summary>
    Kill,

    /// <summary>The leader's process is frozen (SIGSTOP), as when a machine is cut off.</summary>
    Freeze,

    /// <summary>The leader is cut off from its peers. Clients still reach it.</summary>
    Cut,

    /// <summary>The workloads beside Redis, with two copies on disk.</summary>
    Disk,

    /// <summary>The workloads beside Redis, with two copies in memory.</summary>
    Memory,

    /// <summary>Every family of commands beside Redis, on small and large values, with two copies on disk.</summary>
    Commands,

    /// <summary>Some of the workloads on disk, with TLS for clients and between servers.</summary>
    Tls,

    /// <summary>Pipelines on disk, with 16 partitions and all clients at one node.</summary>
    Partitions,

    /// <summary>Pub/sub, <c>KEYS</c>, export and import, beside Redis.</summary>
    Bulk,

    /// <summary>Writes in the first seconds after a start, beside the same formation once it is warm.</summary>
    Start,

    /// <summary>Writes during and after a rolling restart, against the rate before it.</summary>
    Restart,

    /// <summary>Resident memory per element, beside Redis.</summary>
    Footprint,

    /// <summary>Writes beside products that cannot be configured to give the same guarantee.</summary>
    Others,
}

/// <summary>One way to run one product.</summary>
/// <param name="Settings">All that differs from its defaults.</param>
internal sealed record Entrant(string Name, string Settings, Measure[] Measures, Func<Contestant> Make);

/// <summary>One client's connection to one server. One request at a time; it throws when there is no answer.</summary>
internal interface IClient : IDisposable
{
    /// <returns>
    /// Under whose rule it was acknowledged: another number after a failover. Null: the server refused it.
    /// </returns>
    Task<long?> Write(string key, string value, CancellationToken cancellation);

    /// <summary>Every key that the product has, or this server if only its leader answers for all.</summary>
    Task<IEnumerable<string>> Keys(CancellationToken cancellation);
}

/// <summary>A running formation of one product on this machine. Disposing it ends all of its processes.</summary>
internal abstract class Contestant : IAsyncDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly List<NodeProcess> _processes = [];

    protected string Files => _files.Path;

    /// <summary>How many servers clients can talk to: the first of <see cref="Processes"/>.</summary>
    public virtual int Servers => 3;

    public virtual IReadOnlyList<int> Processes => [.. _processes.Select(p => p.Id)];

    /// <summary>Starts everything and waits until it is ready for the loss of a server.</summary>
    /// <returns>The server that leads.</returns>
    public abstract Task<int> Start(CancellationToken cancellation);

    public abstract IClient Connect(int server);

    /// <summary>Between any two servers; null on loopback.</summary>
    public TimeSpan? RoundTrip { get; init; }

    public virtual void CutFromPeers(int server) => throw new NotSupportedException("loopback cannot be cut");

    /// <summary>Checks the product's own guarantees after a failover.</summary>
    /// <exception cref="InvalidOperationException">One was violated.</exception>
    public virtual Task Verify(Loss loss, long previousRule) => Task.CompletedTask;

    public virtual async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
            await process.DisposeAsync();
        _files.Dispose();
    }

    protected void Run(string program, params string[] arguments) =>
        _processes.Add(
            NodeProcess.Start(Environment.CurrentDirectory, _files[$"{_processes.Count}.log"], [program], arguments)
        );

    /// <summary>Repeats the command of a process that was killed.</summary>
    protected Task RunAgain(int process) => Task.Run(_processes[process].Restart);

    /// <summary>Asks again and again until the answer is yes. No answer is a no.</summary>
    /// <exception cref="InvalidOperationException">A process has ended instead.</exception>
    protected Task Until(Func<Task<bool>> ask, CancellationToken cancellation) => Until(ask, null, cancellation);

    /// <param name="killed">A process that may have exited.</param>
    protected async Task Until(Func<Task<bool>> ask, int? killed, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                if (await ask())
                    return;
            }
            catch (Exception silent) when (silent is not OperationCanceledException)
            {
                // It does not listen yet.
            }
            if (_processes.FindIndex(p => p.HasExited) is >= 0 and var ended && ended != killed)
                throw new InvalidOperationException(File.ReadLines(_processes[ended].LogFile).LastOrDefault());
            await Task.Delay(20, cancellation);
        }
    }
}
