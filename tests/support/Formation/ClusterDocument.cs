using System.Text.Json;

namespace Failover.Formation;

/// <summary>Short names for what tests look for in a <c>/cluster</c> document.</summary>
public static class ClusterDocument
{
    public static string? Primary(this JsonElement cluster, int partition = 0) =>
        Partition(cluster, partition)?.GetProperty("primary").GetString();

    public static long Epoch(this JsonElement cluster, int partition = 0) =>
        Partition(cluster, partition)?.GetProperty("epoch").GetInt64() ?? 0;

    public static string[] InSync(this JsonElement cluster, int partition = 0) =>
        Partition(cluster, partition) is { } p ? Strings(p.GetProperty("inSync")) : [];

    public static bool NamesAsSlow(this JsonElement cluster, string node) =>
        Strings(cluster.GetProperty("alarms")).Any(a => a.StartsWith($"{node} is slow: ", StringComparison.Ordinal));

    /// <summary>Whether the primary serves, as far as the node that was asked knows.</summary>
    public static bool Serves(this JsonElement cluster, int partition = 0) =>
        Partition(cluster, partition)?.GetProperty("serving").GetBoolean() ?? false;

    /// <summary>The protocol level that all members share; null if the release has none.</summary>
    public static int? Level(this JsonElement cluster) =>
        cluster.TryGetProperty("level", out var level) ? level.GetInt32() : null;

    /// <summary>Whether every node that is known has joined the cluster.</summary>
    public static bool AllAreMembers(this JsonElement cluster) =>
        cluster.GetProperty("nodes").EnumerateArray().All(n => n.GetProperty("status").GetString() == "up");

    /// <summary>The problems, as the node that was asked sees them.</summary>
    public static string[] Problems(this JsonElement cluster) => Strings(cluster.GetProperty("problems"));

    public static string? Reported(this JsonElement cluster, string node, int partition = 0) =>
        ReplicasOf(cluster, node)
            .Where(replica => replica.GetProperty("partition").GetInt32() == partition)
            .Select(replica => replica.GetProperty("reported").GetString())
            .FirstOrDefault();

    /// <summary>Whether all that is in the node's logs is known to be committed.</summary>
    public static bool HasApplied(this JsonElement cluster, string node) =>
        ReplicasOf(cluster, node)
            .All(replica =>
                replica.GetProperty("commit").GetInt64()
                == replica.GetProperty("position").GetProperty("sequence").GetInt64()
            );

    private static IEnumerable<JsonElement> ReplicasOf(JsonElement cluster, string node) =>
        cluster
            .GetProperty("nodes")
            .EnumerateArray()
            .Where(each => each.GetProperty("node").GetString() == node)
            .SelectMany(each => each.GetProperty("replicas").EnumerateArray());

    private static JsonElement? Partition(JsonElement cluster, int partition) =>
        cluster
            .GetProperty("partitions")
            .EnumerateArray()
            .Where(each => each.GetProperty("partition").GetInt32() == partition)
            .Select(each => (JsonElement?)each)
            .FirstOrDefault();

    private static string[] Strings(JsonElement array) => [.. array.EnumerateArray().Select(each => each.GetString()!)];
}
