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

    /// <inheritdoc cref="NodeReport.Registrations"/>
    internal IReadOnlyList<Registration>? Registrations { get; init; }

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
/// <see cref="Acceptor"/>, <see cref="Proposer"/>, <see cref="PeerTable"/>, <see cref="LocalLeases"/> and <see cref="LocalReplicas"/>.
/// </remarks>
internal sealed partial class Voter
{
    private readonly VoterContext _context;
    private readonly PeerTable _peers;
    private readonly LocalReplicas _replicas;
    private readonly LocalLeases _leases;
    private readonly AssumptionChecks _assumptions;
    private readonly ReportCache _reports;
    private readonly LeaseGrants _grants;
    private readonly Acceptor _acceptor;
    private readonly Proposer _proposer;
    private readonly LatencyWatch _latency;
    private readonly DataLinkWatch _dataLinks;
    private readonly HeartbeatSchedule _schedule;
    private bool _monitors;

    /// <param name="nodeStatus">Where this node's replicas publish their status and read their leases.</param>
    /// <param name="recovered">This node's earlier promises and its accepted state, from its disk.</param>
    /// <param name="formation">This node's formation; null if it knows none yet.</param>
    public Voter(
        VoterOptions options,
        SharedNodeStatus nodeStatus,
        AcceptorState recovered,
        FormationId? formation,
        Instant now
    )
    {
        // The configured list only bootstraps a formation. The voters may have changed since.
        var voters = recovered.State?.VoterConfiguration ?? options.Voters;
        _context = new VoterContext(options, nodeStatus) { Formation = formation, Voters = voters };
        _schedule = new HeartbeatSchedule(options, now);
        _peers = new PeerTable(_context, _schedule);
        _replicas = new LocalReplicas(_context, _peers);
        _leases = new LocalLeases(_context, _replicas);
        _assumptions = new AssumptionChecks(_context);
        _reports = new ReportCache(nodeStatus, options.Detection.HungAfter, _leases.Review);
        _latency = new LatencyWatch(options, nodeStatus, now);
        _dataLinks = new DataLinkWatch(options.Self, nodeStatus, _peers.LivePeerReports);
        _wallClocks = new WallClockAgreement(options.Self, options.Lease.Interval + TimeSpan.FromSeconds(2));
        // Even an empty voter may have lost its disk just after granting a lease.
        _grants = new LeaseGrants(options.Lease, now);
        _acceptor = new Acceptor(recovered, _grants, options.Self, options.Incarnation, formation);
        _writes = new AcceptorWrites(recovered);
        _proposer = new Proposer(
            new ProposerOptions
            {
                Self = options.Self,
                Incarnation = options.Incarnation,
                VoterConfiguration = _context.Voters,
                Formation = formation,
            }
        );
    }

    /// <summary>The newest committed state that this node knows.</summary>
    public FormationState? State => _context.State;

    /// <summary>Whether this process has read the state from a majority. Until then, nothing acts on it.</summary>
    public bool IsRead => _context.IsRead;

    /// <summary>The changes that this node has proposed, and whose outcome is not known yet.</summary>
    public IEnumerable<Change> PendingChanges => _proposals.Values.Select(pending => pending.Proposal.Change);

    /// <summary>When <see cref="Step"/> must next be called.</summary>
    public Instant NextDeadline
    {
        get
        {
            var next = Instant.Earliest(_proposer.NextDeadline, _leases.NextDeadline);
            if (!_writes.IsInFlight && !_votesLost)
                next = Instant.Earliest(next, _acceptor.NextDeadline);
            return next < _schedule.Next ? next.Value : _schedule.Next;
        }
    }

    /// <inheritdoc cref="PeerTable.CopyStatuses"/>
    public Dictionary<NodeId, PeerStatus> PeerStatuses(Instant now) => _peers.CopyStatuses(now);

    public PeerStatus? StatusOf(NodeId node, Instant now) => _peers.StatusOf(node, now);

    /// <inheritdoc cref="PeerTable.Everybody"/>
    public IEnumerable<VoterEffect.Observed> Everybody(Instant now) => _peers.Everybody(now);

