namespace Failover.Monitor.Policy;

/// <summary>The times of one partition's automatic failovers, on this process's monotonic clock.</summary>
/// <remarks>The back-off is a function of these instants alone; see "Back-off" in docs/internals/protocol.md.</remarks>
internal sealed class RecentFailovers
{
    private readonly TimeSpan _min;
    private readonly TimeSpan _max;
    private readonly List<Instant> _within = [];

    public RecentFailovers(TimeSpan min, TimeSpan max)
    {
        Invariant.Holds(min <= max);
        (_min, _max, BackOff) = (min, max, min);
    }

    /// <summary>The epoch of the newest failover; <see cref="Epoch.None"/> before the first.</summary>
    public Epoch Newest { get; private set; } = Epoch.None;

    /// <summary>When the newest one was seen; null if that is not known.</summary>
    public Instant? At { get; private set; }

    /// <summary>The minimum time between the newest failover and the next, if the promoted primary failed immediately.</summary>
    public TimeSpan BackOff { get; private set; }

    /// <param name="at">Null if the time is unknown.</param>
    /// <param name="failedAtOnce">Whether the replaced primary failed right after its promotion; null if that was not observed.</param>
    public void Add(Epoch epoch, Instant? at, bool? failedAtOnce = null)
    {
        Invariant.Holds(epoch > Newest);
        // If the failure was not observed, infer it from the interval. A delayed failover comes a full back-off after the last one, plus
        // detection and consensus time, hence the factor 1.5.
        var succeeds = failedAtOnce ?? at - At < 1.5 * BackOff;
        BackOff =
            !succeeds ? _min
            : 2 * BackOff < _max ? 2 * BackOff
            : _max;
        (Newest, At) = (epoch, at);
        if (at is not { } known)
            return;
        _within.RemoveAll(earlier => known - earlier > FailoverAlarms.Window);
        _within.Add(known);
    }

    /// <summary>The number of failovers within <see cref="FailoverAlarms.Window"/> before <paramref name="now"/>.</summary>
    public int CountAt(Instant now)
    {
        while (_within is [var oldest, ..] && now - oldest > FailoverAlarms.Window)
            _within.RemoveAt(0);
        return _within.Count;
    }
}
