using System.Text.Json;

namespace Failover.Formation;

/// <summary>For formations with many partitions.</summary>
public static class EveryPartition
{
    /// <summary>Whether all partitions serve with this many replicas in sync.</summary>
    public static bool AllServe(this JsonElement cluster, int copies) =>
        cluster.GetProperty("partitions") is var partitions
        && partitions.GetArrayLength() > 0
        && partitions
            .EnumerateArray()
            .All(p => p.GetProperty("serving").GetBoolean() && p.GetProperty("inSync").GetArrayLength() == copies);
}
