using Failover.Core.Application;
using Failover.Core.Membership;
using Failover.Core.Memory;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>A node's report on itself in each heartbeat.</summary>
/// <param name="Formation">Null if it knows no formation yet.</param>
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
    public ProtocolLevelRange SupportedLevels { get; init; }

    /// <summary>It signs its messages.</summary>
    public bool Signs { get; init; }

    /// <summary>It is shutting down gracefully, which does not count as a failure.</summary>
    public bool IsStopping { get; init; }

    /// <summary>Its previous process shut down gracefully.</summary>
    public bool WasStopped { get; init; }

    /// <summary>Null until the counters are first collected.</summary>
    public NodeCounters? Counters { get; init; }

    /// <summary>The settings that its peers use to detect its failure.</summary>
    internal NodeTiming? Timing { get; init; }

    internal Consensus.NodeProfile? Profile { get; init; }

    /// <summary>It has joined an Akka.NET cluster, or is the first seed and about to start one. Its peers must not start another.</summary>
    internal bool HasCluster { get; init; }

    /// <summary>It cannot vote: it has not recovered its votes since it started with an empty data directory, or it cannot store them.</summary>
    internal bool HasNoVotes { get; init; }

    /// <summary>How long its disk takes to sync. Zero if it is fast or idle.</summary>
    internal TimeSpan SyncTime { get; init; }

    /// <summary>The soft limit of all its replicas together, in bytes.</summary>
    internal long DataLimit { get; init; }

    /// <summary>One of its primaries has lost all standbys, and every node is to check its data links.</summary>
    internal bool RequestsLinkCheck { get; init; }

    /// <summary>The peers that reply to it on their data connections. Empty unless a check is in progress.</summary>
    internal ImmutableArray<NodeId> WorkingLinks { get; init; } = [];

    /// <summary>The settings that operators compare between nodes, by name. No decision depends on them.</summary>
    internal ImmutableSortedDictionary<string, string> Settings { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The services and actors that the node has registered. Null from a node of release 0.4.0.</summary>
    internal IReadOnlyList<Registration>? Registrations { get; init; }

    /// <summary>Null unless it has a handler that reports.</summary>
    internal ApplicationReport? Application { get; init; }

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

    /// <summary>
    /// Whether a change since <paramref name="reported"/> must be reported at once. Ignores positions, which always differ, and the version,
    /// which catches up by itself.
    /// </summary>
    public bool DiffersFrom(NodeReport reported)
    {
        if (
            (Incarnation, Formation, Monitoring, SupportedLevels, Signs, IsStopping)
                != (
                    reported.Incarnation,
                    reported.Formation,
                    reported.Monitoring,
                    reported.SupportedLevels,
                    reported.Signs,
                    reported.IsStopping
                )
            || Application != reported.Application
            || Replicas.Length != reported.Replicas.Length
        )
            return true;
        if (Replicas == reported.Replicas)
            return false;
        for (var i = 0; i < Replicas.Length; i++)
        {
            if (!ReferenceEquals(Replicas[i], reported.Replicas[i]) && Replicas[i].DiffersFrom(reported.Replicas[i]))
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

/// <summary>A node's counters since its start. For monitoring only: no decision depends on them.</summary>
/// <param name="Writes">Writes that it has acknowledged as primary.</param>
/// <param name="WriteTime">Their total latency.</param>
/// <param name="Data">The memory that its data uses, in bytes.</param>
/// <param name="MaxData">The limit on that memory; 0 if the node holds no data.</param>
internal sealed record NodeCounters(long Writes, TimeSpan WriteTime, long Data, long MaxData)
{
    /// <summary>Its memory budget.</summary>
    internal IReadOnlyList<MemoryShare>? Memory { get; init; }
}

/// <param name="Epoch">The newest epoch that the replica knows.</param>
/// <param name="Last">Its last entry, committed or not. An isolated primary omits the entries that were never acknowledged.</param>
/// <param name="Commit">The highest sequence number that it knows to be committed.</param>
/// <param name="Released">It has released its lease and stopped serving in this epoch.</param>
/// <param name="Idle">How long the replica has been inactive. Heartbeats carry zero until it counts as hung.</param>
/// <param name="Fault">Why it is unhealthy; null if it is healthy.</param>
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

    /// <summary>The memory that its data uses, in bytes.</summary>
    internal long Size { get; init; }

    /// <summary>
    /// Whether this report claims the primary's lease. A hung replica does not: its node still sends heartbeats, and renewing the lease
    /// would block every successor.
    /// </summary>
    public bool Claims(TimeSpan hungAfter) =>
        !Released && Idle < hungAfter && Role is ReplicaRole.Promoting or ReplicaRole.Primary or ReplicaRole.Draining;

    /// <inheritdoc cref="NodeReport.DiffersFrom"/>
    public bool DiffersFrom(ReplicaReport reported) =>
        (Replica, Role, Epoch, Released, Fault)
            != (reported.Replica, reported.Role, reported.Epoch, reported.Released, reported.Fault)
        || (Partition, IsUnconfirmed) != (reported.Partition, reported.IsUnconfirmed);
}
