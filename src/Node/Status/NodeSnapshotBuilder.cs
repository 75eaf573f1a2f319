using Akka.Cluster;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Node.Http;
using Failover.Node.Routing;

namespace Failover.Node.Status;

/// <summary>Builds this node's snapshot of the formation from what its actors have published.</summary>
internal sealed class NodeSnapshotBuilder
{
    private readonly NodeContext _context;
    private readonly Instant _now;
    private readonly Dictionary<PartitionId, ReplicaReport> _own;
    private readonly IReadOnlyList<Outage>? _outages;
    private readonly HashSet<PartitionId> _blocked;

    private NodeSnapshotBuilder(NodeContext context)
    {
        (_context, _now, _outages) = (context, context.Clock.Now, context.NodeStatus.Outages);
        _own = context.NodeStatus.Report(_now).ToDictionary(report => report.Partition);
        _blocked = [.. (_outages ?? []).Where(o => o.Diagnosis.BlocksReads).SelectMany(o => o.Partitions)];
    }

    public static NodeSnapshot Of(NodeContext context) => new NodeSnapshotBuilder(context).Snapshot();

    /// <summary>Whether every partition has a primary that answers. Much cheaper than a snapshot.</summary>
    public static bool AllAnswer(NodeContext context)
    {
        var snapshotBuilder = new NodeSnapshotBuilder(context);
        return context.StateCache.State?.Views.All(v => snapshotBuilder.Partition(v.Key, v.Value).Answers) ?? true;
    }

    /// <summary>The capabilities that all members share, as this node sees them.</summary>
    public static CommonCapabilities CapabilitiesOf(NodeContext context, FormationState state)
    {
        var live = context.PeerStatuses.Peers.Where(peer => peer.Value.Verdict == Verdict.Alive).ToDictionary();
        return CommonCapabilities.Of(state, node => live.GetValueOrDefault(node)?.Report, live.Keys);
    }

    private NodeSnapshot Snapshot()
    {
        var state = _context.StateCache.State;
        var application = new ApplicationStatus(_context.ApplicationIn(default), state?.ViewOf(default)?.Primary.Node);
        var nodes = Names(state).Select(node => Node(state, node, application)).ToImmutableArray();
        ImmutableArray<PartitionView> partitions = state is null
            ? []
            : [.. state.Views.Select(v => Partition(v.Key, v.Value))];
        var leases = new LeaseStatus(_context.Registrations(), partitions);
        return new NodeSnapshot(
            state?.Formation,
            state?.Version ?? 0,
            state?.Paused ?? false,
            MonitorNode(),
            nodes,
            partitions,
            state?.Voters ?? [],
            state is null
                ? []
                :
                [
                    .. state
                        .History.Select(History)
                        .Concat(state.DataEvents.Select(DataHistory.View))
                        .OrderBy(entry => entry.Version),
                ],
            Problems(state, partitions)
        )
        {
            Outages = _outages ?? [],
            Leases = leases,
            Notices = SettingDifferences.Of(
                _context
                    .PeerStatuses.Peers.Values.Where(s => s.Verdict == Verdict.Alive)
                    .Select(s => s.Report)
                    .OfType<NodeReport>()
            ),
            OtherNotices = new SlowDisks(_context.PeerStatuses.Peers).Notices.Concat(
                LayoutNotices.Of(state, _context.LiveReport)
            ),
            BackupAge = _context.BackupAge?.AtLeast(TimeSpan.Zero),
            Alarms =
            [
                .. nodes.SelectMany(node => node.Alarms),
                .. state is null ? [] : Monitor.Policy.FailoverAlarms.Of(state, _context.Clock.WallNow),
                .. state is null ? [] : OutOfSync.Of(state, node => Lives(node), _context.Clock.WallNow),
                .. nodes
                    .Where(node => node is { Stage: "not-added" or "removed", IsStopped: false })
                    .Select(node =>
                        $"{node.Node} is running but is not a member; add it with `failover node add {node.Node}`, or stop it"
                    ),
                .. state?.Copies > state?.Members.Values.Count(m => m is { Stays: true, HasData: true })
                    ? [$"there are fewer data nodes than failover.replication.copies ({state!.Copies}); add a node"]
                    : (string[])[],
                .. Faults(),
                .. leases.Alarms,
                .. state?.Site is { IsActive: false }
                    ? []
                    : application.Alarms(
                        nodes.Where(n => n.Roles.Contains(NodeInfo.DataRole)).Select(n => n.Node).Where(Lives)
                    ),
                .. IsKeptOut() ? [] : _context.Directory.Standing.Refusals,
            ],
            Copies = state?.Copies ?? 0,
            PreviousVoters = state?.Previous ?? [],
            Level = state?.Level.Value ?? 0,
            LevelHeldBy =
                state is null || state.Level >= ProtocolLevel.Newest ? [] : CapabilitiesOf(_context, state).Holding,
            Application = _context.NodeStatus.Application,
            Leader = Cluster.Get(_context.System).State.Leader?.ToString(),
        };
    }

