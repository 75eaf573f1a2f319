namespace Failover.Node.Replication;

/// <summary>How much of the node's memory one replica may use.</summary>
internal sealed record MemoryShare(long MapBytes, long LogBytes)
{
    public static MemoryShare Among(int partitions)
    {
        // A container's limit, DOTNET_GCHeapHardLimit, or what the machine has.
        var memory = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / partitions;
        // While a snapshot replaces a map there are both. The rest is for the log, requests and garbage.
        return new MemoryShare(memory / 3, Math.Min(64L << 20, memory / 32));
    }
}
