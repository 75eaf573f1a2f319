using Failover.Core.Membership;
using Failover.Core.Memory;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>A node's report on itself in each heartbeat.</summary>
/// <param name="Formation">The formation it belongs to; null if it has never heard of one.</param>
/// <param name="Version">The newest committed state it knows; 0 for none.</param>
/// <param name="Monitoring">The Monitor singleton runs on it.</param>
/// <param name="Replicas">Sorted by partition.</param>
internal sealed record NodeReport(
    NodeId Node,
    Incarnation Incarnation,
    FormationId? Formation,
    long Version,
    bool Monitoring,
    ImmutableArray<ReplicaReport> Replicas
)
{
    /// <summary>The protocol levels that its program speaks.</summary>
    public ProtocolLevelRange SupportedLevels { get; init; }

    /// <summary>It signs what it says.</summary>
    public bool Signs { get; init; }

    /// <summary>Its process ends because it was asked to: that is no failure.</summary>
    public bool IsStopping { get; init; }

    /// <summary>The run before this one ended because it was asked to.</summary>
    public bool WasStopped { get; init; }

    /// <summary>Null until the node has counted.</summary>
    public NodeCounters? Figures { get; init; }

    /// <summary>The settings by which its peers judge it; null from a release that does not send them.</summary>
    internal NodeTiming? Timing { get; init; }

    /// <summary>Null from a release that does not send it.</summary>
    internal Consensus.NodeProfile? Profile { get; init; }

    /// <summary>It has joined an Akka.NET cluster, or is the first seed and about to start one. Its peers must not start another.</summary>
    internal bool HasCluster { get; init; }

    /// <summary>It cannot vote: it has not recovered its votes since it started with an empty data directory, or it cannot store them.</summary>
    internal bool HasNoVotes { get; init; }

    /// <summary>How long its disk takes to sync. Zero if it is fast or idle, and from a release that does not send it.</summary>
    internal TimeSpan SyncTime { get; init; }

    /// <summary>The soft limit of all its replicas together, in bytes. Zero from a release that does not send it.</summary>
    internal long DataLimit { get; init; }

    /// <summary>One of its primaries has lost all standbys, and every node is to check its data links.</summary>
    internal bool RequestsLinkCheck { get; init; }

    /// <summary>The peers that reply to it on their data connections. Empty unless a check is in progress.</summary>
    internal ImmutableArray<NodeId> WorkingLinks { get; init; } = [];

    /// <summary>The settings that operators compare between nodes, by name. No decision depends on them.</summary>
    internal ImmutableSortedDictionary<string, string> Settings { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Lasting conditions on this node that need an operator.</summary>
    internal ImmutableArray<string> Alarms { get; init; } = [];

    /// <summary>Assumptions of the protocol that its voter has found to be violated.</summary>
    internal ImmutableArray<string> Warnings { get; init; } = [];

    public ReplicaReport? Of(PartitionId partition)
    {
        // Sorted by partition, so one that lists all partitions has each at its own index.
        if ((uint)partition.Value < Replicas.Length && Replicas[partition.Value].Partition == partition)
            return Replicas[partition.Value];
        for (var (low, high) = (0, Replicas.Length - 1); low <= high; )
        {
            var middle = (low + high) / 2;
            var order = Replicas[middle].Partition.CompareTo(partition);
            if (order == 0)
                return Replicas[middle];
            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return null;
    }

    /// <summary>Whether it says anything else than <paramref name="told"/> did that matters at once. Positions always differ, and the version is repaired in passing.</summary>
    public bool DiffersFrom(NodeReport told)
    {
        if (
            (Incarnation, Formation, Monitoring, SupportedLevels, Signs, IsStopping)
                != (told.Incarnation, told.Formation, told.Monitoring, told.SupportedLevels, told.Signs, told.IsStopping)
            || Replicas.Length != told.Replicas.Length
        )
            return true;
        if (Replicas == told.Replicas)
            return false;
        for (var i = 0; i < Replicas.Length; i++)
        {
            if (!ReferenceEquals(Replicas[i], told.Replicas[i]) && Replicas[i].DiffersFrom(told.Replicas[i]))
                return true;
        }

        return false;
    }
}

/// <summary>A node's <c>failover.heartbeat</c> settings, as in <see cref="Detection.DetectionOptions"/>.</summary>
internal sealed record NodeTiming(TimeSpan Interval, int Misses, TimeSpan HungAfter);

/// <summary>Why a primary fails some or all requests.</summary>
internal enum UnavailabilityCause
{
    None,

    /// <summary>No majority of the voters grants its lease: reads and writes wait.</summary>
    NoLease,

    /// <summary>Fewer in-sync replicas respond than <c>min-in-sync</c> requires: writes are refused.</summary>
    TooFewInSync,

    /// <summary>Entries in its log do not commit: writes wait.</summary>
    Stalled,

    /// <summary>The store is full: writes that add data are refused.</summary>
    Full,

    /// <summary>It has stepped down, because only its own data links are broken. Since level 5.</summary>
    Isolated,
}

/// <summary>A node's counts since its start. People look at them, and no decision depends on them.</summary>
/// <param name="Writes">Writes that it has acknowledged as primary.</param>
/// <param name="WriteTime">How long they took, added up.</param>
/// <param name="Data">Bytes of memory that its data takes. Releases up to 0.3.0 report their fullest partition.</param>
/// <param name="MaxData">How many it may take; 0: the node holds no data.</param>
internal sealed record NodeCounters(long Writes, TimeSpan WriteTime, long Data, long MaxData)
{
    /// <summary>Its memory budget; null from a release that has none.</summary>
    internal IReadOnlyList<MemoryShare>? Memory { get; init; }
}

/// <param name="Epoch">The newest epoch the replica has heard of.</param>
/// <param name="Last">Its last entry, committed or not.</param>
/// <param name="Commit">Sequence up to which it knows entries to be committed.</param>
/// <param name="Released">It has given its lease back and serves no more in this epoch.</param>
/// <param name="Idle">For how long the replica's own work has stood still. Heartbeats carry zero until it counts as hung.</param>
/// <param name="Fault">Why it cannot take part; null when all is well.</param>
internal sealed record ReplicaReport(
    PartitionId Partition,
    ReplicaId Replica,
    ReplicaRole Role,
    Epoch Epoch,
    Position Last,
    long Commit,
    bool Released,
    TimeSpan Idle,
    string? Fault
)
{
    /// <inheritdoc cref="Replication.Replica.IsUnconfirmed"/>
    internal bool IsUnconfirmed { get; init; }

    internal UnavailabilityCause Unavailability { get; init; }

    /// <summary>The memory that its data takes, in bytes. Zero from a release that does not send it.</summary>
    internal long Size { get; init; }

    /// <summary>
    /// Whether the sender claims the primary's lease with this report. One that hangs does not: the heartbeat of its node
    /// goes on, and renewing its lease would keep every successor away for as long as it hangs.
    /// </summary>
    public bool Claims(TimeSpan hungAfter) =>
        !Released && Idle < hungAfter && Role is ReplicaRole.Promoting or ReplicaRole.Primary or ReplicaRole.Draining;

    /// <inheritdoc cref="NodeReport.DiffersFrom"/>
    public bool DiffersFrom(ReplicaReport told) =>
        (Replica, Role, Epoch, Released, Fault) != (told.Replica, told.Role, told.Epoch, told.Released, told.Fault)
        || (Partition, IsUnconfirmed) != (told.Partition, told.IsUnconfirmed);
}
