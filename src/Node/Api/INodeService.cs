using Failover.Core.Store;
using Failover.Node.Feed;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>The node's API for its client-facing servers. Thread-safe.</summary>
internal interface INodeService
{
    NodeId Self { get; }

    /// <summary>This node's latest view of the formation. Immutable.</summary>
    NodeSnapshot Current { get; }

    /// <summary>The latest known log position of each partition, formatted for <c>Failover-Position</c>.</summary>
    string Reached { get; }

    /// <summary>The position of one partition, for clients that ask for it; null if <see cref="Reached"/> is short enough.</summary>
    string? ReachedIn(PartitionId partition) => null;

    /// <summary>Null until the node has joined. Cheap enough for every request.</summary>
    Topology? Topology { get; }

    /// <summary>Whether a majority of the voters was reachable a moment ago.</summary>
    bool HasMajority { get; }

    /// <summary>The node has lacked a majority for so long that clients should use another one. Cheap enough for every request.</summary>
    bool IsIsolated { get; }

    /// <summary>
    /// Executes a write on the primary, wherever it is. During a failover the request is held and retried in the same session until
    /// <paramref name="timeout"/> expires.
    /// </summary>
    /// <param name="command">The write to execute.</param>
    /// <param name="session">The client's session stamp; null uses the node's own session.</param>
    Task<ServiceResult<WriteDone>> Write(
        Command command,
        ClientStamp? session,
        TimeSpan timeout,
        CancellationToken cancellation
    );

    /// <summary>The formation's partition count. A node that has never joined waits until it learns it.</summary>
    Task<ServiceResult<int>> CountPartitions(TimeSpan timeout, CancellationToken cancellation);

    /// <summary>0 until the node has joined.</summary>
    int KnownPartitions { get; }

    /// <summary>Whether this process has learned the formation's state.</summary>
    bool HasJoined { get; }

    /// <summary>Completes when <see cref="HasJoined"/> becomes true.</summary>
    Task StateKnown { get; }

    /// <summary>On the event loop only. Null unless this node is the primary and can reply at once.</summary>
    Bytes? TryRead(PartitionId partition, Command.Execute read);

    /// <summary>Like <see cref="Write"/>, for a command with an encoded reply. The callback runs on the event loop.</summary>
    /// <param name="requester">Null if the request is to execute whether or not its client stays connected.</param>
    void Execute(
        PartitionId partition,
        Command command,
        TimeSpan timeout,
        Action<ServiceResult<Bytes>> done,
        Failover.Redis.Routing.Requester? requester = null
    );

    Task<ServiceResult<KeyPage>> ListKeys(PartitionId partition, Command.ListKeys request, TimeSpan timeout);

    /// <inheritdoc cref="Failover.Redis.Routing.IFormation.CountLocal"/>
    Task<(long Keys, long Expiring)[]> CountLocal(int[] partitions);

    /// <summary>Reads one key: at the primary, or with <paramref name="stale"/> from the nearest replica.</summary>
    Task<ServiceResult<StoredValue?>> Read(Bytes key, bool stale, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Like <see cref="Read"/>, but a large collection is not rendered: it is returned as a map with one key.</summary>
    Task<ServiceResult<(StoredValue? Value, StoredMap? Large)>> Find(
        Bytes key,
        bool stale,
        TimeSpan timeout,
        CancellationToken cancellation
    );

    /// <summary>The whole map as one replica holds it.</summary>
    /// <param name="replica"><c>primary</c>, <c>standby</c> or a node's name.</param>
    Task<ServiceResult<StoredMap>> ReadAll(string replica, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Like <see cref="ReadAll"/>, but unmerged, so that each map keeps its types and its clock.</summary>
    Task<ServiceResult<StoredMap[]>> ReadPartitions(string replica, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>
    /// Like <see cref="ReadPartitions"/>, but a partition from another node arrives on disk, and is loaded as several maps when they
    /// are needed.
    /// </summary>
    IAsyncEnumerable<ServiceResult<StoredMap>> ReadInPieces(
        string replica,
        PartitionId[] partitions,
        TimeSpan timeout,
        CancellationToken cancellation
    );

    /// <summary>The partitions, in groups that each fit into this node's memory for snapshots. Empty until it has joined.</summary>
    IReadOnlyList<SnapshotGroup> SnapshotGroups { get; }

    /// <summary>Prepares a watch.</summary>
    Task<ServiceResult<Watcher>> Watch(KeyFilter filter, TimeSpan timeout, CancellationToken cancellation);

    IAdminService Admin { get; }

    /// <summary>Null if there is no second site.</summary>
    Sites.SiteService? Sites => null;

    /// <summary>Publishes these counters to the other nodes with the next heartbeat.</summary>
    void PublishCounters(Core.Voting.NodeCounters counters);

    /// <summary>Calls <paramref name="observer"/> with every event from now on, until the result is disposed.</summary>
    IDisposable Observe(Action<NodeEvent> observer);
}
