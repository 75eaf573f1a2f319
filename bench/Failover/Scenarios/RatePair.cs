using System.Diagnostics;
using System.Globalization;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>The median rates of two nodes that take turns under redis-benchmark.</summary>
internal sealed record RatePair(string First, string Second, string Ratio)
{
    private const int WarmUpRounds = 8;

    /// <param name="requests">Per round.</param>
    public static async Task<RatePair> Measure(
        RunningNode first,
        RunningNode second,
        string command,
        int requests,
        Order order
    )
    {
        var rounds = new List<(double First, double Second)>();
        for (var round = 0; round < WarmUpRounds + order.Rounds; round++)
            rounds.Add((await Rate(first), await Rate(second)));
        rounds.RemoveRange(0, WarmUpRounds);
        return new(Median(r => r.First, "0"), Median(r => r.Second, "0"), Median(r => r.Second / r.First, "0.00"));

        string Median(Func<(double First, double Second), double> of, string format) =>
            Quantile.Of(rounds.Select(of), 0.5).ToString(format, CultureInfo.InvariantCulture);

        async Task<double> Rate(RunningNode node)
        {
            var started = Stopwatch.GetTimestamp();
            var arguments =
                $"-p {node.Redis.Split(':')[^1]} -c {order.Writers} -n {requests} -r 10000 -d 100 -t {command} -q";
            (await CommandLine.Run("redis-benchmark", arguments.Split(' '), Stage.Patience)).Succeeded();
            return requests / Stopwatch.GetElapsedTime(started).TotalSeconds;
        }
    }
}
