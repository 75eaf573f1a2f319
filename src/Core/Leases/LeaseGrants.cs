using Failover.Core.Consensus;

namespace Failover.Core.Leases;

/// <summary>The leases that a voter has granted. Until one ends, the voter accepts no successor of its holder, except in an <see cref="LeaseOverlap"/>.</summary>
/// <remarks>
/// Not persisted. A restarted voter does not know its earlier grants, so it refuses to depose any primary for the longest lease validity
/// that the register permits any node. Not thread-safe.
/// </remarks>
internal sealed class LeaseGrants(LeaseOptions options, Instant? unknownSince)
{
    private readonly Dictionary<PartitionId, Grant> _grants = [];
    private readonly Dictionary<NodeId, Incarnation> _newest = [];
    private readonly OutstandingGrants _outstandingGrants = new(unknownSince);

    /// <summary>When each partition's lease was last released, on the holder's clock.</summary>
    private readonly Dictionary<PartitionId, (NodeId Holder, Incarnation Incarnation, Instant SentAt)> _releases = [];

    /// <param name="Binds">Until when the holder may rely on it. Only a release ends it sooner.</param>
    /// <param name="Checked">The accepted state that allowed it.</param>
    private readonly record struct Grant(
        NodeId Holder,
        Incarnation Incarnation,
        Epoch Epoch,
        long Known,
        Instant SentAt,
        Instant Binds,
        Instant Ends,
        FormationState? Checked,
        bool HasExited = false
    );

    /// <summary>Records a process of <paramref name="node"/>. Older ones count as gone, and get no more grants.</summary>
    /// <returns>Whether any grant was shortened.</returns>
    public bool Saw(NodeId node, Incarnation incarnation)
    {
        if (_newest.TryGetValue(node, out var known) && known >= incarnation)
            return false;
        _newest[node] = incarnation;
        return Shorten(grant => grant.Holder == node && grant.Incarnation < incarnation, hasExited: false);
    }

    /// <summary>The primary of <paramref name="epoch"/> renews its lease without stating terms: this voter's settings apply.</summary>
    /// <param name="known">The newest version that the primary knows: it counts that version's voters.</param>
    /// <param name="sentAt">On the holder's clock.</param>
    /// <param name="state">The state that this voter has accepted.</param>
    /// <returns>Whether the lease is granted.</returns>
    public bool Renew(
        PartitionId partition,
        NodeId holder,
        Incarnation incarnation,
        Epoch epoch,
        long known,
        Instant sentAt,
        LeaseTerms terms,
        FormationState? state,
        Instant now
    )
    {
        var isRenewal = _grants.TryGetValue(partition, out var grant);
        var isChecked = ReferenceEquals(grant.Checked, state) && grant.Epoch == epoch && grant.Holder == holder;
        if (CountsPreviousVoters(state, known) || (!isChecked && IsReplaced(state, partition, holder, epoch)))
            return false;
        if (_newest.TryGetValue(holder, out var newest) && newest > incarnation)
            return false;
        if (isRenewal && grant.Epoch > epoch)
            return false;
        if (WasReleased(partition, holder, incarnation, sentAt))
            return false;
        // A reordered claim still counts from now: the grant must last as long as the holder relies on it.
        var newestSentAt =
            isRenewal && (grant.Holder, grant.Incarnation) == (holder, incarnation) && grant.SentAt > sentAt
                ? grant.SentAt
                : sentAt;
        var (validFor, duration) = Mutant.OwnLeaseTerms ? options.TermsAt(TimeSpan.Zero) : terms;
        var (binds, ends) = (now + (validFor * LeaseOptions.Margin), now + (duration * LeaseOptions.Margin));

        // Shorter terms do not cancel an earlier grant: the holder may never receive this reply.
        if (isRenewal && grant.Epoch == epoch && grant.Binds > binds)
            binds = grant.Binds;
        if (isRenewal && grant.Epoch < epoch && grant.Binds > now)
            _outstandingGrants.Add(partition, grant.Holder, epoch, grant.Known, grant.Binds);
        _grants[partition] = new Grant(
            holder,
            incarnation,
            epoch,
            known,
            newestSentAt,
            binds,
            ends > binds ? ends : binds,
            state
        );
        return true;
    }

