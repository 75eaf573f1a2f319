using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Failover.Bench.SideBySide.Contestants;
using Failover.Formation;

namespace Failover.Bench.SideBySide.Workloads;

/// <summary>Compares the first seconds of a new formation with a warm one, which is measured directly afterwards. Needs wrk.</summary>
internal static class StartTable
{
    private const int FirstSeconds = 5;
    private const string Puts = """
        local body = '{"value":"' .. string.rep("v", 100) .. '"}'
        function request()
          return wrk.format("PUT", "/kv-store/v1/kv/k" .. math.random(10000), {["Content-Type"] = "application/json"}, body)
        end
        """;

    public static async Task Print(int rounds, string only, CancellationToken stop)
    {
        Console.WriteLine($"\nStart, {rounds} rounds\n");
        Console.WriteLine(
            $"| writes | first {FirstSeconds} s, ops/s | warm, ops/s | ratio | start |\n| :--- | ---: | ---: | ---: | ---: |"
        );
        await using var warm = new Ours(speaksRedis: true);
        var primary = await warm.Start(stop);
        (string, Func<Ours, int, int, Task<double>>)[] protocols = [("Redis protocol", SetRate), ("HTTP", PutRate)];
        foreach (var (protocol, rate) in protocols)
        {
            if (!protocol.Contains(only, StringComparison.OrdinalIgnoreCase))
                continue;
            await JitWarmUp.Run(warm.Processes, () => Task.Run(() => rate(warm, primary, 1), stop));
            var (first, later, start) = (new double[rounds], new double[rounds], new double[rounds]);
            for (var round = 0; round < rounds; round++)
            {
                await using (var cold = new Ours(speaksRedis: true))
                {
                    var starting = Stopwatch.StartNew();
                    var server = await cold.Start(stop);
                    start[round] = starting.Elapsed.TotalSeconds;
                    first[round] = await rate(cold, server, FirstSeconds);
                }

                later[round] = await rate(warm, primary, 1);
            }

            var (a, b) = (Quantile.Of(first, 0.5), Quantile.Of(later, 0.5));
            Console.WriteLine($"| {protocol} | {a:N0} | {b:N0} | {a / b:0.00} | {Quantile.Of(start, 0.5):0.0} s |");
        }
    }

    private static Task<double> SetRate(Ours ours, int server, int seconds) =>
        Task.FromResult(
            new LoadGenerator(Workload.All[0], ours.Port(server)).Run(TimeSpan.FromSeconds(seconds)).PerSecond
        );

    private static async Task<double> PutRate(Ours ours, int server, int seconds)
    {
        using var files = new TemporaryDirectory();
        await File.WriteAllTextAsync(files["put.lua"], Puts);
        string[] arguments = ["-t1", "-c16", $"-d{seconds}s", "-s", files["put.lua"], ours.Http(server)];
        var report = (await CommandLine.Run("wrk", arguments, TimeSpan.FromMinutes(1))).Succeeded().Output;
        return report.Contains("Non-2xx", StringComparison.Ordinal)
            ? throw new InvalidOperationException($"requests failed: {report}")
            : double.Parse(Regex.Match(report, @"Requests/sec:\s*(\S+)").Groups[1].Value, CultureInfo.InvariantCulture);
    }
}
