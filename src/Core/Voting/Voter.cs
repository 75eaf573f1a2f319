using System.Diagnostics;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Membership;

namespace Failover.Core.Voting;

internal sealed record VoterOptions
{
    public required NodeId Self { get; init; }

    public required Incarnation Incarnation { get; init; }

    /// <summary>The configured voters, for a node that has never accepted anything.</summary>
    public required VoterConfiguration Voters { get; init; }

    public ProtocolLevelRange SupportedLevels { get; init; } = ProtocolLevelRange.Own;

    public LeaseOptions Lease { get; init; } = new();

    public DetectionOptions Detection { get; init; } = new();

    /// <summary>How long this node's services and application take to stop; default if it has none.</summary>
    internal NodeLimits Application { get; init; }

    internal NodeProfile? Profile { get; init; }

    /// <summary>How long a slow node must keep up before it rejoins the write path for the first time.</summary>
    internal TimeSpan SlowNodeProbation { get; init; } = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="NodeReport.Settings"/>
    internal ImmutableSortedDictionary<string, string> Settings { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty;
}

/// <summary>
/// A node's control plane. Sends heartbeats, detects failed peers, votes on state changes and leases, proposes changes, and holds the
/// leases of this node's primaries.
/// </summary>
/// <remarks>
/// A pure state machine: a single owner drives it, passes in the current time, and executes its effects in order. It combines
/// <see cref="Acceptor"/>, <see cref="Proposer"/>, <see cref="PeerHealth"/> and <see cref="PrimaryLease"/>.
/// </remarks>
internal sealed partial class Voter
{
    private readonly VoterOptions _options;
    private readonly ReportCache _reports;
    private readonly SharedNodeStatus _board;
    private readonly LeaseGrants _grants;
    private readonly Acceptor _acceptor;
    private readonly Proposer _proposer;
    private readonly LatencyWatch _latency;
    private readonly DataLinkWatch _dataLinks;
    private readonly HeartbeatSchedule _schedule;
    private FormationId? _formation;
    private VoterConfiguration _voters;
    private FormationState? _state;
    private bool _monitors;

    // Valid during the current step.
    private Instant _now;
    private ICollection<VoterEffect> _effects = [];

    /// <param name="board">Where this node's replicas publish their status and read their leases.</param>
    /// <param name="recovered">This node's earlier promises and its accepted state, from its disk.</param>
    /// <param name="formation">This node's formation; null if it knows none yet.</param>
    public Voter(
        VoterOptions options,
        SharedNodeStatus board,
        AcceptorState recovered,
        FormationId? formation,
        Instant now
    )
    {
        _options = options;
        _board = board;
        _reports = new ReportCache(board, options.Detection.HungAfter, UnlessItRests);
        _leaseWaits = new LeaseWaits(options.Self, board);
        _formation = formation;
        // The configured list only bootstraps a formation. The voters may have changed since.
        _voters = recovered.State?.VoterConfiguration ?? options.Voters;
        _schedule = new HeartbeatSchedule(options, now);
        _latency = new LatencyWatch(options, board, now);
        _dataLinks = new DataLinkWatch(options.Self, board, LivePeerReports);
        _wallClocks = new WallClockAgreement(options.Self, options.Lease.Interval + TimeSpan.FromSeconds(2));
        _itself = new Peer(options.Self, options.Detection);
        // Even an empty voter may have lost its disk just after granting a lease.
        _grants = new LeaseGrants(options.Lease, now);
        _acceptor = new Acceptor(recovered, _grants, options.Self, options.Incarnation, formation);
        _writes = new AcceptorWrites(recovered);
        _proposer = new Proposer(
            new ProposerOptions
            {
                Self = options.Self,
                Incarnation = options.Incarnation,
                VoterConfiguration = _voters,
                Formation = formation,
            }
        );
    }

    /// <summary>The newest committed state that this node knows.</summary>
    public FormationState? State => _state;

    /// <summary>Whether this process has read the state from a majority. Until then, nothing acts on it.</summary>
    public bool IsRead { get; private set; }

    /// <summary>When <see cref="Step"/> must next be called.</summary>
    public Instant NextDeadline
    {
        get
        {
            var next = Instant.Earliest(_proposer.NextDeadline, _leaseWaits.NextDeadline);
            if (!_writes.IsInFlight && !_votesLost)
                next = Instant.Earliest(next, _acceptor.NextDeadline);
            return next < _schedule.Next ? next.Value : _schedule.Next;
        }
    }

