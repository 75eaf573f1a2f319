using System.Collections.Concurrent;

namespace Failover.Core.Detection;

/// <summary>Averages durations. One thread adds them, and another takes the mean.</summary>
internal sealed class LatencyMeter
{
    /// <summary>The count is in the low bits and the microseconds above them, so that both change in one atomic step.</summary>
    private const int CountBits = 24;

    private long _packed;

    public void Add(TimeSpan duration) =>
        Interlocked.Add(ref _packed, (duration.Ticks / TimeSpan.TicksPerMicrosecond << CountBits) + 1);

    /// <returns>The mean since the last call; null if nothing was added.</returns>
    public TimeSpan? TakeMean()
    {
        var packed = Interlocked.Exchange(ref _packed, 0);
        var count = packed & ((1 << CountBits) - 1);
        return count == 0 ? null : TimeSpan.FromMicroseconds((packed >>> CountBits) / count);
    }
}

/// <summary>The measurements that a node's replicas contribute to its <see cref="LatencyReport"/>. Thread-safe.</summary>
internal sealed class LatencyMeters
{
    private readonly ConcurrentDictionary<NodeId, LatencyMeter> _acks = [];

    public LatencyMeter Syncs { get; } = new();

    public LatencyMeter AcksOf(NodeId follower) => _acks.GetOrAdd(follower, static _ => new LatencyMeter());
}

/// <summary>Measures how much of the time a process cannot run, from the lateness of a periodic timer.</summary>
internal sealed class PauseMeter(Instant start)
{
    /// <summary>A busy machine delays a timer by less than this.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(15);

    private Instant _since = start;
    private TimeSpan _paused;
    private int _pauses;
    private int _ticks;

    public void Tick(TimeSpan lateness)
    {
        _ticks++;
        if (lateness >= MinPause)
            (_pauses, _paused) = (_pauses + 1, _paused + lateness);
    }

    /// <returns>The paused time per second since the last call.</returns>
    public TimeSpan Take(Instant now)
    {
        // A slow timer misses most pauses. The share of its ticks that were late estimates the share of the time instead.
        var share = _pauses == 0 ? 0 : Math.Max(_paused / (now - _since), (double)_pauses / _ticks);
        (_since, _paused, _pauses, _ticks) = (now, TimeSpan.Zero, 0, 0);
        return TimeSpan.FromSeconds(Math.Min(share, 1));
    }
}
