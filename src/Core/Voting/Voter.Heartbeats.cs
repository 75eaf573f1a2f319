using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>Answers heartbeats, and derives this node's lease terms and timeouts from their round trips and from disk syncs.</summary>
internal sealed partial class Voter
{
    private static readonly ProposalId Recording = new(-2);

    /// <summary>A disk that is slow again within this time is not logged again.</summary>
    private static readonly TimeSpan DiskRecoveredAfter = TimeSpan.FromMinutes(1);

    private readonly WallClockAgreement _wallClocks;
    private Instant? _diskWasSlowAt;

    /// <summary>Null until the state has been read.</summary>
    private LimitRecorder? _limits;

    /// <summary>The wall clock, which the owner reads before each step, and an instant before that reading.</summary>
    internal (Instant NotBefore, WallTime Wall)? WallReading { get; set; }

    /// <summary>
    /// How long a sync of the votes takes, from an owner that times the syncs themselves. If it is null, the time is estimated from
    /// whole writes, which also include encoding and waiting for a CPU.
    /// </summary>
    internal TimeSpan? MeasuredSyncTime { get; set; }

    /// <inheritdoc cref="NodeReport.SyncTime"/>
    private TimeSpan SyncTime =>
        SyncTimes.Significant(
            (MeasuredSyncTime ?? _writes.SyncTime(_context.Now)).AtLeast(_context.NodeStatus.LogSyncTime)
        );

    private TimeSpan? SyncTimeOf(NodeId voter) =>
        voter == _context.Options.Self ? (_votesLost ? null : SyncTime)
        : _peers.ByNode.GetValueOrDefault(voter) is { PublishedVerdict: Verdict.Alive, Report: { } report }
            ? report.SyncTime
        : null;

    private void OnHeartbeat(Heartbeat heartbeat, object link)
    {
        if (!_peers.TryAccept(heartbeat, out var peer))
            return;
        if (heartbeat.Report.Version > (_context.State?.Version ?? 0))
            AskForState(heartbeat.Report.Node);
        peer.Link = link;
        ShowToAcceptor(peer, heartbeat.Report, heartbeat.Terms, heartbeat.SentAt);
        Echo(peer, heartbeat, link);
        _dataLinks.OnHeartbeat(heartbeat.Report, _context.Now);
        if (heartbeat.Latency is { } latency)
            _latency.Observe(peer.Health.Node, latency, _context.Now);
        _peers.Judge(peer);
        // This replaces the timer, so all periodic work has to run.
        if (ClaimsOf(peer, heartbeat.Report) is not [] && _schedule.OnClaim(_context.Now))
            OnDeadline();
    }

    private void OnLinkChanged(VoterInput.LinkChanged changed)
    {
        var peer = _peers.PeerOf(changed.Node);
        var isNew = peer.Health.Probe != changed.State;
        peer.Health.ProbeChanged(changed.State, _context.Now);
        if (changed.State != HeartbeatLinkState.Connected)
            _leases.ForgetGrants(changed.Node);
        if (changed.State == HeartbeatLinkState.Refused && isNew)
        {
            StepAcceptor(new AcceptorInput.ProcessGone(changed.Node, changed.Incarnation));
            _replicas.TellThatGone(changed.Node);
        }

        _peers.Judge(peer);
    }

    private void ReportSlowNodes()
    {
        var before = _context.NodeStatus.SlowNodes;
        if (_latency.Publish(_context.Now) is not [_, ..] changed)
            return;
        _replicas.TellAll(_ => Replication.ReplicaInput.Flush.Instance);
        foreach (var node in changed)
        {
            if (
                _peers.SlownessOf(node)?.Evidence is var evidence
                && evidence != before.GetValueOrDefault(node)?.Evidence
            )
            {
                var state = evidence is null ? "no longer slow" : $"slow: {evidence}";
                _context.Effects.Add(new VoterEffect.LogMessage("heartbeat", $"{node} is {state}"));
            }

            if (node == _context.Options.Self)
                _peers.Tell(_peers.Self, new Assessment(Verdict.Alive, [], _context.Now));
            else if (_peers.ByNode.GetValueOrDefault(node) is { Published: not null } peer)
                _peers.Judge(peer, always: true);
        }
    }

    /// <summary>The accepted state counts too: it may be committed before this node learns of it.</summary>
    private bool MayVote =>
        _context.State is null
        || _context.Voters.All.Contains(_context.Options.Self)
        || (_acceptor.State.State is { } accepted && accepted.VoterConfiguration.All.Contains(_context.Options.Self));

    private LeaseClaim[] ClaimsOf(Peer peer, NodeReport report)
    {
        var hungAfter = report.Timing?.HungAfter ?? _context.Options.Detection.HungAfter;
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

    private void ShowToAcceptor(Peer peer, NodeReport report, LeaseTerms terms, Instant sentAt)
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
        var responses = new LeaseResponses(_context.Options.Self, answer.SentAt, answer.Answers)
        {
            ValidFor = answer.ValidFor,
            AnsweredAt = _context.Now,
            Wall = WallReading?.Wall,
            Run = _context.Options.Incarnation,
        };
        if (answer.To == _context.Options.Self)
        {
            _leases.OnResponses(responses);
        }
        else if (
            _peers.ByNode.TryGetValue(answer.To, out var peer)
            && peer.Health.Incarnation == answer.Incarnation
            && peer.Link is { } link
        )
        {
            peer.AnsweredAt = _context.Now;
            _context.Effects.Add(new VoterEffect.Vote(link, ProcessId.Of(answer.To, answer.Incarnation), responses));
        }
    }

