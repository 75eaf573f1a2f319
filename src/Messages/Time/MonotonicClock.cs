namespace Failover.Messages;

/// <summary>The process's monotonic clock, in the core's time type. Thread-safe.</summary>
internal sealed class MonotonicClock(TimeProvider time)
{
    private readonly long _start = time.GetTimestamp();

    public Instant Now => new(time.GetElapsedTime(_start));

    /// <summary>For display, and for estimating the age of another process's decision.</summary>
    public WallTime WallNow => new(time.GetUtcNow().ToUnixTimeMilliseconds());
}