    public void Step(VoterInput input, Instant now, ICollection<VoterEffect> effects)
    {
        _context.BeginStep(now, effects);
        switch (input)
        {
            case VoterInput.DeadlineReached:
                OnDeadline();
                break;
            case VoterInput.HeartbeatReceived received:
                OnHeartbeat(received.Heartbeat, received.Link);
                break;
            case VoterInput.LeaseResponsesReceived received:
                Measure(received.Responses);
                _leases.OnResponses(received.Responses);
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
                _peers.PeerOf(met.Node).Incarnation = met.Incarnation;
                _peers.PeerOf(met.Node).Clock = new ClockCheck();
                _peers.PeerOf(met.Node).Health.RoundTrips.ResetLowest();
                break;
            case VoterInput.ReplicaStarted started:
                _replicas.OnReplicaStarted(started.Partition);
                _replicas.OnReplicaSettled(started.Partition);
                break;
            case VoterInput.ReplicaDeleted deleted:
                _replicas.OnReplicaSettled(deleted.Partition);
                break;
            case VoterInput.PeerRemoved forgotten:
                _peers.ByNode.Remove(forgotten.Node);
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
                _peers.Judge(reachability.Node, health => health.ClusterReachability(reachability.Reachable));
                break;
            case VoterInput.ActorEnded ended:
                _peers.Judge(ended.Node, health => health.ActorTerminated());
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
            OnReceived(_context.Options.Self, message);
    }

    private void OnDeadline()
    {
        _leases.EndLeaseWaits();
        if (_proposer.NextDeadline <= _context.Now)
            StepProposer(new ProposerInput.DeadlineReached());
        if (_acceptor.NextDeadline <= _context.Now)
            StepAcceptor(AcceptorInput.DeadlineReached.Instance);
        if (_context.Now >= _schedule.Next)
        {
            _latency.OnHeartbeatTimer(_schedule.OnDue(_context.Now));
            Beat();
            _peers.JudgeAll();
        }

        // A node that joins learns the voters from its peers.
        if ((_mustRead || HasAbandonedState) && !_reading && !_context.Voters.Voters.IsEmpty)
            ReadFromMajority();
    }

    /// <summary>Sends a heartbeat to all peers. It claims the leases of this node's primaries, from the local acceptor too.</summary>
    private void Beat()
    {
        AdaptToNetwork();
        AgreeOnWallTime();
        NoteSlowDisk();
        _dataLinks.Review(_context.State, _context.Now, _context.Effects);
        var report = Report();
        var leads = Array.Exists(ClaimsOf(_peers.Self, report), claim => !claim.Released);
        var before = _peers.Self.Report;
        if (before?.Replicas != report.Replicas || before.Version != report.Version || _peers.IsVerdictImminent())
            _schedule.OnActivity(_context.Now);
        var sentAt = _schedule.Advance(leads ? _context.Terms.ValidFor : null, _context.Now);
        var reportsLatency = _latency.IsReportDue(_context.Now);
        var latency = reportsLatency
            ? _latency.TakeReport(
                _peers.ByNode.Select(peer => (peer.Key, peer.Value.Health.RoundTrips.Lowest)),
                _peers.AddedDelay(_latency.Stalls),
                _context.Now
            )
            : null;
        _context.Effects.Add(
            new VoterEffect.Beat(new Heartbeat(report, sentAt) { Terms = _context.Terms, Latency = latency })
        );
        ShowToAcceptor(_peers.Self, report, _context.Terms, _context.Now);
        _peers.Self.Report = report;
        _peers.TellOfItself();
        if (before?.Replicas != report.Replicas)
            _replicas.TellWhoIsGone(before, report);
        if (reportsLatency)
            ReportSlowNodes();
    }

    private NodeReport Report() =>
        new(
            _context.Options.Self,
            _context.Options.Incarnation,
            _context.Formation,
            _context.State?.Version ?? 0,
            _monitors,
            _reports.At(_context.Now)
        )
        {
            SupportedLevels = _context.Options.SupportedLevels,
            Signs = _context.NodeStatus.Signs,
            IsStopping = _context.NodeStatus.IsStopping,
            WasStopped = _context.NodeStatus.WasStopped,
            Counters = _context.NodeStatus.Counters,
            DataLimit = _context.NodeStatus.DataLimit,
            Timing = new NodeTiming(
                _context.Options.Lease.Interval,
                _context.Options.Detection.Misses,
                _context.Options.Detection.HungAfter
            ),
            HasNoVotes = _acceptor.State.Forgetful || _votesLost,
            SyncTime = SyncTime,
            Settings = _context.Options.Settings,
            Profile = _context.Options.Profile,
            Registrations = _context.Options.Registrations,
            Application = _context.NodeStatus.ApplicationReport,
            HasCluster = _context.NodeStatus.HasCluster,
            RequestsLinkCheck = _dataLinks.RequestsCheck,
            WorkingLinks = _dataLinks.Working,
            Alarms = _context.NodeStatus.Alarms,
            Warnings = _assumptions.Warnings,
        };
}
