using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Failover.Core.Store;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Measures the cost of the largest number of partitions: at start-up, when idle, and when a node fails and returns.</summary>
internal static class ManyPartitions
{
    private const int Count = 1024;
    private const int Starts = 5;

    /// <summary>The runtime compiles hot code during the first half minute.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(35);
    private static readonly TimeSpan IdleFor = TimeSpan.FromSeconds(5);

    /// <summary>A picture of all partitions is expensive, and would slow down what is measured.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static async Task<Row> Run(Order order)
    {
        string[] options = ["--partitions", $"{Count}", .. order.Options];
        List<TimeSpan> ready = [];
        for (var start = 0; start < Starts; start++)
        {
            var started = Stopwatch.StartNew();
            await using var formation = await LocalFormation.Start(options);
            ready.Add(started.Elapsed);
        }

        return await Stage.On(options, formation => Run(order, formation, ready));
    }

    private static async Task<Row> Run(Order order, LocalFormation formation, List<TimeSpan> ready)
    {
        var (entry, nodes) = (formation.Node(Stage.Entry(formation)), Stage.DataNodes(formation));
        var keys = Enumerable
            .Range(0, Count * 20)
            .Select(i => $"key-{i}")
            .DistinctBy(key => HashSlot.PartitionOf(key, Count))
            .ToArray();
        List<string> broken = keys.Length == Count ? [] : [$"the keys cover only {keys.Length} partitions"];
        await WriteAll(entry, keys, broken);
        await Task.Delay(WarmUp);
        var cpu = await IdleCpu(formation);
        var threads = formation.Nodes.Max(node => Directory.GetDirectories($"/proc/{node.Pid}/task").Length);
        var disk = nodes.Max(node => SizeOf(Path.Combine(formation.Directory, node)));

        List<TimeSpan> served = [],
            synced = [],
            rebalanced = [];
        for (var round = 0; round < order.Rounds; round++)
        {
            var victim = nodes[round % nodes.Length];
            served.Add(
                await Time(() =>
                {
                    formation.Kill(victim);
                    return WriteAll(entry, keys, broken);
                })
            );
            synced.Add(
                await Time(async () =>
                {
                    await formation.StartNode(victim);
                    await InSync(formation, nodes.Length);
                })
            );
            rebalanced.Add(await Time(async () => (await formation.Run("rebalance")).Succeeded()));
            Console.Error.WriteLine(
                $"{victim}: served {Row.Ms(served[^1])}, in sync {Row.Ms(synced[^1])}, rebalanced {Row.Ms(rebalanced[^1])}"
            );
            await Task.Delay(TimeSpan.FromSeconds(2));
        }

        return new Row(
            "many-partitions",
            [
                ("ready p50", Row.Ms(ready, 0.5)),
                ("max", Row.Ms(ready, 1)),
                ("disk", $"{disk >> 20} MiB"),
                ("threads", Row.Number(threads)),
                ("idle CPU", cpu),
                ("all served p50", Row.Ms(served, 0.5)),
                ("max", Row.Ms(served, 1)),
                ("in sync p50", Row.Ms(synced, 0.5)),
                ("rebalance p50", Row.Ms(rebalanced, 0.5)),
                ("log lines", Row.Number(formation.Nodes.Sum(node => formation.LogOf(node.Name).Count('\n')))),
            ],
            broken
        );
    }

    private static async Task<TimeSpan> Time(Func<Task> action)
    {
        var watch = Stopwatch.StartNew();
        await action();
        return watch.Elapsed;
    }

    /// <summary>One write to each partition, as pipelines on a few Redis connections.</summary>
    private static Task WriteAll(RunningNode node, string[] keys, List<string> broken) =>
        Task.WhenAll(keys.Chunk(Count / 64).Select(some => Write(new Uri($"redis://{node.Redis}"), some, broken)));

    private static async Task Write(Uri redis, string[] keys, List<string> broken)
    {
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(redis.Host, redis.Port);
        await client
            .GetStream()
            .WriteAsync(Encoding.ASCII.GetBytes(string.Concat(keys.Select(key => $"SET {key} 1\r\n"))));
        using var replies = new StreamReader(client.GetStream());
        foreach (var key in keys)
        {
            if (await replies.ReadLineAsync() is not "+OK" and var reply)
                lock (broken)
                    broken.Add($"SET {key} failed: {reply}");
        }
    }

    private static async Task InSync(LocalFormation formation, int copies)
    {
        using var timeout = new CancellationTokenSource(Stage.Timeout);
        while (await formation.ClusterFrom(Stage.Entry(formation)) is not { } cluster || !cluster.AllServe(copies))
            await Task.Delay(PollInterval, timeout.Token);
    }

    /// <returns>Each node's share of one core.</returns>
    private static async Task<string> IdleCpu(LocalFormation formation)
    {
        var before = Used();
        await Task.Delay(IdleFor);
        var shares = Used().Zip(before, (after, earlier) => (after - earlier) / IdleFor * 100);
        return $"{string.Join('/', shares.Select(share => share.ToString("0", CultureInfo.InvariantCulture)))}%";

        TimeSpan[] Used() =>
            [.. formation.Nodes.Select(node => Process.GetProcessById(node.Pid!.Value).TotalProcessorTime)];
    }

    private static long SizeOf(string directory) =>
        new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
}
