using Failover.Core.Consensus;

namespace Failover.Core.Leases;

/// <summary>A voter's grants to primaries whose successors have claimed the lease. Their holders may still rely on them.</summary>
/// <param name="startedAt">When the voter lost track of what it had confirmed; null if it never did.</param>
internal sealed class OutstandingGrants(Instant? startedAt)
{
    private readonly Dictionary<PartitionId, Grant> _grants = [];
    private readonly Dictionary<PartitionId, (Epoch Epoch, Instant Until)> _confirmed = [];

    private sealed record Grant(NodeId Holder, Epoch Successor, long Known, Instant Ends);

    /// <summary>Replaces any earlier grant, whose holder stopped serving before a second successor could be chosen.</summary>
    /// <param name="known">The newest version of the formation's state that the holder knows.</param>
    public void Add(PartitionId partition, NodeId holder, Epoch successor, long known, Instant ends)
    {
        if (!Mutant.ForgetPredecessor)
            _grants[partition] = new Grant(holder, successor, known, ends);
    }

    /// <summary>The successor's epoch is committed, so these block only later ones, and changes of voters.</summary>
    public IEnumerable<HeldLease> Held(Instant now)
    {
        foreach (var (partition, grant) in _grants)
        {
            if (grant.Ends > now)
                yield return new(partition, grant.Successor, grant.Holder, grant.Ends - now) { Known = grant.Known };
        }
    }

    /// <summary>Promises the primary of an accepted epoch to grant no earlier one again.</summary>
    /// <returns>For how long an earlier one may still rely on this voter.</returns>
    public TimeSpan Confirm(PartitionId partition, Epoch epoch, Instant now)
    {
        _confirmed[partition] = (epoch, now + LeaseOverlap.EndsWithin);
        return _grants.TryGetValue(partition, out var grant)
            ? (grant.Ends - now).AtLeast(TimeSpan.Zero)
            : TimeSpan.Zero;
    }

    /// <summary>
    /// Blocks a rollback of a confirmed epoch: (1) this voter accepts a successor, (2) a higher ballot proposes the old view again, (3) a
    /// third commits the successor without this voter, (4) this voter confirms it, (5) the accept of (2) arrives, and would allow new
    /// grants to the old primary.
    /// </summary>
    public HeldLease? BlocksRollback(FormationState next, FormationState? accepted, Instant now)
    {
        foreach (var (partition, view) in next.Views)
        {
            if (accepted?.ViewOf(partition) is not { } newer || newer.Epoch <= view.Epoch)
                continue;
            var until =
                _confirmed.TryGetValue(partition, out var confirmed) && confirmed.Epoch > view.Epoch
                    ? confirmed.Until
                    : startedAt + LeaseOverlap.EndsWithin;
            if (until is { } ends && ends > now)
                return new HeldLease(partition, newer.Epoch, newer.Primary.Node, ends - now);
        }

        return null;
    }
}
