using Failover.Core.Voting;
using Failover.Node.Http;

namespace Failover.Node.Status;

/// <summary>An event for operators.</summary>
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
    /// <summary>The previous voters during a voter change; otherwise empty.</summary>
    public ImmutableArray<NodeId> PreviousVoters { get; init; } = [];

    /// <summary>Replicas per partition; 0 means one on every data node.</summary>
    public int Copies { get; init; }

    /// <summary>The protocol level that all members support.</summary>
    public int Level { get; init; }

    /// <summary>Members that support no newer level, or are unreachable; empty if the level is this release's newest.</summary>
    public ImmutableArray<NodeId> LevelHeldBy { get; init; } = [];

    /// <summary>The address of the Akka.NET cluster's leader, which admits members. Unrelated to the partitions' primaries.</summary>
    public string? Leader { get; init; }

    /// <summary>Conditions that need an operator's attention, but make no node unhealthy.</summary>
    public ImmutableArray<string> Alarms { get; init; } = [];

    /// <summary>Why requests through this node fail, the worst first. <see cref="Problems"/> are about the node itself.</summary>
    public IReadOnlyList<Outage> Outages { get; init; } = [];

    /// <summary>Informational messages. Computed when enumerated, because most readers of a snapshot do not need them.</summary>
    public IEnumerable<string> Notices { get; init; } = [];

    /// <summary>Shown with <see cref="Notices"/>, but not counted as differences of settings.</summary>
    public IEnumerable<string> OtherNotices { get; init; } = [];

    /// <summary>The time since a backup was last stored; null if none was.</summary>
    public TimeSpan? BackupAge { get; init; }

    /// <summary>The application's role: <c>primary</c>, <c>standby</c> or <c>changing</c>; null without a handler.</summary>
    public string? Application { get; init; }

    public LeaseStatus Leases { get; init; } = LeaseStatus.None;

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
    /// <summary>Its Redis address; null if it serves no Redis clients.</summary>
    public Uri? Redis { get; init; }

    /// <summary>It has shut down gracefully, or is doing so.</summary>
    public bool IsStopped { get; init; }

    public string? Zone { get; init; }

    /// <inheritdoc cref="MemberDocument.Stage"/>
    public string Stage { get; init; } = "active";

    public NodeCounters? Counters { get; init; }

    /// <summary>From this node; null for itself, for an unreachable peer, and until it is measured.</summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>The evidence that it is slow; null if it is not.</summary>
    public string? Slow { get; init; }

    /// <summary>Null unless it is reachable, and has a handler that reports.</summary>
    public ApplicationDocument? Application { get; init; }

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
