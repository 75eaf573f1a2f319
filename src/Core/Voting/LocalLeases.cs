using Failover.Core.Consensus;
using Failover.Core.Leases;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>The leases of this node's primaries: claimed with each heartbeat, and granted by the voters' replies.</summary>
internal sealed class LocalLeases(VoterContext context, LocalReplicas replicas)
{
    /// <summary>A shorter lapse only delays requests, and is not reported as unavailability.</summary>
    private static readonly TimeSpan ReportLapseAfter = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<PartitionId, PrimaryLease> _leases = [];

    private readonly LeaseWaits _leaseWaits = new(context.Options.Self, context.NodeStatus);

    /// <summary>Since when each primary on this node has had no lease.</summary>
    private readonly Dictionary<PartitionId, Instant> _lapses = [];

    /// <summary>Most partitions of a node get equal leases, and share the object.</summary>
    private Lease _published = Lease.None;

    public Instant? NextDeadline => _leaseWaits.NextDeadline;

    public void OnLearned(FormationState? before, FormationState state)
    {
        _leaseWaits.OnLearned(before, state, context.Now);

        // The next heartbeat reports that this node counts these voters, so no replica may still rely on the previous ones.
        foreach (var (partition, lease) in _leases)
            Publish(partition, lease);
    }

    private PrimaryLease LeaseOf(PartitionId partition) =>
        _leases.TryGetValue(partition, out var lease) ? lease : _leases[partition] = new PrimaryLease();

    /// <summary>
    /// Releases a lease for a while if its claims keep failing to reach a majority. The end of a lease is published locally before any
    /// voter receives the release, which cancels its grant.
    /// </summary>
    public ReplicaReport Review(ReplicaReport replica)
    {
        var lease = LeaseOf(replica.Partition);
        // Grants for another epoch no longer count.
        if (lease.Epoch != replica.Epoch)
            lease.Begin(replica.Epoch);
        if (replica.Released)
            lease.Release(context.Now);
        else if (
            replica.Claims(context.Options.Detection.HungAfter)
            && lease.Rests(context.Voters, context.Terms.Duration, context.Now)
        )
            replica = replica with { Released = true };
        if (replica.Released)
            Publish(replica.Partition, lease);
        return HasLapsed(replica, lease) ? replica with { Unavailability = UnavailabilityCause.NoLease } : replica;
    }

    private bool HasLapsed(ReplicaReport replica, PrimaryLease lease)
    {
        if (replica.Role != ReplicaRole.Primary || lease.HeldUntil(context.Voters) > context.Now)
        {
            _lapses.Remove(replica.Partition);
            return false;
        }

        _lapses.TryAdd(replica.Partition, context.Now);
        return context.Now - _lapses[replica.Partition] >= ReportLapseAfter + context.NodeStatus.LatencyMargin;
    }

    private void Publish(PartitionId partition, PrimaryLease lease)
    {
        var until = lease.HeldUntil(context.Voters);
        var bySite = context.NodeStatus.SiteHeldUntil;
        if (bySite is null || bySite < until)
            until = bySite;
        // An epoch from an earlier term must not serve.
        if (context.State?.Site is { } site && lease.Epoch < site.FirstEpoch)
            until = null;
        if (context.NodeStatus.LeaseOf(partition).AwaitsPredecessor)
            until = null;
        if (_published.Epoch != lease.Epoch || _published.HeldUntil != until)
            _published = new Lease(lease.Epoch, until);
        if (context.NodeStatus.LeaseOf(partition).Publish(_published))
            replicas.Tell(partition, ReplicaInput.LeaseRenewed.Instance);
    }

    public void OnResponses(LeaseResponses responses)
    {
        foreach (var answer in responses.Answers)
        {
            if (!answer.Granted || !_leases.TryGetValue(answer.Partition, out var lease))
                continue;
            lease.Granted(responses.Voter, answer.Epoch, responses.SentAt, responses.ValidFor);
            _leaseWaits.OnGranted(responses.Voter, answer, context.Voters, context.Now);
            Publish(answer.Partition, lease);
        }

        EndLeaseWaits();
    }

    public void EndLeaseWaits()
    {
        if (!(_leaseWaits.NextDeadline <= context.Now))
            return;
        foreach (var partition in _leaseWaits.TakeEnded(context.Now))
        {
            Publish(partition, LeaseOf(partition));
            replicas.Tell(partition, ReplicaInput.Flush.Instance);
        }
    }

    /// <summary>An unreachable voter may shorten its grants.</summary>
    public void ForgetGrants(NodeId voter)
    {
        foreach (var (partition, lease) in _leases)
        {
            lease.Forget(voter);
            Publish(partition, lease);
        }
    }
}