    public void Step(VoterInput input, Instant now, ICollection<VoterEffect> effects)
    {
        (_now, _effects) = (now, effects);
        switch (input)
        {
            case VoterInput.DeadlineReached:
                OnDeadline();
                break;
            case VoterInput.HeartbeatReceived received:
                OnHeartbeat(received.Heartbeat, received.Link);
                break;
            case VoterInput.LeaseResponsesReceived received:
                Measure(received.Votes);
                OnVotes(received.Votes);
                break;
            case VoterInput.Received received:
                OnReceived(received.From, received.Message);
                break;
            case VoterInput.LinkChanged changed:
                OnLinkChanged(changed);
                break;
            case VoterInput.DataLinkReplied reply:
                _dataLinks.OnReply(reply.Node, reply.SentAt);
                break;
            case VoterInput.PeerAdmitted met:
                PeerOf(met.Node).Incarnation = met.Incarnation;
                PeerOf(met.Node).Clock = new ClockCheck();
                PeerOf(met.Node).Health.RoundTrips.ResetLowest();
                break;
            case VoterInput.ReplicaStarted started:
                OnReplicaStarted(started.Partition);
                OnReplicaSettled(started.Partition);
                break;
            case VoterInput.ReplicaDeleted deleted:
                OnReplicaSettled(deleted.Partition);
                break;
            case VoterInput.PeerRemoved forgotten:
                _peers.Remove(forgotten.Node);
                _latency.Detector.Forget(forgotten.Node);
                break;
            case VoterInput.ReplicaChanged:
                if (_schedule.OnRoleChanged())
                    Beat();
                break;
            case VoterInput.MonitorRuns monitor:
                _monitors = monitor.Running;
                Beat();
                break;
            case VoterInput.ClusterReachability reachability:
                Judge(reachability.Node, health => health.ClusterReachability(reachability.Reachable));
                break;
            case VoterInput.ActorEnded ended:
                Judge(ended.Node, health => health.ActorTerminated());
                break;
            case VoterInput.Propose propose:
                OnPropose(propose);
                break;
            case VoterInput.Withdraw withdraw:
                OnWithdraw(withdraw);
                break;
            case VoterInput.VotesSaved:
                OnVotesSaved();
                break;
            case VoterInput.VotesLost lost:
                OnVotesLost(lost.Reason);
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        while (_toItself.TryDequeue(out var message))
            OnReceived(_options.Self, message);
    }

    private void OnDeadline()
    {
        EndLeaseWaits();
        if (_proposer.NextDeadline <= _now)
            StepProposer(new ProposerInput.DeadlineReached());
        if (_acceptor.NextDeadline <= _now)
            StepAcceptor(AcceptorInput.DeadlineReached.Instance);
        if (_now >= _schedule.Next)
        {
            _latency.OnHeartbeatTimer(_schedule.OnDue(_now));
            Beat();
            JudgeAll();
        }

        // A node that joins learns the voters from its peers.
        if ((_mustRead || HasAbandonedState) && !_reading && !_voters.Voters.IsEmpty)
            ReadFromMajority();
    }

    /// <summary>Sends a heartbeat to all peers. It claims the leases of this node's primaries, from the local acceptor too.</summary>
    private void Beat()
    {
        AdaptToNetwork();
        AgreeOnWallTime();
        NoteSlowDisk();
        _dataLinks.Review(_state, _now, _effects);
        var report = Report();
        var leads = Array.Exists(ClaimsOf(_itself, report), claim => !claim.Released);
        var before = _itself.Report;
        if (before?.Replicas != report.Replicas || before.Version != report.Version || IsVerdictImminent())
            _schedule.OnActivity(_now);
        var sentAt = _schedule.Advance(leads ? _terms.ValidFor : null, _now);
        var reportsLatency = _latency.IsReportDue(_now);
        var latency = reportsLatency
            ? _latency.TakeReport(
                _peers.Select(peer => (peer.Key, peer.Value.Health.RoundTrips.Lowest)),
                AddedDelay(),
                _now
            )
            : null;
        _effects.Add(new VoterEffect.Beat(new Heartbeat(report, sentAt) { Terms = _terms, Latency = latency }));
        ShowToAcceptor(_itself, report, _terms, _now);
        _itself.Report = report;
        TellOfItself();
        if (before?.Replicas != report.Replicas)
            TellWhoIsGone(before, report);
        if (reportsLatency)
            ReportSlowNodes();
    }

    private NodeReport Report() =>
        new(_options.Self, _options.Incarnation, _formation, _state?.Version ?? 0, _monitors, _reports.At(_now))
        {
            SupportedLevels = _options.SupportedLevels,
            Signs = _board.Signs,
            IsStopping = _board.IsStopping,
            WasStopped = _board.WasStopped,
            Counters = _board.Counters,
            DataLimit = _board.DataLimit,
            Timing = new NodeTiming(_options.Lease.Interval, _options.Detection.Misses, _options.Detection.HungAfter),
            HasNoVotes = _acceptor.State.Forgetful || _votesLost,
            SyncTime = SyncTime,
            Settings = _options.Settings,
            Profile = _options.Profile,
            HasCluster = _board.HasCluster,
            RequestsLinkCheck = _dataLinks.RequestsCheck,
            WorkingLinks = _dataLinks.Working,
            Alarms = _board.Alarms,
            Warnings = _warnings,
        };
}
