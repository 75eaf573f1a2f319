using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>
/// Measures <c>SET</c>s per second and disk use with 1 partition and with 16. Both formations run at once and
/// take turns, so they meet the same machine. All clients connect to the primary of partition 0. Needs redis-benchmark.
/// </summary>
internal static class PartitionCost
{
    private const int Partitions = 16;
    private const int Writes = 20_000;

    public static Task<Row> Run(Order order) =>
        Stage.On(order.Options, one =>
            Stage.On([.. order.Options, "--partitions", $"{Partitions}"], many => Run(order, one, many))
        );

    private static async Task<Row> Run(Order order, LocalFormation one, LocalFormation many)
    {
        await Task.WhenAll(InSync(one), InSync(many));
        var (emptyOne, emptyMany) = (Disk(one), Disk(many));
        var rates = await RatePair.Measure(one, many, "set", Writes, order);
        return new Row(
            "partition-cost",
            [
                ("clients", Row.Number(order.Writers)),
                ("SET/s, 1", rates.First),
                ($"SET/s, {Partitions}", rates.Second),
                ("ratio", rates.Ratio),
                ("disk before and after, 1", $"{emptyOne} / {Disk(one)}"),
                ($"disk before and after, {Partitions}", $"{emptyMany} / {Disk(many)}"),
            ],
            []
        );
    }

    private static async Task InSync(LocalFormation formation) =>
        await formation.Until(
            Stage.Entry(formation),
            cluster => cluster.AllServe(Stage.DataNodes(formation).Length),
            "all partitions in sync",
            Stage.Timeout
        );

    /// <summary>All nodes together, preallocated space included.</summary>
    private static string Disk(LocalFormation formation)
    {
        var files = new DirectoryInfo(formation.Directory).EnumerateFiles("*", SearchOption.AllDirectories);
        return $"{Row.Number(files.Sum(file => file.Exists ? file.Length : 0) >> 20)} MB";
    }
}
