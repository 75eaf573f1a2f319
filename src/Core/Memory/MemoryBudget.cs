namespace Failover.Core.Memory;

/// <summary>The shares of a node's memory. A structure that grows must count toward one of them. Heartbeats rely on the order.</summary>
internal enum MemoryUse
{
    /// <summary>Keys, values, their indexes and loaded scripts, up to the soft limit.</summary>
    Data,

    /// <summary>Data between the soft and the hard limit, which only consumers may add.</summary>
    Reserve,

    /// <summary>Overwritten and deleted items that compaction has not freed yet.</summary>
    Garbage,

    /// <summary>The pages that only snapshots keep, and data that is being received or has not been committed yet.</summary>
    Snapshots,

    /// <summary>The newest log entries, also during the replay at start-up.</summary>
    Log,
    Sessions,

    /// <summary>The history from which watches resume.</summary>
    Watches,

    /// <summary>Values held by running scripts. Clients may use the unused part.</summary>
    Scripts,

    /// <summary>Buffered requests, replies and messages.</summary>
    Clients,

    /// <summary>The rest of the heap: actors, connections to peers, requests in flight, and objects that await collection.</summary>
    Runtime,
}

/// <summary>Divides a node's memory. The shares add up to the total, and none depends on the number of partitions.</summary>
internal sealed record MemoryBudget(long Total)
{
    private const int Parts = 192;

    /// <summary>A standby site loads a copy of a partition beside the data that it replaces, so both must fit.</summary>
    public bool HasTwoSites { get; init; }

    /// <summary>The limit of the managed heap: <c>DOTNET_GCHeapHardLimit</c>, 75% of a container's limit, or the machine's memory.</summary>
    public static MemoryBudget OfProcess => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    public long this[MemoryUse use] => Total * PartsOf(use) / Parts;

    /// <summary>The smallest total whose soft limit is above this much data.</summary>
    public long TotalFor(long dataBytes) => dataBytes * Parts / PartsOf(MemoryUse.Data);

    private int PartsOf(MemoryUse use) =>
        use switch
        {
            MemoryUse.Data => HasTwoSites ? 64 : 100,
            MemoryUse.Reserve => 3,
            MemoryUse.Garbage => 4,
            MemoryUse.Snapshots => HasTwoSites ? 67 : 31,
            MemoryUse.Log => 6,
            MemoryUse.Sessions => 4,
            MemoryUse.Watches => 6,
            MemoryUse.Scripts => 12,
            MemoryUse.Clients => 12,
            MemoryUse.Runtime => 14,
            _ => throw new ArgumentOutOfRangeException(nameof(use)),
        };
}

/// <summary>One row of a node's budget, in bytes.</summary>
internal readonly record struct MemoryShare(MemoryUse Use, long Used, long Limit)
{
    public string Name => Use.ToString().ToLowerInvariant();
}
