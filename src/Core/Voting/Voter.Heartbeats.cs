using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>Measures round trips and disk syncs, and derives this node's lease terms and timeouts from them.</summary>
internal sealed partial class Voter
{
    private static readonly ProposalId Recording = new(-2);

    /// <summary>A disk that is slow again within this time is not logged again.</summary>
    private static readonly TimeSpan DiskRecoveredAfter = TimeSpan.FromMinutes(1);

    private readonly WallClockAgreement _wallClocks;
    private Instant? _diskWasSlowAt;
    private LeaseTerms _terms;

    /// <summary>Null while the register cannot record limits.</summary>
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
        SyncTimes.Significant((MeasuredSyncTime ?? _writes.SyncTime(_now)).AtLeast(_board.LogSyncTime));

    private TimeSpan? SyncTimeOf(NodeId voter) =>
        voter == _options.Self ? (_votesLost ? null : SyncTime)
        : _peers.GetValueOrDefault(voter) is { ToldVerdict: Verdict.Alive, Report: { } report } ? report.SyncTime
        : null;

    private void TellProposerOfDisks()
    {
        var sync = SyncTimes.OfMajority(_voters, SyncTimeOf);
        _proposer.WriteMargin = SyncTimes.LatencyMargin(sync) * AcceptorWrites.SyncsPerWrite;
        _proposer.SlowDisks = sync >= SyncTimes.Slow ? SyncTimes.Describe(_voters.All, SyncTimeOf) : null;
    }

    private void NoteSlowDisk()
    {
        if (SyncTime < SyncTimes.Slow)
            return;
        if (!(_now - _diskWasSlowAt < DiskRecoveredAfter))
            _effects.Add(
                new VoterEffect.LogMessage(
                    "disk",
                    $"the disk of {_options.Self} is slow: a sync takes {SyncTime.TotalMilliseconds:0} ms or more, which delays writes and failovers"
                )
            );
        _diskWasSlowAt = _now;
    }

    private void Echo(Peer peer, Heartbeat heartbeat, object link)
    {
        var every = _schedule.EchoEvery(peer.HeartbeatGap, heartbeat.Report.Timing?.Interval, _now);
        if (heartbeat.Terms is null || _now - peer.AnsweredAt < every)
            return;
        peer.AnsweredAt = _now;
        var sender = ProcessId.Of(heartbeat.Report.Node, heartbeat.Report.Incarnation);
        _effects.Add(
            new VoterEffect.Vote(
                link,
                sender,
                new LeaseResponses(_options.Self, heartbeat.SentAt, [])
                {
                    AnsweredAt = _now,
                    Wall = WallReading?.Wall,
                    Run = _options.Incarnation,
                }
            )
        );
    }

    private void Measure(LeaseResponses responses)
    {
        if (!_peers.TryGetValue(responses.Voter, out var peer))
            return;
        peer.Health.RoundTrips.Replied(responses.SentAt, _now);
        _schedule.OnDelay(_now - responses.SentAt, _now);
        CheckClock(peer, responses);
        if (responses.Wall is not { } wall || responses.Run != peer.Incarnation)
            return;

        // This reply may grant the first lease, and a primary needs the wall time to serve.
        _wallClocks.Sample(responses.Voter, wall, responses.SentAt, _now);
        AgreeOnWallTime();
    }

    private void AgreeOnWallTime()
    {
        if (WallReading is not var (notBefore, wall))
            return;

        _wallClocks.Sample(_options.Self, wall, notBefore, _now);
        var wasUnknown = _board.Wall is null;
        _board.Wall = _wallClocks.Agree(_voters.Voters is [var only] && only == _options.Self, _now);
        if (wasUnknown && _board.Wall is not null)
            TellReplicas(_ => ReplicaInput.Flush.Instance);
    }

    /// <summary>The farthest live voter counts, not the nearest majority: the lease must not lapse when a near voter fails.</summary>
    private void AdaptToNetwork()
    {
        TimeSpan toAll = default,
            toVoters = default;
        foreach (var (node, peer) in _peers)
        {
            if (peer.ToldVerdict != Verdict.Alive)
                continue;
            var latencyMargin = peer.Health.RoundTrips.LatencyMargin;
            toAll = toAll.AtLeast(latencyMargin);
            if (_voters.Voters.Contains(node) || _voters.Previous.Contains(node))
                toVoters = toVoters.AtLeast(latencyMargin);
        }

        _board.LatencyMargin = _proposer.LatencyMargin = toAll;
        var terms = _options.Lease.TermsAt(Mutant.FixedLease ? TimeSpan.Zero : toVoters);
        RecordLimits(terms.ValidFor);
        var permitted = (_limits?.Usable.ValidFor ?? TimeSpan.Zero).AtLeast(LeaseTerms.UnrecordedValidity);
        _terms = terms with { ValidFor = terms.ValidFor.AtMost(permitted) };
    }

    /// <summary>Standbys record theirs too, so that a failover does not wait for it.</summary>
    private void RecordLimits(TimeSpan validFor)
    {
        if (!IsRead || _state is null)
            return;

        var current = _state.Limits.GetValueOrDefault(_options.Self);
        var isLong = validFor > LeaseTerms.UnrecordedValidity && _board.Partitions.Any();
        var needed = _options.Application with { ValidFor = isLong ? validFor : TimeSpan.Zero };
        if (_state.StageOf(_options.Self) == MemberStage.Removed && !Mutant.KeepDeletedLimits)
            needed = default;
        _limits ??= new LimitRecorder(current, _now);
        if (_limits.Review(needed, current, _now) is { } limits)
            Propose(Recording, new Change.RecordLimits(_options.Self, limits), default, ReadTimeout);
        _board.LimitsArePending = !_limits.Usable.Covers(_options.Application);
    }
}
