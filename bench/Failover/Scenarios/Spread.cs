using System.Diagnostics;
using System.Globalization;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>
/// Compares six data nodes with two copies of 16 partitions to two that hold everything. Each gets the same
/// writes, and the row shows the busiest of the six as a share of one of the two. Needs redis-benchmark.
/// </summary>
internal static class Spread
{
    private const int Writes = 100_000;

    public static async Task<Row> Run(Order order)
    {
        var (two, six) = (await Measure(order, nodes: 2), await Measure(order, nodes: 6));
        return new Row(
            "spread",
            [
                ("SET/s, 2 nodes", Row.Number((long)two.Rate)),
                ("SET/s, 6 nodes", Row.Number((long)six.Rate)),
                ("data", Percent(six.Bytes / two.Bytes)),
                ("log entries", Percent(six.Entries / two.Entries)),
            ],
            []
        );
    }

    private static string Percent(double share) => (share * 100).ToString("0.0", CultureInfo.InvariantCulture) + "%";

    private static async Task<(double Rate, double Bytes, double Entries)> Measure(Order order, int nodes)
    {
        await using var formation = await LocalFormation.Start([
            .. order.Options,
            "--nodes",
            $"{nodes}",
            "--partitions",
            "16",
            "--set",
            "failover.replication.copies=2",
        ]);
        var port = formation.Node("app1").Redis.Split(':')[^1];
        var arguments = $"-p {port} -c {order.Writers} -n {Writes} -r 1000000 -d 100 -t set -q".Split(' ');
        var rate = 0.0;
        for (var round = 0; round < order.Rounds; round++)
        {
            var started = Stopwatch.GetTimestamp();
            (await CommandLine.Run("redis-benchmark", arguments, Stage.Timeout * 3)).Succeeded();
            rate = Writes / Stopwatch.GetElapsedTime(started).TotalSeconds;
        }

        var (bytes, entries) = (0.0, 0.0);
        foreach (var name in Stage.DataNodes(formation))
        {
            var metrics = await formation.Http.GetStringAsync($"{formation.Node(name).Http}/metrics");
            var stored = metrics
                .Split('\n')
                .Where(line => line.StartsWith("failover_store_bytes{", StringComparison.Ordinal));
            bytes = Math.Max(bytes, stored.Sum(line => double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture)));
            var self = (await formation.ClusterFrom(name))!
                .Value.GetProperty("nodes")
                .EnumerateArray()
                .Single(n => n.GetProperty("node").GetString() == name);
            entries = Math.Max(
                entries,
                self.GetProperty("replicas").EnumerateArray().Sum(r => r.GetProperty("commit").GetInt64())
            );
        }

        return (rate, bytes, entries);
    }
}
