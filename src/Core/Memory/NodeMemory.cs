using Failover.Core.Store.Pages;

namespace Failover.Core.Memory;

/// <summary>How much of each share of its budget a node uses. Thread-safe.</summary>
internal sealed class NodeMemory(MemoryBudget budget, SlabPool? pages = null)
{
    private readonly long[] _used = new long[Enum.GetValues<MemoryUse>().Length];
    private volatile ImmutableDictionary<NodeId, long> _peerLimits = ImmutableDictionary<NodeId, long>.Empty;
    private int _replicas;
    private long _forwarded;
    private long _reserved;

    public MemoryBudget Budget => budget;

    /// <summary>The pages of all replicas. Null allocates ordinary arrays.</summary>
    public SlabPool? Pages => pages;

    /// <summary>The number of open accounts, and at least 1.</summary>
    public int Replicas => Math.Max(1, Volatile.Read(ref _replicas));

    /// <summary>
    /// The peers that would fill up before this node, each with the local data size at which that happens. They have less memory, or host
    /// larger partitions that this node does not.
    /// </summary>
    public ImmutableDictionary<NodeId, long> PeerLimits
    {
        get => _peerLimits;
        set => _peerLimits = value;
    }

    /// <summary>The full size of the checkpoints, transfers and exports that are under way.</summary>
    public long Reserved => Volatile.Read(ref _reserved);

    /// <summary>The size of the pages that only snapshots keep.</summary>
    public long KeptBytes => pages?.Pins.KeptBytes ?? 0;

    /// <summary>The memory for a second version of data: the share of snapshots, and what the data does not need yet.</summary>
    /// <remarks>A node with more data than its limit keeps the whole share, because it must still write checkpoints.</remarks>
    public long SnapshotCapacity =>
        budget[MemoryUse.Snapshots] + Math.Max(0, budget[MemoryUse.Data] - UsedBy(MemoryUse.Data));

    /// <summary>How much data from other nodes is held at once, unless a single value is larger.</summary>
    public long PieceBytes => budget[MemoryUse.Snapshots] / 4;

    /// <summary>By how much the memory that snapshots keep alive may still grow. Negative if it is overdrawn.</summary>
    public long Headroom =>
        SnapshotCapacity
        - UsedBy(MemoryUse.Snapshots)
        + (budget[MemoryUse.Garbage] - UsedBy(MemoryUse.Garbage))
        - Math.Max(0, UsedBy(MemoryUse.Log) - budget[MemoryUse.Log])
        - KeptBytes;

    /// <summary>
    /// <see cref="MemoryUse.Data"/> includes the reserve, and <see cref="MemoryUse.Snapshots"/> excludes <see cref="KeptBytes"/>. Of
    /// <see cref="MemoryUse.Runtime"/>, only snapshot parts count.
    /// </summary>
    public long UsedBy(MemoryUse use) => Volatile.Read(ref _used[(int)use]);

    public void Add(MemoryUse use, long bytes) => Interlocked.Add(ref _used[(int)use], bytes);

    /// <summary>For a share that has a single owner.</summary>
    public void Set(MemoryUse use, long bytes) => Volatile.Write(ref _used[(int)use], bytes);

    /// <returns>False, and nothing is added, if the share would be exceeded.</returns>
    public bool TryAdd(MemoryUse use, long bytes)
    {
        if (Interlocked.Add(ref _used[(int)use], bytes) <= budget[use])
            return true;
        Add(use, -bytes);
        return false;
    }

    /// <summary>
    /// Each node limits its own clients' requests, but the primary receives those of all nodes. Forwarded requests may fill
    /// <see cref="MemoryUse.Clients"/>, whose last eighth is reserved for small ones. The first request always fits.
    /// </summary>
    public bool HasCapacityForForwarded(long bytes) =>
        Volatile.Read(ref _forwarded) is var held
        && (held == 0 || held + bytes <= budget[MemoryUse.Clients] / 8 * (bytes < 4096 ? 8 : 7));

    /// <param name="bytes">Negative when the request has been answered.</param>
    public void AddForwarded(long bytes)
    {
        Interlocked.Add(ref _forwarded, bytes);
        Add(MemoryUse.Clients, bytes);
    }

    /// <summary>
    /// Whether another snapshot may start beside those that are under way. Each counts in full, because writes may replace all of its
    /// items. The first always may: <see cref="WritePacer"/> keeps it within the budget.
    /// </summary>
    public bool HasCapacityForSnapshot(long bytes, long held) => held == 0 || held + bytes <= SnapshotCapacity;

    /// <param name="bytes">Negative when the snapshot has ended.</param>
    public void Reserve(long bytes) => Interlocked.Add(ref _reserved, bytes);

    public MemoryAccount OpenAccount()
    {
        Interlocked.Increment(ref _replicas);
        return new MemoryAccount(this, closed: () => Interlocked.Decrement(ref _replicas));
    }

    /// <param name="heapBytes">The part of the heap that no other share counts is attributed to <see cref="MemoryUse.Runtime"/>.</param>
    public ImmutableArray<MemoryShare> Shares(long heapBytes)
    {
        var used = Array.ConvertAll(Enum.GetValues<MemoryUse>(), UsedBy);
        var reserve = Math.Max(0, used[(int)MemoryUse.Data] - budget[MemoryUse.Data]);
        used[(int)MemoryUse.Data] -= reserve;
        used[(int)MemoryUse.Reserve] = reserve;
        used[(int)MemoryUse.Snapshots] += KeptBytes;
        used[(int)MemoryUse.Runtime] = Math.Max(
            0,
            heapBytes - (pages?.FreeBytes ?? 0) - (used.Sum() - used[(int)MemoryUse.Runtime])
        );
        return [.. Enum.GetValues<MemoryUse>().Select(use => new MemoryShare(use, used[(int)use], budget[use]))];
    }
}
