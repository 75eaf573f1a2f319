using Failover.Core.Memory;
using Failover.Core.Store.Pages;

namespace Failover.Core.Replication;

internal sealed record ReplicaOptions
{
    public required ReplicaId Self { get; init; }

    public required PartitionId Partition { get; init; }

    /// <summary>This process's incarnation. Entries that an earlier one acknowledged may be missing from the disk.</summary>
    internal Incarnation Run { get; init; }

    /// <summary>Whether an entry counts as stored only once it is on disk (<c>durability = disk</c>).</summary>
    public bool Durable { get; init; } = true;

    /// <summary>How long the primary waits for an in-sync replica before evicting it (<c>failover.replication.replica-timeout</c>).</summary>
    /// <value>Default 500 ms. A shorter one evicts standbys during pauses; a longer one stalls writes when a standby fails silently.</value>
    public TimeSpan ReplicaTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long the primary waits for a reply before it probes the replica.</summary>
    /// <value>Default 100 ms.</value>
    public TimeSpan AskAfter { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The assumed bandwidth between replicas, until a lower one is measured. It extends the timeout while entries may still be in
    /// flight.
    /// </summary>
    /// <value>Default 4 MiB.</value>
    public long LinkBytesPerSecond { get; init; } = 4L << 20;

    /// <summary>How many replicas must store an entry, including the primary (<c>failover.replication.min-in-sync</c>).</summary>
    /// <value>Default 1, or <see cref="Consensus.InSyncMinimum.Auto"/>. While fewer respond, new writes are refused and admitted ones wait.</value>
    public int MinInSync { get; init; } = 1;

    /// <summary>How long a switchover may take before it is cancelled.</summary>
    /// <value>Default 5 s.</value>
    public TimeSpan SwitchoverTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of entries per batch.</summary>
    public int BatchEntries { get; init; } = 4_096;

    /// <summary>The approximate maximum size of a batch. A single entry may exceed it.</summary>
    public int BatchBytes { get; init; } = 1 << 20;

    /// <summary>The chunk size. A command over twice this size is sent before it is logged, unless the links are fast.</summary>
    /// <value>Default 128 KiB: 10 ms at 100 Mbit/s.</value>
    public int PartBytes { get; init; } = 128 * 1024;

    /// <summary>The maximum number of committed entries applied in one step.</summary>
    /// <value>Default 10,000, which takes on the order of 10 ms.</value>
    public int ApplyAtOnce { get; init; } = 10_000;

    /// <summary>
    /// With this many writes in flight or queued, a batch is answered before it is applied. With fewer, standbys and watchers learn
    /// of the commit first.
    /// </summary>
    internal int EarlyReplyWrites { get; init; } = 8;

    /// <summary>The maximum number of requests queued at the primary. Further ones are refused.</summary>
    public int MaxWaiting { get; init; } = 100_000;

    /// <summary>The map's approximate memory limit. Above it, the primary refuses writes that add data.</summary>
    public long MaxMapBytes { get; init; } = long.MaxValue;

    /// <summary>Its part of the node's memory, which replaces <see cref="MaxMapBytes"/> and lowers <see cref="RetainedBytes"/>.</summary>
    internal MemoryAccount? Memory { get; init; }

    /// <summary>Where its data lives. Null allocates ordinary arrays.</summary>
    internal PagePool? Pages { get; init; }

    /// <summary>Committed entries kept in memory for lagging replicas. A replica that needs older ones gets a snapshot.</summary>
    public int RetainedEntries { get; init; } = 50_000;

    /// <summary>The same limit in bytes. A small part of it applies while all copies are in sync.</summary>
    public long RetainedBytes { get; init; } = 64L << 20;

    /// <summary>The maximum number of client sessions. The least recently used one is evicted, and its retries are refused.</summary>
    /// <remarks>
    /// Not configurable, because it affects how the log is applied: replicas that evict different sessions would handle the same retry
    /// differently, and their maps would diverge.
    /// </remarks>
    public int SessionCapacity { get; init; } = DefaultSessionCapacity;

    public const int DefaultSessionCapacity = 10_000;
}