    private IEnumerable<NodeId> Names(FormationState? state) =>
        _context
            .Directory.Nodes.Keys.Concat(state?.VoterConfiguration.All ?? [])
            .Concat(state?.Members.Keys ?? [])
            .Where(node => state?.StageOf(node) != MemberStage.Removed || Lives(node))
            .Append(_context.Self)
            .Distinct()
            .Order();

    private NodeId? MonitorNode()
    {
        foreach (var (node, status) in _context.PeerStatuses.Peers)
        {
            if (status is { Report.Monitoring: true, Verdict: Verdict.Alive })
                return node;
        }

        return null;
    }

    private NodeView Node(FormationState? state, NodeId node, ApplicationStatus application)
    {
        var info = _context.Directory.Find(node);
        var peerStatus = _context.PeerStatuses.Peers.GetValueOrDefault(node);
        var (status, clusterReachable) = Membership(info);
        var slow = peerStatus is { Verdict: not Verdict.Dead } ? peerStatus.Slowness?.Evidence : null;
        return new NodeView(
            node,
            info?.Roles ?? [],
            info?.Address,
            string.IsNullOrEmpty(info?.Http) ? null : info.Http,
            status,
            Reachability(peerStatus, clusterReachable),
            // The peer's status may be slightly newer than `_now`.
            peerStatus?.LastHeartbeat
                is { } last
                ? (_now > last ? _now - last : TimeSpan.Zero)
                : null,
            peerStatus?.Phi ?? 0,
            (peerStatus?.Probe ?? HeartbeatLinkState.Unknown).ToString().ToLowerInvariant(),
            state?.Maintenance.Contains(node) ?? false,
            info?.Version,
            Replicas(state, node, info)
        )
        {
            Redis = string.IsNullOrEmpty(info?.Redis) ? null : new Uri(info.Redis),
            IsStopped = peerStatus?.Report is { IsStopping: true },
            Zone = state?.Members.GetValueOrDefault(node)?.Zone is { Length: > 0 } zone ? zone : null,
            Stage = MembersDocumentBuilder.StageOf(state, node, _context),
            Counters = peerStatus?.Report?.Counters,
            RoundTrip = peerStatus is { Verdict: Verdict.Alive } ? peerStatus.RoundTrip : null,
            Slow = slow,
            Application = Lives(node) ? application.Of(node) : null,
            Alarms =
            [
                .. NodeAlarms.Of(peerStatus?.Report),
                .. slow is null ? [] : (string[])[$"{node} is slow: {slow}"],
            ],
        };
    }

    private (string Status, bool Reachable) Membership(NodeInfo? info)
    {
        if (info is null)
            return ("unknown", false);
        var state = Cluster.Get(_context.System).State;
        var member = state.Members.FirstOrDefault(m => m.Address.ToString() == info.Address);
        return member is null
            ? ("down", false)
            : (member.Status.ToString().ToLowerInvariant(), !state.Unreachable.Contains(member));
    }

    private static string Reachability(PeerStatus? status, bool clusterReachable) =>
        status is null
            ? (clusterReachable ? "reachable" : "unknown")
            : status.Verdict switch
            {
                Verdict.Alive => "reachable",
                Verdict.Unknown => "unknown",
                _ => "unreachable",
            };

