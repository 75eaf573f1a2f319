using Failover.Core.Store;

namespace Failover.Core.Execution;

/// <summary>A replica's view of its partition's clock, in ticks rounded down to milliseconds.</summary>
/// <remarks>
/// The primary's monotonic clock drives it. A follower's reading lags by a message delay, so a failover cannot expire a key
/// early. Only a replica that has no reading from a primary estimates the elapsed time from wall clocks.
/// </remarks>
internal sealed class ReplicatedClock
{
    public const long Resolution = TimeSpan.TicksPerMillisecond;

    /// <summary>The wall offset is logged again only when it drifts further than this, which keeps <c>EXPIRETIME</c> stable.</summary>
    private const long Tolerance = 100 * TimeSpan.TicksPerMillisecond;

    private Epoch _epoch;
    private long _reading;
    private Instant _readAt;

    /// <summary>Whether the reading comes from a primary's running clock rather than an old timestamp in the log.</summary>
    public bool IsSynchronized { get; private set; }

    /// <summary>Null until this node has compared its wall clock with another node's.</summary>
    public WallClock? Wall { get; set; } = default(WallClock);

    /// <returns>0 while the clock has not started.</returns>
    public long Read(StoredMap map, Instant now)
    {
        var time = _reading == 0 ? 0 : _reading + (now - _readAt).Ticks;
        if (!IsSynchronized && map.Time > 0 && Wall is { } wall && !Mutant.FreezeInOutage)
            time = Math.Max(
                time,
                now.SinceStart.Ticks + (Mutant.BridgeLatestWall ? wall.High : wall.Low) - map.WallOffset - Tolerance
            );
        return Math.Max(map.Time, time / Resolution * Resolution);
    }

    /// <summary>Makes this replica the source of time.</summary>
    public void Lead(Epoch epoch, StoredMap map, Instant now) =>
        (_reading, _readAt, _epoch, IsSynchronized) = (map.Time == 0 ? Resolution : Read(map, now), now, epoch, true);

    /// <param name="isCurrent">True for the primary's reading at send time; false for a timestamp of unknown age.</param>
    public void Observe(Epoch epoch, long time, bool isCurrent, Instant now)
    {
        if (epoch < _epoch)
            return;
        IsSynchronized = isCurrent || (IsSynchronized && epoch == _epoch);
        // Ignore delayed readings. Elapsed local time is discounted, so that a fast local clock cannot stay ahead forever.
        if (
            (epoch > _epoch && !(Mutant.KeepOldClock && _reading > 0))
            || time > _reading + ((now - _readAt).Ticks / 10 * 9)
        )
            (_reading, _readAt, _epoch) = (time, now, epoch);
    }

    public void Reset() => (_epoch, _reading, IsSynchronized) = (default, 0, false);

    /// <summary>When a synchronized clock will have passed the deadline; at most a day after its last reading.</summary>
    public Instant After(long deadline, Instant now) =>
        _readAt
        + new TimeSpan(
            (Math.Min(deadline, _reading + (now - _readAt).Ticks + TimeSpan.TicksPerDay) / Resolution * Resolution)
                + Resolution
                - _reading
        );

    /// <summary>The <see cref="StoredMap.WallOffset"/> that must be in effect after the next entry.</summary>
    public long WallOffset(StoredMap map, long time, Instant now) =>
        Wall is { } wall
            ? Steady(map, now.SinceStart.Ticks + (Mutant.StampEarliestWall ? wall.Low : wall.High) - time)
            : map.WallOffset;

    /// <summary>Whether the logged <see cref="StoredMap.WallOffset"/> is outdated.</summary>
    public bool HasWallClockMoved(StoredMap map, Instant now) => WallOffset(map, Read(map, now), now) != map.WallOffset;

    /// <summary>The offset for converting Unix times. If two clocks disagree, this node's clock is used.</summary>
    public long UnixOffset(StoredMap map, long time, Instant now) =>
        Wall is { } wall
            ? Steady(map, now.SinceStart.Ticks + Math.Min(Math.Max(wall.Own, wall.Low), wall.High) - time)
            : map.WallOffset;

    private static long Steady(StoredMap map, long offset) =>
        map.Time > 0 && Math.Abs(offset - map.WallOffset) <= Tolerance
            ? map.WallOffset
            : offset / Resolution * Resolution;
}
