namespace Failover.Core.Store;

/// <summary>Which partition a key belongs to: Redis Cluster's 16,384 slots, by CRC16 (XMODEM) of the key or of its <c>{tag}</c>.</summary>
internal static class HashSlot
{
    public const int Count = SlotHash.Count;

    /// <summary>The key's slot. Keys that share a non-empty <c>{tag}</c> share a slot.</summary>
    public static int Of(Bytes key) => SlotHash.Of(key.Span);

    /// <summary>The partition that owns the key. Slots are divided into equal contiguous ranges.</summary>
    public static PartitionId PartitionOf(Bytes key, int partitions) =>
        new(partitions == 1 ? 0 : SlotHash.PartitionOf(Of(key), partitions));

    /// <summary>The partition whose primary holds the named lease. Unlike slots, this hash spreads names that differ in one digit.</summary>
    public static PartitionId OfLease(string name, int partitions) =>
        new((int)((ulong)(uint)new Bytes(name).GetHashCode() * (uint)partitions >> 32));
}
