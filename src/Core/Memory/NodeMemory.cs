using Failover.Core.Store.Pages;

namespace Failover.Core.Memory;

/// <summary>How much of each share of its budget a node uses. Thread-safe.</summary>
internal sealed class NodeMemory(MemoryBudget budget, SlabPool? pages = null)
{
    private readonly long[] _used = new long[Enum.GetValues<MemoryUse>().Length];
    private volatile ImmutableDictionary<NodeId, long> _peerLimits = ImmutableDictionary<NodeId, long>.Empty;
    private int _replicas;
    private long _forwarded;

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

    /// <summary><see cref="MemoryUse.Data"/> includes the reserve. Of <see cref="MemoryUse.Runtime"/>, only snapshot parts count.</summary>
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
    /// Whether another snapshot fits beside those that are held. Each counts in full, because writes may replace all of its items.
    /// Snapshots may also use the memory that the data does not need yet, and the first always fits.
    /// </summary>
    public bool HasCapacityForSnapshot(long bytes, long held) =>
        held == 0
        || held + bytes <= budget[MemoryUse.Snapshots] + Math.Max(0, budget[MemoryUse.Data] - UsedBy(MemoryUse.Data));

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
        used[(int)MemoryUse.Runtime] = Math.Max(
            0,
            heapBytes - (pages?.FreeBytes ?? 0) - (used.Sum() - used[(int)MemoryUse.Runtime])
        );
        return [.. Enum.GetValues<MemoryUse>().Select(use => new MemoryShare(use, used[(int)use], budget[use]))];
    }
}
