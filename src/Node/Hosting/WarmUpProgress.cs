namespace Failover.Node.Hosting;

/// <summary>Counts the requests of a warm-up, and detects when the runtime has optimized the code that serves them.</summary>
/// <remarks>
/// The runtime recompiles a method after a number of calls, so progress is measured in requests: on a slow machine, the compiler can be
/// idle for seconds with most of its work still ahead.
/// </remarks>
/// <param name="compilationTime">The total time that the process has spent in the JIT compiler.</param>
internal sealed class WarmUpProgress(TimeProvider time, Func<TimeSpan> compilationTime)
{
    /// <summary>Several times the call count threshold in build/ReadyToRun.targets, because no method runs for every request.</summary>
    public const int RequestsPerRound = 10_000;

    /// <summary>Compilation never stops entirely, because periodic tasks reach the threshold one after another.</summary>
    private const double QuietShare = 0.15;

    private readonly Lock _gate = new();
    private (long Timestamp, TimeSpan CompilationTime)? _roundStart;

    public long Requests { get; private set; }

    /// <summary>Whether the compiler was nearly idle for a whole round.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Records a successful request. Any thread may call it.</summary>
    public void Count()
    {
        lock (_gate)
        {
            // The first round is not judged, because the compiler is idle until methods reach the threshold.
            if (++Requests % RequestsPerRound != 0)
                return;
            var compiled = compilationTime();
            if (_roundStart is { } start)
                IsComplete |= compiled - start.CompilationTime < time.GetElapsedTime(start.Timestamp) * QuietShare;
            _roundStart = (time.GetTimestamp(), compiled);
        }
    }
}
