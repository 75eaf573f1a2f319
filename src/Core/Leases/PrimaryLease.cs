using Failover.Core.Consensus;

namespace Failover.Core.Leases;

/// <summary>The primary's side of its lease: what its voters granted, and until when a majority of the grants holds.</summary>
/// <remarks>One owner drives it. All instants are on the holder's own clock; a grant counts from when its heartbeat was sent.</remarks>
internal sealed class PrimaryLease(LeaseOptions options)
{
    /// <summary>A list, because searching a few voters is cheaper than hashing a name.</summary>
    private readonly List<(NodeId Voter, Instant Until)> _grants = [];

    /// <summary>The last result of <see cref="HeldUntil(VoterConfiguration)"/>; null once the grants have changed.</summary>
    private (VoterConfiguration Voters, Instant? Until)? _held;
    private Epoch _epoch;

    /// <summary>Grants to heartbeats sent until then were given back.</summary>
    private Instant? _releasedAt;

    /// <summary>When a majority was last held, or could last be expected to be.</summary>
    private Instant? _fruitfulAt;
    private Instant? _restsUntil;

    /// <summary>The epoch whose grants count.</summary>
    public Epoch Epoch => _epoch;

    /// <summary>Starts anew for an epoch: what was granted for another one counts no more.</summary>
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
    /// Whether the holder should give its grants back for a while instead of claiming on. A primary that cannot reach a
    /// majority serves nobody, but the one grant it keeps renewing can forbid a successor for ever:
    /// (1) one voter has accepted the successor's view and grants no more, (2) another voter is dead, (3) the old
    /// primary renews at the third, so that no majority may accept.
    /// </summary>
    public bool Rests(VoterConfiguration voters, Instant now) => Rests(voters, options.Duration, now);

    internal bool Rests(VoterConfiguration voters, TimeSpan duration, Instant now)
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
    /// Gives the lease back. An answer to an earlier heartbeat may still be under way; the voter has forgotten that
    /// grant when it hears of the release, so it must not count if the lease is claimed again in the same epoch.
    /// </summary>
    public void Release(Instant now)
    {
        _releasedAt = now;
        _grants.Clear();
        _held = null;
    }

    /// <summary>A voter granted the lease in answer to the heartbeat sent at <paramref name="sentAt"/>.</summary>
    public void Granted(NodeId voter, Epoch epoch, Instant sentAt) => Granted(voter, epoch, sentAt, validFor: null);

    /// <param name="validFor">As the voter has echoed it. A release that echoes none is assumed to have this node's settings.</param>
    internal void Granted(NodeId voter, Epoch epoch, Instant sentAt, TimeSpan? validFor)
    {
        if (epoch != _epoch || sentAt <= _releasedAt)
            return;
        // Replies may overtake each other, and terms may shrink.
        var until = sentAt + (validFor ?? options.ValidFor);
        var index = IndexOf(voter);
        if (index < 0)
            _grants.Add((voter, until));
        else if (_grants[index].Until < until)
            _grants[index] = (voter, until);
        _held = null;
    }

    /// <summary>The connection to a voter broke: it may be gone, and what it granted with it.</summary>
    public void Forget(NodeId voter)
    {
        if (IndexOf(voter) is var index and >= 0)
            _grants.RemoveAt(index);
        _held = null;
    }

    /// <summary>Until when a majority of <paramref name="voters"/> keeps its grant whatever it hears; null if there is no such majority.</summary>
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