    private ImmutableArray<ReplicaDocument> Replicas(FormationState? state, NodeId node, NodeInfo? info)
    {
        var views = ImmutableArray.CreateBuilder<ReplicaDocument>();
        var reports =
            node == _context.Self
                ? [.. _own.Values]
                : _context.PeerStatuses.Peers.GetValueOrDefault(node)?.Report?.Replicas ?? [];
        foreach (var report in reports)
        {
            var view = state?.ViewOf(report.Partition);
            views.Add(
                new ReplicaDocument(
                    report.Partition.Value,
                    report.Role.ToString().ToLowerInvariant(),
                    Assigned(view, report.Replica),
                    report.Epoch.Value,
                    new(report.Last.Epoch.Value, report.Last.Sequence),
                    report.Commit,
                    Lag(view, report),
                    node == _context.Self && LeaseLeft(report) is { } left
                        ? Math.Round(left.TotalMilliseconds, 1)
                        : null,
                    report.Fault
                )
            );
        }

        // A data node that has never sent a heartbeat still has replicas in the views.
        if (views.Count == 0 && state is not null && info is not { HasData: false })
            views.AddRange(Unheard(state, node));
        return views.ToImmutable();
    }

    /// <summary>An idle primary renews its lease this much later than a busy one, which must not make it look unready more often.</summary>
    private TimeSpan TolerableLapse => _context.LiveReport(_context.Self)?.Timing?.Interval / 2 ?? TimeSpan.Zero;

    private TimeSpan? LeaseLeft(ReplicaReport report) =>
        _context.NodeStatus.LeaseOf(report.Partition).Current is { HeldUntil: { } until } lease
        && lease.Epoch == report.Epoch
        && !report.Released
            ? until - _now
            : null;

    private static IEnumerable<ReplicaDocument> Unheard(FormationState state, NodeId node) =>
        from entry in state.Views
        let replica = entry.Value.On(node)
        where replica is not null
        select new ReplicaDocument(
            entry.Key.Value,
            "unknown",
            Assigned(entry.Value, replica.Value),
            entry.Value.Epoch.Value,
            new(0, 0),
            0,
            null,
            null,
            null
        );

    private static string Assigned(View? view, ReplicaId replica) =>
        view is null ? "none"
        : view.Primary == replica ? "primary"
        : view.Contains(replica) ? "standby"
        : "joining";

    private long? Lag(View? view, ReplicaReport report)
    {
        if (view is null)
            return null;
        var primary = ReportOf(view.Primary.Node, report.Partition);
        // The two heartbeats were sent at different times, so a standby may appear to be ahead of its primary.
        return primary is null ? null : Math.Max(0, primary.Last.Sequence - report.Last.Sequence);
    }

    private PartitionView Partition(PartitionId partition, View view)
    {
        var primary = Lives(view.Primary.Node) ? ReportOf(view.Primary.Node, partition) : null;
        var serving =
            primary is { Role: ReplicaRole.Primary, Released: false }
            && primary.Epoch == view.Epoch
            && !view.Follows
            && _context.NodeStatus.SiteHeldUntil > _now
            && (primary.Replica.Node != _context.Self || LeaseLeft(primary) > -TolerableLapse)
            && HasMajority(_context.StateCache.State!);
        return new PartitionView(
            partition,
            view.Epoch,
            view.Primary.Node,
            [.. view.InSync.Select(r => r.Node)],
            serving
        )
        {
            IsBlocked = _blocked.Contains(partition),
        };
    }

    private ReplicaReport? ReportOf(NodeId node, PartitionId partition) =>
        node == _context.Self
            ? _own.GetValueOrDefault(partition)
            : _context.PeerStatuses.Peers.GetValueOrDefault(node)?.Report?.Of(partition);

    private bool Lives(NodeId node) =>
        _context.PeerStatuses.Peers.GetValueOrDefault(node) is { Verdict: Verdict.Alive };

    private bool HasMajority(FormationState state) => state.VoterConfiguration.IsMajority(node => Lives(node));

    private static HistoryView History(Core.Consensus.HistoryEvent entry) =>
        new(
            entry.Version,
            DateTimeOffset.FromUnixTimeMilliseconds(entry.At.UnixMilliseconds),
            KindName(entry.Kind),
            entry.Partition,
            entry.Epoch,
            entry.From,
            entry.To,
            entry.Explanation,
            entry.Evidence,
            entry.Phases is { } phases
                ? ImmutableDictionary.CreateRange<string, double>([
                    phases.Drained is { } drained ? new("drained", drained) : new("detected", phases.Detected),
                    new("decided", phases.Decided),
                    new("promoted", phases.Promoted),
                ])
                : ImmutableDictionary<string, double>.Empty
        );

