namespace Failover.Core.Voting;

/// <summary>Decides when a node sends its next heartbeat.</summary>
/// <remarks>
/// An idle node sends about half as many. The lease terms and the silence that causes a suspicion stay the same, so the margin for
/// delays is smaller, and a delay restores the full rate.
/// </remarks>
internal sealed class HeartbeatSchedule(VoterOptions options, Instant start)
{
    /// <summary>Role changes beyond <see cref="MaxUrgent"/> in a row share one heartbeat per period.</summary>
    private static readonly TimeSpan CoalesceFor = TimeSpan.FromMilliseconds(5);

    /// <summary>Enough for a failover or switchover of one partition.</summary>
    private const int MaxUrgent = 4;

    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(1);

    /// <summary>Longer intervals cost little already, and stretching them would let measurements expire.</summary>
    private static readonly TimeSpan MaxStretchedInterval = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan BusyEchoEvery = TimeSpan.FromMilliseconds(90);
    private static readonly TimeSpan IdleEchoEvery = TimeSpan.FromMilliseconds(390);

    private Instant _activeAt = start;
    private Instant _lastSentAt;
    private Instant? _followsClaimFrom;
    private int _urgent;
    private bool _hasUnsentChange;

    public Instant Next { get; private set; } = start;

    /// <summary>The longest time between two heartbeats.</summary>
    public TimeSpan MaxGap => Interval * 2.5;

    private TimeSpan Interval => options.Lease.Interval;

    public bool IsIdle(Instant now) => now - _activeAt >= IdleAfter && Interval <= MaxStretchedInterval;

    /// <summary>How often a peer's heartbeat without claims gets a reply, so that the peer can measure the round trip.</summary>
    /// <remarks>One late reply returns the peer to the full rate of heartbeats, which restores the full rate of replies.</remarks>
    /// <param name="gap">Between the send times of the peer's last two heartbeats.</param>
    /// <param name="interval">The peer's heartbeat interval.</param>
    public TimeSpan EchoEvery(TimeSpan? gap, TimeSpan? interval, Instant now) =>
        gap >= interval * 1.5 && IsIdle(now) ? IdleEchoEvery : BusyEchoEvery;

    /// <summary>Keeps the full rate for a while.</summary>
    public void OnActivity(Instant now) => _activeAt = now;

    /// <summary>Records a late timer or a round trip. An idle primary's lease has a margin of a third of an interval for both.</summary>
    public void OnDelay(TimeSpan delay, Instant now)
    {
        if (delay >= Interval / 6)
            OnActivity(now);
    }

    /// <returns>Whether to send the change at once. Otherwise it goes with the next heartbeat, which is brought forward.</returns>
    public bool OnRoleChanged()
    {
        if (_urgent < MaxUrgent)
        {
            _urgent++;
            return true;
        }

        _hasUnsentChange = true;
        if (_lastSentAt + CoalesceFor < Next)
            Next = _lastSentAt + CoalesceFor;
        return false;
    }

    /// <summary>An idle node's heartbeat goes out with its reply to a primary's claim, which saves each node a wake-up.</summary>
    /// <returns>Whether the heartbeat is now due.</returns>
    public bool OnClaim(Instant now)
    {
        if (_followsClaimFrom is not { } from || now < from)
            return false;
        if (now < Next)
            Next = now;
        return true;
    }

    /// <summary>Call before a periodic heartbeat.</summary>
    /// <returns>How late the heartbeat is.</returns>
    public TimeSpan OnDue(Instant now)
    {
        if (!_hasUnsentChange)
            _urgent = 0;
        var lateness = (now - Next).AtLeast(TimeSpan.Zero);
        OnDelay(lateness, now);
        return lateness;
    }

    /// <summary>Records that a heartbeat is sent, and schedules the next.</summary>
    /// <param name="validFor">The validity of the lease that it claims; null if it claims none.</param>
    /// <returns>Its send time. No two are equal, because peers would take the second for a replay.</returns>
    public Instant Advance(TimeSpan? validFor, Instant now)
    {
        var isIdle = IsIdle(now);
        (_hasUnsentChange, _followsClaimFrom) = (false, null);
        // The register may permit less than the configured validity.
        if (validFor is { } claimed)
            Next = now + (isIdle ? Interval.AtMost(claimed * 0.75) : options.Lease.ClaimEvery.AtMost(claimed / 2));
        else if (isIdle && MaxGap * 3 <= options.Detection.SilenceAllowed)
            (_followsClaimFrom, Next) = (now + MaxGap - Interval, now + MaxGap);
        else
            Next = now + Interval;
        return _lastSentAt = now > _lastSentAt ? now : _lastSentAt + TimeSpan.FromTicks(1);
    }
}