    /// <inheritdoc cref="OutstandingGrants.Confirm" path="/summary"/>
    /// <returns>For how long an earlier one may still rely on this voter; null if it has restarted too recently to know.</returns>
    internal TimeSpan? Confirm(PartitionId partition, Epoch epoch, FormationState accepted, Instant now) =>
        QuarantineEnds(accepted, isRenewed: true) > now ? null : _outstandingGrants.Confirm(partition, epoch, now);

    /// <summary>Whether a voter that has accepted <paramref name="state"/> may grant the claim.</summary>
    internal static bool Allows(FormationState? state, PartitionId partition, NodeId holder, Epoch epoch, long known) =>
        !CountsPreviousVoters(state, known) && !IsReplaced(state, partition, holder, epoch);

    private static bool CountsPreviousVoters(FormationState? state, long known) => known < state?.LeasesNeed;

    private static bool IsReplaced(FormationState? state, PartitionId partition, NodeId holder, Epoch epoch) =>
        state?.ViewOf(partition) is { } accepted
        && (accepted.Epoch > epoch || (accepted.Epoch == epoch && accepted.Primary.Node != holder));

    private bool WasReleased(PartitionId partition, NodeId holder, Incarnation incarnation, Instant sentAt) =>
        _releases.TryGetValue(partition, out var release)
        && (release.Holder, release.Incarnation) == (holder, incarnation)
        && sentAt < release.SentAt;

    /// <summary>The holder released its lease, and does not serve in <paramref name="epoch"/> without a new grant.</summary>
    /// <remarks>
    /// Messages may be reordered: (1) the holder releases the lease, (2) it claims again in the same epoch, (3) the claim arrives and is
    /// granted, (4) the release arrives. The grant of (3) stands. Conversely, a claim that was sent before the release but arrives after
    /// it is refused.
    /// </remarks>
    /// <param name="sentAt">On the holder's clock.</param>
    /// <returns>Whether a grant was removed.</returns>
    public bool Release(PartitionId partition, NodeId holder, Incarnation incarnation, Epoch epoch, Instant sentAt)
    {
        if (!WasReleased(partition, holder, incarnation, sentAt))
            _releases[partition] = (holder, incarnation, sentAt);
        return _grants.TryGetValue(partition, out var grant)
            && (grant.Holder, grant.Incarnation, grant.Epoch) == (holder, incarnation, epoch)
            && grant.SentAt <= sentAt
            && _grants.Remove(partition);
    }

    /// <summary>The kernel reports that the process has exited: its connections closed, and its port refuses new ones.</summary>
    /// <returns>Whether any grant was shortened.</returns>
    public bool ProcessGone(NodeId node, Incarnation incarnation) =>
        Shorten(grant => grant.Holder == node && grant.Incarnation == incarnation, hasExited: true);

    /// <summary>A process that seems dead may be alive, so its grants still last as long as it may rely on them.</summary>
    private bool Shorten(Func<Grant, bool> isOfTheDead, bool hasExited)
    {
        var shortened = false;
        foreach (var (partition, grant) in _grants.ToArray())
        {
            if (!isOfTheDead(grant) || grant.Binds >= grant.Ends)
                continue;
            _grants[partition] = grant with { Ends = grant.Binds, HasExited = hasExited };
            shortened = true;
        }

        return shortened;
    }

    /// <summary>The lease that <paramref name="next"/> must wait for.</summary>
    /// <param name="accepted">The state that this voter has accepted so far.</param>
    /// <returns>Null if no lease blocks it.</returns>
    public HeldLease? Blocks(FormationState next, FormationState? accepted, Instant now)
    {
        HeldLease? longest = null;
        foreach (var lease in Held(accepted, next, now))
        {
            if (lease.Forbids(next) && !(longest?.Remaining >= lease.Remaining))
                longest = lease;
        }

        return longest
            ?? BlockedOutdated(next, accepted, now)
            ?? BlockedUnseen(next, accepted, now)
            ?? _outstandingGrants.BlocksRollback(next, accepted, now);
    }

