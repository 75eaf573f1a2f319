namespace Failover.Core.Store;

/// <summary>The slot of a key. The client package compiles this file too, so it depends on nothing.</summary>
internal static class SlotHash
{
    public const int Count = 16_384;

    public static int Of(ReadOnlySpan<byte> key)
    {
        var open = key.IndexOf((byte)'{');
        if (open >= 0 && key[(open + 1)..].IndexOf((byte)'}') is > 0 and var length)
            key = key.Slice(open + 1, length);

        var crc = 0;
        foreach (var value in key)
        {
            // Eight steps of the division by x^16 + x^12 + x^5 + 1 at once.
            var high = (crc >> 8) ^ value;
            high ^= high >> 4;
            crc = ((crc << 8) ^ (high << 12) ^ (high << 5) ^ high) & 0xFFFF;
        }

        return crc % Count;
    }

    public static int PartitionOf(int slot, int partitions) => slot * partitions / Count;
}
