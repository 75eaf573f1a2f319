using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>The state shared by the parts of a <see cref="MonitorPolicy"/>: the state of each node, the options, and the next deadline.</summary>
internal sealed class PolicyContext(PolicyOptions options)
{
    private readonly Dictionary<NodeId, PolicyInput.NodeObserved> _nodes = [];
    private Instant? _startedAt;
    private Instant _monitorSeenAt;
    private RegistrationTable? _registrations;
    private int _partitions = 1;

    public PolicyOptions Options => options;

    /// <summary>The last observation of each node. It keeps the last report of a node that is down.</summary>
    public IReadOnlyDictionary<NodeId, PolicyInput.NodeObserved> Nodes => _nodes;

    /// <summary>The time of the first step.</summary>
    public Instant StartedAt => _startedAt.GetValueOrDefault();

    public Instant? Deadline { get; set; }

    public RegistrationTable Registrations => _registrations ??= new(_nodes.Values.Select(n => n.Report), _partitions);

    public NodeId? MonitorThatIsDown =>
        _nodes.Values.FirstOrDefault(n => n is { Report.Monitoring: true, Assessment.IsDown: true })?.Node;

    /// <summary>Whether this is a stand-in, and a Monitor is alive.</summary>
    public bool DefersToMonitor =>
        options.PolicyRole == PolicyRole.StandIn
        && _nodes.Values.Any(n => n is { Report.Monitoring: true, Assessment.Verdict: Verdict.Alive });

    public void BeginStep(Instant now) => _startedAt ??= _monitorSeenAt = now;

    public void LearnPartitions(int count)
    {
        if (count != _partitions)
            (_partitions, _registrations) = (count, null);
    }

    /// <inheritdoc cref="PolicyInput.NodeObserved.StartedAt"/>
    public Instant StartOf(NodeId node) => _nodes[node].StartedAt;

    public void WakeAt(Instant at) => Deadline = Instant.Earliest(Deadline, at);

    public bool IsUp(NodeId node) =>
        _nodes.TryGetValue(node, out var observed) && observed.Assessment.Verdict == Verdict.Alive;

    /// <returns>Null if the node is down.</returns>
    public NodeReport? ReportOf(NodeId node) => IsUp(node) ? _nodes[node].Report : null;

    /// <summary>The node's own setting applies: it determines how often an idle replica shows activity.</summary>
    public TimeSpan HungAfter(NodeId node) => _nodes[node].Report?.Timing?.HungAfter ?? options.Detection.HungAfter;

    public ReplicaReport? ReportOf(PartitionId partition, ReplicaId replica) =>
        _nodes.GetValueOrDefault(replica.Node)?.Report?.Of(partition) is { } report && report.Replica == replica
            ? report
            : null;

    /// <summary>The operator's application follows partition 0.</summary>
    public ApplicationEvidence ApplicationIn(PartitionId partition, View view) =>
        partition.Value == 0
            ? new(
                view.Primary.Node,
                _nodes.Values.Where(n => n.Node == view.Primary.Node || IsUp(n.Node)).Select(n => n.Report)
            )
            : ApplicationEvidence.None;

    /// <returns>Null unless the node is so much slower than its peers that it should leave the write path.</returns>
    public string? WhySlow(NodeId node) =>
        _nodes.GetValueOrDefault(node)?.Slowness is { IsOutlier: true } slowness ? slowness.Evidence : null;

    /// <summary>Whether a slow node has caught up with its peers, and only waits for the end of its probation.</summary>
    public bool IsRecovering(NodeId node) => _nodes.GetValueOrDefault(node)?.Slowness is { IsRecovering: true };

    public void Observe(PolicyInput.NodeObserved observed, Instant now)
    {
        // Observations are not repeated for every heartbeat, so a Monitor counts as seen until the next one about its node.
        if (ReportOf(observed.Node) is { Monitoring: true } && (observed.Assessment.Since ?? now) > _monitorSeenAt)
            _monitorSeenAt = observed.Assessment.Since ?? now;
        var earlier = _nodes.GetValueOrDefault(observed.Node)?.Report;
        var report = observed.Report ?? earlier;
        if (!ReferenceEquals(report?.Registrations, earlier?.Registrations))
            _registrations = null;
        _nodes[observed.Node] = observed with { Report = report };
    }

    /// <summary>A stand-in decides only while there is no Monitor.</summary>
    public bool MayDecide(Instant now)
    {
        if (options.PolicyRole != PolicyRole.StandIn)
            return options.PolicyRole == PolicyRole.Monitor;
        if (DefersToMonitor)
            return false;
        var actsFrom = _monitorSeenAt + options.AbsenceTimeout;
        if (MonitorThatIsDown is not null || now >= actsFrom)
            return true;
        WakeAt(actsFrom);
        return false;
    }
}
