using System.Diagnostics;
using System.Globalization;
using Failover.Bench.SideBySide;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>The median rates of two formations that take turns under redis-benchmark, at the primary of partition 0.</summary>
internal sealed record RatePair(string First, string Second, string Ratio)
{
    /// <param name="requests">Per round.</param>
    public static async Task<RatePair> Measure(
        LocalFormation first,
        LocalFormation second,
        string command,
        int requests,
        Order order
    )
    {
        var (firstPrimary, secondPrimary) = (await WarmPrimary(first), await WarmPrimary(second));
        var rounds = new List<(double First, double Second)>();
        for (var round = 0; round < order.Rounds; round++)
            rounds.Add((await Rate(firstPrimary), await Rate(secondPrimary)));
        return new(Median(r => r.First, "0"), Median(r => r.Second, "0"), Median(r => r.Second / r.First, "0.00"));

        string Median(Func<(double First, double Second), double> of, string format) =>
            Quantile.Of(rounds.Select(of), 0.5).ToString(format, CultureInfo.InvariantCulture);

        async Task<RunningNode> WarmPrimary(LocalFormation formation)
        {
            var primary = await BulkData.Primary(formation);
            await JitWarmUp.Run([.. formation.Nodes.Select(node => node.Pid!.Value)], () => Rate(primary));
            return primary;
        }

        async Task<double> Rate(RunningNode node)
        {
            var started = Stopwatch.GetTimestamp();
            var arguments =
                $"-p {node.Redis.Split(':')[^1]} -c {order.Writers} -n {requests} -r 10000 -d 100 -t {command} -q";
            (await CommandLine.Run("redis-benchmark", arguments.Split(' '), Stage.Timeout)).Succeeded();
            return requests / Stopwatch.GetElapsedTime(started).TotalSeconds;
        }
    }
}
