using Failover.Core.Consensus;

namespace Failover.Core.Leases;

/// <summary>The primary's side of a lease: tracks the voters' grants, and until when a majority of them is valid.</summary>
/// <remarks>Not thread-safe. All instants are on the holder's clock; a grant counts from when its heartbeat was sent.</remarks>
internal sealed class PrimaryLease
{
    /// <summary>A list, because searching a few voters is cheaper than hashing a name.</summary>
    private readonly List<(NodeId Voter, Instant Until)> _grants = [];

    /// <summary>The last result of <see cref="HeldUntil(VoterConfiguration)"/>; null once the grants have changed.</summary>
    private (VoterConfiguration Voters, Instant? Until)? _held;
    private Epoch _epoch;

    /// <summary>Grants for heartbeats sent up to this time were released.</summary>
    private Instant? _releasedAt;

    /// <summary>When a majority was last held, or when claiming last started.</summary>
    private Instant? _fruitfulAt;
    private Instant? _restsUntil;

    /// <summary>The epoch whose grants count.</summary>
    public Epoch Epoch => _epoch;

    /// <summary>Switches to an epoch and discards all grants.</summary>
    public void Begin(Epoch epoch)
    {
        _epoch = epoch;
        _releasedAt = null;
        _fruitfulAt = null;
        _restsUntil = null;
        _grants.Clear();
        _held = null;
    }

    /// <summary>
    /// Whether the holder should release its grants and stop claiming for a while. A primary without a majority cannot serve, but a
    /// single grant that it keeps renewing can block a successor forever: (1) one voter has accepted the successor's view and refuses
    /// further grants, (2) another voter is down, (3) the old primary renews at the third, so no majority may accept.
    /// </summary>
    public bool Rests(VoterConfiguration voters, TimeSpan duration, Instant now)
    {
        if (_restsUntil is { } until && now < until)
            return true;
        if (_restsUntil is not null || _fruitfulAt is null || HeldUntil(voters) > now)
        {
            _restsUntil = null;
            _fruitfulAt = now;
            return false;
        }

        if (now - _fruitfulAt <= duration * 3)
            return false;
        _restsUntil = now + (duration * LeaseOptions.Margin);
        Release(now);
        return true;
    }

    /// <summary>
    /// A reply to an earlier heartbeat may still be in flight. The voter drops that grant when it receives the release, so it must not
    /// count if the lease is claimed again in the same epoch.
    /// </summary>
    public void Release(Instant now)
    {
        _releasedAt = now;
        _grants.Clear();
        _held = null;
    }

    /// <summary>A voter granted the lease in answer to the heartbeat sent at <paramref name="sentAt"/>.</summary>
    /// <param name="validFor">As echoed by the voter.</param>
    public void Granted(NodeId voter, Epoch epoch, Instant sentAt, TimeSpan validFor)
    {
        if (epoch != _epoch || sentAt <= _releasedAt)
            return;
        // Replies may be reordered, and terms may shrink.
        var until = sentAt + validFor;
        var index = IndexOf(voter);
        if (index < 0)
            _grants.Add((voter, until));
        else if (_grants[index].Until < until)
            _grants[index] = (voter, until);
        _held = null;
    }

    /// <summary>Drops a voter's grant after its connection broke: the voter may have exited and lost the grant.</summary>
    public void Forget(NodeId voter)
    {
        if (IndexOf(voter) is var index and >= 0)
            _grants.RemoveAt(index);
        _held = null;
    }

    /// <summary>Until when a majority of <paramref name="voters"/> honours its grants unconditionally; null without a majority.</summary>
    public Instant? HeldUntil(VoterConfiguration voters)
    {
        if (_held is not { } held || held.Voters.Voters != voters.Voters || held.Voters.Previous != voters.Previous)
            _held = held = (voters, HeldByBothLists(voters));
        return held.Until;
    }

    private int IndexOf(NodeId voter)
    {
        var index = _grants.Count - 1;
        while (index >= 0 && _grants[index].Voter.Value != voter.Value)
            index--;
        return index;
    }

    private Instant? HeldByBothLists(VoterConfiguration voters)
    {
        var held = HeldUntil(voters.Voters);
        if (voters.Previous.IsEmpty || held is null || HeldUntil(voters.Previous) is not { } previous)
            return voters.Previous.IsEmpty ? held : null;
        return previous < held ? previous : held;
    }

    private Instant? HeldUntil(ImmutableArray<NodeId> voters)
    {
        var needed = FormationState.MajorityOf(voters.Length);
        Span<long> newest = voters.Length <= 32 ? stackalloc long[voters.Length] : new long[voters.Length];
        var count = 0;
        foreach (var voter in voters)
        {
            if (IndexOf(voter) is var index and >= 0)
                newest[count++] = _grants[index].Until.SinceStart.Ticks;
        }

        if (count < needed)
            return null;
        newest = newest[..count];
        newest.Sort();
        return new Instant(TimeSpan.FromTicks(newest[count - needed]));
    }
}