    private static string KindName(DecisionKind kind) =>
        kind switch
        {
            DecisionKind.ForcedInSync => "forced",
            DecisionKind.InSyncAdded => "in-sync-added",
            DecisionKind.InSyncRemoved => "in-sync-removed",
            DecisionKind.MaintenanceEnabled => "maintenance-enabled",
            DecisionKind.MaintenanceDisabled => "maintenance-disabled",
            DecisionKind.VoterAdded => "voter-added",
            DecisionKind.VoterRemoved => "voter-removed",
            DecisionKind.EpochsRaised => "epochs-raised",
            DecisionKind.MembersChanging => "members-changing",
            DecisionKind.MemberAdded => "node-added",
            DecisionKind.MemberRemoved => "node-removed",
            DecisionKind.CopiesChanged => "copies-changed",
            DecisionKind.ReplicasPlaced => "replicas-placed",
            DecisionKind.NodeSlow => "node-slow",
            DecisionKind.NodeSlowCleared => "node-slow-cleared",
            DecisionKind.LevelRaised => "level-raised",
            DecisionKind.SecretRequired => "secret-required",
            _ => kind.ToString().ToLowerInvariant(),
        };

    /// <summary>The faults that peers report. This node's own faults are listed as its problems.</summary>
    private IEnumerable<string> Faults() =>
        from peer in _context.PeerStatuses.Peers
        orderby peer.Key
        where peer.Key != _context.Self && peer.Value is { Verdict: Verdict.Alive, Report: not null }
        from fault in peer.Value.Report!.Replicas.Select(r => r.Fault).OfType<string>().Distinct()
        select $"{peer.Key}: {fault}";

    /// <summary>A rejection counts as this node's problem only while it has no peers or is not admitted.</summary>
    private bool IsKeptOut() => !_context.Directory.Standing.IsAdmitted || _context.Directory.Nodes.Count <= 1;

    private ImmutableArray<string> Problems(FormationState? state, ImmutableArray<PartitionView> partitions)
    {
        var problems = ImmutableArray.CreateBuilder<string>();
        if (IsKeptOut())
            problems.AddRange(_context.Directory.Standing.Refusals);
        if (state is null)
            problems.Add(
                BootstrapWait.Describe(_context.ConfiguredVoters.Remove(_context.Self), _context.PeerStatuses.Peers)
                    ?? "the formation's state is not known yet"
            );
        else if (!HasMajority(state))
        {
            var answering = state.Voters.Count(v => Lives(v));
            var verb = answering == 1 ? "answers" : "answer";
            problems.Add($"{answering} of {state.Voters.Length} voters {verb}: no writes are accepted");
        }

        foreach (var node in _context.Directory.Nodes.Keys.Order())
        {
            if (_context.PeerStatuses.Peers.GetValueOrDefault(node) is not { LastHeartbeat: not null })
                problems.Add($"no heartbeat of {node} has been received yet: is its heartbeat port reachable?");
        }

        if (_context.NodeStatus.Fault is { } fault)
            problems.Add(fault);
        foreach (var same in _own.Values.Where(r => r.Fault is not null).GroupBy(r => r.Fault, r => r.Partition))
            problems.Add($"{HealthMessages.Partitions(same)}: {same.Key}");

        // The grace period for a failover does not apply to a partition that this node has never seen serve.
        var hasGrace = _outages is not null || state?.Site is { IsActive: false };
        PartitionId[] starting =
        [
            .. _own
                .Values.Where(r => r is { Role: ReplicaRole.Starting, Fault: null })
                .Select(r => r.Partition)
                .Union(partitions.Where(p => !hasGrace && !p.Serving).Select(p => p.Partition)),
        ];
        if (starting is not [])
            problems.Add($"{HealthMessages.Partitions(starting)} {(starting.Length == 1 ? "is" : "are")} starting");
        return problems.ToImmutable();
    }
}
