using Failover.Core.Voting;
using Failover.Node.Http;

namespace Failover.Node.Status;

/// <summary>Something that happened, for people who watch.</summary>
/// <param name="Kind"><c>view</c>, <c>membership</c>, <c>decision</c>, <c>heartbeat</c> or <c>role</c>.</param>
internal sealed record NodeEvent(string Kind, DateTimeOffset At, NodeId Node, string Message);

/// <summary>The formation as this node sees it.</summary>
internal sealed record NodeSnapshot(
    FormationId? Formation,
    long Version,
    bool Paused,
    NodeId? Monitor,
    ImmutableArray<NodeView> Nodes,
    ImmutableArray<PartitionView> Partitions,
    ImmutableArray<NodeId> Voters,
    ImmutableArray<HistoryView> History,
    ImmutableArray<string> Problems
)
{
    /// <summary>The voters before the change of voters that is under way; empty when there is none.</summary>
    public ImmutableArray<NodeId> PreviousVoters { get; init; } = [];

    /// <summary>0: one on every data node.</summary>
    public int Copies { get; init; }

    /// <summary>The protocol level that all members speak.</summary>
    public int Level { get; init; }

    /// <summary>Members that speak no newer level, or do not answer; empty if the level is this release's newest.</summary>
    public ImmutableArray<NodeId> LevelHeldBy { get; init; } = [];

    /// <summary>The address of the cluster's leader (the member that lets others in), not of any partition's primary.</summary>
    public string? Leader { get; init; }

    /// <summary>What deserves a person's attention though nothing is broken now. Not a problem: it makes no node unhealthy.</summary>
    public ImmutableArray<string> Alarms { get; init; } = [];

    /// <summary>Why requests through this node fail, the worst first. <see cref="Problems"/> are about the node itself.</summary>
    public IReadOnlyList<Outage> Outages { get; init; } = [];

    /// <summary>Worth knowing, and no fault. Computed when enumerated, because most readers of a snapshot do not need it.</summary>
    public IEnumerable<string> Notices { get; init; } = [];

    /// <summary>Shown with <see cref="Notices"/>, but not counted as differences of settings.</summary>
    public IEnumerable<string> DiskNotices { get; init; } = [];

    /// <summary>The state of the application that this node's handler puts into its role: <c>primary</c>, <c>standby</c>, <c>changing</c>; null without a handler.</summary>
    public string? Application { get; init; }

    public static NodeSnapshot Unknown { get; } = new(null, 0, false, null, [], [], [], [], ["starting"]);
}

/// <param name="Status">The cluster membership status, lower case; <c>down</c> when not a member.</param>
/// <param name="Reachability"><c>reachable</c>, <c>unreachable</c> or <c>unknown</c>.</param>
/// <param name="HeartbeatAge">How long ago its last heartbeat came; zero for this node itself; null if none ever came.</param>
internal sealed record NodeView(
    NodeId Node,
    ImmutableArray<string> Roles,
    string? Address,
    string? Http,
    string Status,
    string Reachability,
    TimeSpan? HeartbeatAge,
    double Phi,
    string Probe,
    bool Maintenance,
    string? Version,
    ImmutableArray<ReplicaDocument> Replicas
)
{
    /// <summary>Where it serves clients of Redis; null if nowhere.</summary>
    public Uri? Redis { get; init; }

    /// <summary>It ended, or is about to, because it was asked to.</summary>
    public bool IsStopped { get; init; }

    public string? Zone { get; init; }

    /// <inheritdoc cref="MemberDocument.Stage"/>
    public string Stage { get; init; } = "active";

    public NodeCounters? Figures { get; init; }

    /// <summary>From this node; null for itself, for an unreachable peer, and until it is measured.</summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>The evidence that it is slow; null if it is not.</summary>
    public string? Slow { get; init; }

    /// <inheritdoc cref="NodeAlarms"/>
    public ImmutableArray<string> Alarms { get; init; } = [];
}

internal sealed record PartitionView(
    PartitionId Partition,
    Epoch Epoch,
    NodeId? Primary,
    ImmutableArray<NodeId> InSync,
    bool Serving
)
{
    /// <summary>An outage blocks reads through this node. The primary may still hold its role, so role checks ignore this.</summary>
    public bool IsBlocked { get; init; }

    public bool Answers => Serving && !IsBlocked;
}

/// <param name="Kind"><c>created</c>, <c>failover</c>, <c>switchover</c>, <c>forced</c>, <c>in-sync-added</c>, <c>in-sync-removed</c>, <c>maintenance-enabled</c>, …</param>
internal sealed record HistoryView(
    long Version,
    DateTimeOffset At,
    string Kind,
    PartitionId? Partition,
    Epoch Epoch,
    NodeId? From,
    NodeId? To,
    string Reason,
    ImmutableArray<string> Evidence,
    ImmutableDictionary<string, double> PhasesMs
);