    /// <summary>
    /// A holder that has not learned of a voter change counts only the previous voters. They cannot be dropped until it learns of the
    /// change or its lease expires.
    /// </summary>
    private HeldLease? BlockedOutdated(FormationState next, FormationState? accepted, Instant now)
    {
        if (Mutant.IgnoreGrant)
            return null;
        foreach (var (partition, grant) in _grants)
        {
            if (grant.Ends > now && grant.Known < next.LeasesNeed)
                return new HeldLease(partition, grant.Epoch, grant.Holder, grant.Ends - now);
        }

        return
            QuarantineEnds(next, isRenewed: false) is { } ends
            && ends > now
            && next.LeasesNeed > (accepted?.LeasesNeed ?? 0)
            ? new HeldLease(default, Epoch.None, default, ends - now)
            : null;
    }

    /// <summary>
    /// A lease may be granted to a primary whose view this voter has not accepted yet. A restart leaves no trace of such a grant, so
    /// until it must have expired, any view after the first epoch may depose its holder.
    /// </summary>
    private HeldLease? BlockedUnseen(FormationState next, FormationState? accepted, Instant now)
    {
        if (!(QuarantineEnds(next, isRenewed: false) > now) || Mutant.IgnoreGrant)
            return null;
        foreach (var (partition, view) in next.Views)
        {
            if (
                accepted?.ViewOf(partition) is null
                && view.Epoch > Epoch.None.Next
                && QuarantineEnds(next, _grants.ContainsKey(partition)) is { } ends
                && ends > now
            )
                return new HeldLease(partition, Epoch.None, default, ends - now);
        }

        return null;
    }

    /// <summary>Until when grants by earlier processes may be valid; null if there were none.</summary>
    /// <param name="limits">A proposed state has every committed limit, even those that this voter has missed or lost.</param>
    /// <param name="isRenewed">The lease was claimed since the restart. Until then, this node's lease duration is a minimum.</param>
    private Instant? QuarantineEnds(FormationState limits, bool isRenewed)
    {
        var recorded = Mutant.ForgetLeaseLimit ? TimeSpan.Zero : limits.MaxLimits.ValidFor;
        var max = recorded.AtLeast(LeaseTerms.UnrecordedValidity);
        return unknownSince + ((isRenewed ? max : max.AtLeast(options.Duration)) * LeaseOptions.Margin);
    }

    /// <summary>The leases in force now.</summary>
    /// <param name="accepted">This voter's accepted state. Before a restart, it may have granted leases to that state's primaries.</param>
    public IReadOnlyList<HeldLease> Held(FormationState? accepted, Instant now) => Held(accepted, next: null, now);

    private List<HeldLease> Held(FormationState? accepted, FormationState? next, Instant now)
    {
        List<HeldLease> held = [];
        if (Mutant.IgnoreGrant)
            return held;
        held.AddRange(_outstandingGrants.Held(now));
        foreach (var (partition, grant) in _grants)
        {
            if (grant.Ends > now)
                held.Add(
                    new HeldLease(partition, grant.Epoch, grant.Holder, grant.Ends - now)
                    {
                        Known = grant.Known < accepted?.VotersSince ? grant.Known : null,
                        MayOverlap = grant.HasExited && grant.Ends - now <= LeaseOverlap.MaxDuration,
                    }
                );
        }

        if (accepted is null || !(QuarantineEnds(next ?? accepted, isRenewed: false) > now))
            return held;
        var ifRenewed = QuarantineEnds(next ?? accepted, isRenewed: true);
        var otherwise = QuarantineEnds(next ?? accepted, isRenewed: false);
        foreach (var (partition, view) in accepted.Views)
        {
            if (
                (_grants.ContainsKey(partition) ? ifRenewed : otherwise) is { } ends
                && ends > now
                && !(_grants.TryGetValue(partition, out var grant) && grant.Ends >= ends)
            )
                held.Add(new HeldLease(partition, view.Epoch, view.Primary.Node, ends - now));
        }

        return held;
    }
}
