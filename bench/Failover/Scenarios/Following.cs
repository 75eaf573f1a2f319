using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>What it costs the active site that another one follows it, and whether that one keeps up.</summary>
/// <remarks>By turns the other site is frozen and awake. It has a processor of its own: the active site and the writers share another one.</remarks>
internal static class Following
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);

    public static Task<Row> Run(Order order) =>
        Stage.On(["--sites", "2", .. order.Options], formation => Run(order, formation));

    private static async Task<Row> Run(Order order, LocalFormation formation)
    {
        var sites = formation.Nodes.ToLookup(n => n.Name[0]);
        var settled = await formation.Until("a-app1", c => c.InSync().Length == 2, "all in sync", Stage.Timeout);
        var primary = formation.Node(settled.Primary()!);
        Pin(0, [Environment.ProcessId, .. sites['a'].Select(n => n.Pid!.Value)]);
        Pin(1, [.. sites['b'].Select(n => n.Pid!.Value)]);
        await Level();
        // Until then the compiler is at work.
        await Write(primary, order.Writers, Duration * 5);
        var (alone, followed) = (new List<(long Writes, long Cpu)>(), new List<(long Writes, long Cpu)>());
        var (copied, late) = (new List<long>(), new List<TimeSpan>());
        for (var round = 0; round < order.Rounds; round++)
        {
            await Level();
            foreach (var node in sites['b'])
                formation.Freeze(node.Name);
            alone.Add(await Measure());
            foreach (var node in sites['b'])
                formation.Thaw(node.Name);
            copied.Add((long)(alone[^1].Writes / (await Level()).TotalSeconds));
            followed.Add(await Measure());
            late.Add(await Level());
        }

        return new Row(
            "following",
            [
                .. Columns("alone", alone),
                .. Columns("followed", followed),
                ("level after", Row.Ms(late, 1)),
                ("catches up by writes/s", Row.Number(copied.Min())),
            ],
            []
        );

        async Task<(long, long)> Measure()
        {
            var before = Cpu();
            var writes = await Write(primary, order.Writers, Duration);
            return (writes, (long)(Cpu() - before).TotalMicroseconds / writes);
        }

        TimeSpan Cpu() =>
            TimeSpan.FromTicks(sites['a'].Sum(n => Process.GetProcessById(n.Pid!.Value).TotalProcessorTime.Ticks));

        async Task<TimeSpan> Level()
        {
            var since = Stopwatch.GetTimestamp();
            var written = Last((await formation.ClusterFrom(primary.Name))!.Value);
            await formation.Until("b-app1", c => Last(c) >= written, "site b has everything", Stage.Timeout);
            return Stopwatch.GetElapsedTime(since);
        }
    }

    /// <summary>By the Redis protocol: the writers use the active site's processor, so they should need little of it.</summary>
    /// <returns>How many were acknowledged.</returns>
    private static async Task<long> Write(RunningNode node, int writers, TimeSpan duration)
    {
        var counts = await Task.WhenAll(Enumerable.Range(0, writers).Select(i => Task.Run(() => Write(i))));
        return counts.Sum();

        async Task<long> Write(int writer)
        {
            using var client = new TcpClient { NoDelay = true };
            await client.ConnectAsync(IPEndPoint.Parse(node.Redis));
            var set = Encoding.ASCII.GetBytes($"*3\r\n$3\r\nSET\r\n$6\r\nkey-{writer:00}\r\n$5\r\nvalue\r\n");
            var answer = new byte["+OK\r\n".Length];
            var start = Stopwatch.GetTimestamp();
            var count = 0L;
            for (; Stopwatch.GetElapsedTime(start) < duration; count++)
            {
                await client.GetStream().WriteAsync(set);
                await client.GetStream().ReadExactlyAsync(answer);
                if (answer[0] != '+')
                    throw new InvalidOperationException($"a write was refused: {Encoding.ASCII.GetString(answer)}");
            }

            return count;
        }
    }

    private static void Pin(int processor, int[] processes)
    {
        foreach (var process in processes)
        {
            using var taskset = Process.Start(
                new ProcessStartInfo("taskset", $"-a -p -c {processor} {process}") { RedirectStandardOutput = true }
            )!;
            taskset.WaitForExit();
            if (taskset.ExitCode != 0)
                throw new InvalidOperationException($"there is no processor {processor}");
        }
    }

    private static long? Last(System.Text.Json.JsonElement cluster) =>
        cluster.GetProperty("site").GetProperty("partitions").EnumerateArray().FirstOrDefault()
            is { ValueKind: System.Text.Json.JsonValueKind.Object } first
        && first.GetProperty("sequence") is { ValueKind: System.Text.Json.JsonValueKind.Number } sequence
            ? sequence.GetInt64()
            : null;

    private static IEnumerable<(string, string)> Columns(string what, List<(long Writes, long Cpu)> rounds)
    {
        var (writes, cpu) = rounds.Order().ElementAt(rounds.Count / 2);
        return
        [
            ($"{what}: writes/s", Row.Number(writes / (long)Duration.TotalSeconds)),
            ("CPU µs each", Row.Number(cpu)),
        ];
    }
}