    private void TellProposerOfDisks()
    {
        var sync = SyncTimes.OfMajority(_context.Voters, SyncTimeOf);
        _proposer.WriteMargin = SyncTimes.LatencyMargin(sync) * AcceptorWrites.SyncsPerWrite;
        _proposer.SlowDisks = sync >= SyncTimes.Slow ? SyncTimes.Describe(_context.Voters.All, SyncTimeOf) : null;
    }

    private void NoteSlowDisk()
    {
        if (SyncTime < SyncTimes.Slow)
            return;
        if (!(_context.Now - _diskWasSlowAt < DiskRecoveredAfter))
            _context.Effects.Add(
                new VoterEffect.LogMessage(
                    "disk",
                    $"the disk of {_context.Options.Self} is slow: a sync takes {SyncTime.TotalMilliseconds:0} ms or more, which delays writes and failovers"
                )
            );
        _diskWasSlowAt = _context.Now;
    }

    private void Echo(Peer peer, Heartbeat heartbeat, object link)
    {
        var every = _schedule.EchoEvery(peer.HeartbeatGap, heartbeat.Report.Timing?.Interval, _context.Now);
        if (_context.Now - peer.AnsweredAt < every)
            return;
        peer.AnsweredAt = _context.Now;
        var sender = ProcessId.Of(heartbeat.Report.Node, heartbeat.Report.Incarnation);
        _context.Effects.Add(
            new VoterEffect.Vote(
                link,
                sender,
                new LeaseResponses(_context.Options.Self, heartbeat.SentAt, [])
                {
                    AnsweredAt = _context.Now,
                    Wall = WallReading?.Wall,
                    Run = _context.Options.Incarnation,
                }
            )
        );
    }

    private void Measure(LeaseResponses responses)
    {
        if (!_peers.ByNode.TryGetValue(responses.Voter, out var peer))
            return;
        var roundTrips = peer.Health.RoundTrips;
        if (roundTrips.Replied(responses.SentAt, _context.Now) && roundTrips.Median is { } usual)
            _latency.Stalls.OnRoundTrip(responses.Voter, _context.Now - responses.SentAt, usual, _context.Now);
        _schedule.OnDelay(_context.Now - responses.SentAt, _context.Now);
        _assumptions.CheckClock(peer, responses);
        if (responses.Wall is not { } wall || responses.Run != peer.Incarnation)
            return;

        // This reply may grant the first lease, and a primary needs the wall time to serve.
        _wallClocks.Sample(responses.Voter, wall, responses.SentAt, _context.Now);
        AgreeOnWallTime();
    }

    private void AgreeOnWallTime()
    {
        if (WallReading is not var (notBefore, wall))
            return;

        _wallClocks.Sample(_context.Options.Self, wall, notBefore, _context.Now);
        var wasUnknown = _context.NodeStatus.Wall is null;
        _context.NodeStatus.Wall = _wallClocks.Agree(
            _context.Voters.Voters is [var only] && only == _context.Options.Self,
            _context.Now
        );
        if (wasUnknown && _context.NodeStatus.Wall is not null)
            _replicas.TellAll(_ => ReplicaInput.Flush.Instance);
    }

    /// <summary>The farthest live voter counts, not the nearest majority: the lease must not lapse when a near voter fails.</summary>
    private void AdaptToNetwork()
    {
        TimeSpan toAll = default,
            toVoters = default;
        foreach (var (node, peer) in _peers.ByNode)
        {
            if (peer.PublishedVerdict != Verdict.Alive)
                continue;
            var latencyMargin = peer.Health.RoundTrips.LatencyMargin;
            toAll = toAll.AtLeast(latencyMargin);
            if (_context.Voters.Voters.Contains(node) || _context.Voters.Previous.Contains(node))
                toVoters = toVoters.AtLeast(latencyMargin);
        }

        _context.NodeStatus.LatencyMargin = _proposer.LatencyMargin = toAll;
        var terms = _context.Options.Lease.TermsAt(Mutant.FixedLease ? TimeSpan.Zero : toVoters);
        RecordLimits(terms.ValidFor);
        var permitted = (_limits?.Usable.ValidFor ?? TimeSpan.Zero).AtLeast(LeaseTerms.UnrecordedValidity);
        _context.Terms = terms with { ValidFor = terms.ValidFor.AtMost(permitted) };
    }

    /// <summary>Standbys record theirs too, so that a failover does not wait for it.</summary>
    private void RecordLimits(TimeSpan validFor)
    {
        if (!_context.IsRead || _context.State is null)
            return;

        var current = _context.State.Limits.GetValueOrDefault(_context.Options.Self);
        var isLong = validFor > LeaseTerms.UnrecordedValidity && _context.NodeStatus.Partitions.Any();
        var needed = _context.Options.Application with { ValidFor = isLong ? validFor : TimeSpan.Zero };
        if (_context.State.StageOf(_context.Options.Self) == MemberStage.Removed && !Mutant.KeepDeletedLimits)
            needed = default;
        _limits ??= new LimitRecorder(current, _context.Now);
        if (_limits.Review(needed, current, _context.Now) is { } limits)
            Propose(Recording, new Change.RecordLimits(_context.Options.Self, limits), default, ReadTimeout);
        _context.NodeStatus.LimitsArePending = !_limits.Usable.Covers(_context.Options.Application);
    }
}
