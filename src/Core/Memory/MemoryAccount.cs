namespace Failover.Core.Memory;

/// <summary>One replica's part of its node's memory. Only the replica's thread changes it.</summary>
internal sealed class MemoryAccount(NodeMemory node, Action closed) : IDisposable
{
    private readonly long[] _used = new long[Enum.GetValues<MemoryUse>().Length];

    public NodeMemory Node => node;

    /// <summary>Its part of <see cref="NodeMemory.Reserved"/>.</summary>
    public long Reserved
    {
        get;
        set
        {
            if (value != field)
                node.Reserve(value - field);
            field = value;
        }
    }

    public long UsedByOthers(MemoryUse use) => node.UsedBy(use) - _used[(int)use];

    public void Set(MemoryUse use, long bytes)
    {
        if (bytes == _used[(int)use])
            return;
        node.Add(use, bytes - _used[(int)use]);
        _used[(int)use] = bytes;
    }

    /// <summary>
    /// This replica's quota of a share: whatever the others leave, but at least an equal part. One busy partition can use the whole
    /// share, and its quota shrinks as the others need theirs.
    /// </summary>
    public long QuotaOf(MemoryUse use) =>
        Math.Max(node.Budget[use] - UsedByOthers(use), node.Budget[use] / node.Replicas);

    public void Dispose()
    {
        foreach (var use in Enum.GetValues<MemoryUse>())
            Set(use, 0);
        Reserved = 0;
        closed();
    }
}
