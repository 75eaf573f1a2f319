namespace Failover.Core.Memory;

/// <summary>Decides whether a write fits in the memory of a partition's in-sync nodes.</summary>
/// <param name="Used">The size of all partitions' data on the fullest in-sync node.</param>
/// <param name="Limit">The soft limit.</param>
/// <param name="Reserve">The distance from the soft limit to the hard one.</param>
/// <param name="Peer">The fullest node, unless that is the primary's own.</param>
internal readonly record struct Capacity(long Used, long Limit, long Reserve, NodeId? Peer = null)
{
    public static readonly Capacity Unlimited = new(0, long.MaxValue, 0);

    public bool IsFull => Used >= Limit;

    public string Reason =>
        Peer is { } peer
            ? $"{peer} has {Math.Max(0, Limit - Used) >> 20} MiB of memory left for data"
            : $"the data uses {Used >> 20} MiB of memory; the limit is {Limit >> 20} MiB";

    /// <summary>Whether a quarter of the limit would still be free.</summary>
    public bool IsAmpleAfter(long growth) => Limit - Used - growth > Limit / 4;

    public Capacity After(long growth) => this with { Used = Used + growth };

    /// <summary>
    /// A producer's last write may cross the soft limit, so that the store shows as full, but it leaves half of the reserve
    /// to consumers.
    /// </summary>
    public bool Admits(MemoryDelta growth) =>
        growth.Total <= 0
        || (
            growth.ByProducers > 0
                ? !IsFull && growth.Total - (Limit - Used) <= Reserve / 2
                : growth.Total - (Limit - Used) <= Reserve
        );
}

/// <summary>By how many bytes a write enlarges the data. Negative if it frees memory.</summary>
/// <param name="ByProducers">The growth without the changes that may use the reserve.</param>
internal readonly record struct MemoryDelta(long Total, long ByProducers)
{
    public static MemoryDelta operator +(MemoryDelta left, MemoryDelta right) =>
        new(left.Total + right.Total, left.ByProducers + right.ByProducers);
}
