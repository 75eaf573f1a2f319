using Failover.Core.Consensus;
using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>The leases of this node's primaries: claimed with each heartbeat, and granted by the voters' replies.</summary>
internal sealed partial class Voter
{
    /// <summary>A shorter lapse only delays requests, and is not reported as unavailability.</summary>
    private static readonly TimeSpan ReportLapseAfter = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<PartitionId, PrimaryLease> _leases = [];

    private readonly LeaseWaits _leaseWaits;

    /// <summary>Since when each primary on this node has had no lease.</summary>
    private readonly Dictionary<PartitionId, Instant> _lapses = [];

    /// <summary>Most partitions of a node get equal leases, and share the object.</summary>
    private Lease _published = Lease.None;

    private PrimaryLease LeaseOf(PartitionId partition) =>
        _leases.TryGetValue(partition, out var lease) ? lease : _leases[partition] = new PrimaryLease(_options.Lease);

    /// <summary>
    /// Releases a lease for a while if its claims keep failing to reach a majority. The end of a lease is published locally before any
    /// voter receives the release, which cancels its grant.
    /// </summary>
    private ReplicaReport UnlessItRests(ReplicaReport replica)
    {
        var lease = LeaseOf(replica.Partition);
        // Grants for another epoch no longer count.
        if (lease.Epoch != replica.Epoch)
            lease.Begin(replica.Epoch);
        if (replica.Released)
            lease.Release(_now);
        else if (replica.Claims(_options.Detection.HungAfter) && lease.Rests(_voters, _terms.Duration, _now))
            replica = replica with { Released = true };
        if (replica.Released)
            Publish(replica.Partition, lease);
        return HasLapsed(replica, lease) ? replica with { Unavailability = UnavailabilityCause.NoLease } : replica;
    }

    private bool HasLapsed(ReplicaReport replica, PrimaryLease lease)
    {
        if (replica.Role != ReplicaRole.Primary || lease.HeldUntil(_voters) > _now)
        {
            _lapses.Remove(replica.Partition);
            return false;
        }

        _lapses.TryAdd(replica.Partition, _now);
        return _now - _lapses[replica.Partition] >= ReportLapseAfter + _board.LatencyMargin;
    }

    private void Publish(PartitionId partition, PrimaryLease lease)
    {
        var until = lease.HeldUntil(_voters);
        var bySite = _board.SiteHeldUntil;
        if (bySite is null || bySite < until)
            until = bySite;
        // An epoch from an earlier term must not serve.
        if (_state?.Site is { } site && lease.Epoch < site.FirstEpoch)
            until = null;
        if (_board.LeaseOf(partition).AwaitsPredecessor)
            until = null;
        if (_published.Epoch != lease.Epoch || _published.HeldUntil != until)
            _published = new Lease(lease.Epoch, until);
        if (_board.LeaseOf(partition).Publish(_published))
            TellReplica(partition, ReplicaInput.LeaseRenewed.Instance);
    }

    private void PublishAll()
    {
        foreach (var (partition, lease) in _leases)
            Publish(partition, lease);
    }

    /// <summary>The accepted state counts too: it may be committed before this node learns of it.</summary>
    private bool MayVote =>
        _state is null
        || _voters.All.Contains(_options.Self)
        || (_acceptor.State.State is { } accepted && accepted.VoterConfiguration.All.Contains(_options.Self));

    private LeaseClaim[] ClaimsOf(Peer peer, NodeReport report)
    {
        var hungAfter = report.Timing?.HungAfter ?? _options.Detection.HungAfter;
        if (peer.Claims.Replicas == report.Replicas && peer.Claims.HungAfter == hungAfter)
            return peer.Claims.All;
        List<LeaseClaim> claims = [];
        foreach (var replica in report.Replicas)
        {
            if (replica.Released || replica.Claims(hungAfter))
                claims.Add(
                    new LeaseClaim(replica.Partition, replica.Epoch, replica.Released)
                    {
                        IsPromoting = replica.Role == ReplicaRole.Promoting,
                    }
                );
        }

        peer.Claims = (report.Replicas, hungAfter, [.. claims]);
        return peer.Claims.All;
    }

    private void ShowToAcceptor(Peer peer, NodeReport report, LeaseTerms? terms, Instant sentAt)
    {
        var claims = MayVote ? ClaimsOf(peer, report) : [];
        StepAcceptor(
            new AcceptorInput.Claimed(report.Node, report.Incarnation, report.Version, sentAt, claims)
            {
                Terms = terms,
                Durable = _writes.IsInFlight ? _writes.Durable : null,
            }
        );
    }

    /// <summary>The send time is valid only on the claimant's clock, so the reply goes to that process or is dropped.</summary>
    private void AnswerClaims(AcceptorEffect.AnswerClaims answer)
    {
        var responses = new LeaseResponses(_options.Self, answer.SentAt, answer.Answers)
        {
            ValidFor = answer.ValidFor,
            AnsweredAt = _now,
            Wall = WallReading?.Wall,
            Run = _options.Incarnation,
        };
        if (answer.To == _options.Self)
        {
            OnVotes(responses);
        }
        else if (
            _peers.TryGetValue(answer.To, out var peer)
            && peer.Health.Incarnation == answer.Incarnation
            && peer.Link is { } link
        )
        {
            peer.AnsweredAt = _now;
            _effects.Add(new VoterEffect.Vote(link, ProcessId.Of(answer.To, answer.Incarnation), responses));
        }
    }

    private void OnVotes(LeaseResponses responses)
    {
        foreach (var answer in responses.Answers)
        {
            if (!answer.Granted || !_leases.TryGetValue(answer.Partition, out var lease))
                continue;
            lease.Granted(responses.Voter, answer.Epoch, responses.SentAt, responses.ValidFor);
            _leaseWaits.OnGranted(responses.Voter, answer, _voters, _now);
            Publish(answer.Partition, lease);
        }

        EndLeaseWaits();
    }

    private void EndLeaseWaits()
    {
        if (!(_leaseWaits.NextDeadline <= _now))
            return;
        foreach (var partition in _leaseWaits.TakeEnded(_now))
        {
            Publish(partition, LeaseOf(partition));
            TellReplica(partition, ReplicaInput.Flush.Instance);
        }
    }

    /// <summary>An unreachable voter may shorten its grants.</summary>
    private void ForgetGrants(NodeId voter)
    {
        foreach (var (partition, lease) in _leases)
        {
            lease.Forget(voter);
            Publish(partition, lease);
        }
    }
}
