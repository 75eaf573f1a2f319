using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Three equal data nodes under as much load as the machine can produce. None may be taken for a slow node.</summary>
internal static class Saturation
{
    /// <summary>Small and large values, pipelined or not, and collections. The keys take some 100 MB, so snapshots are frequent.</summary>
    private static readonly string[] Workloads =
    [
        "-t set -r 300000 -d 100 -P 32 -c 32",
        "-t set,get -r 3000 -d 16000 -P 4 -c 16",
        "-t set,incr,get -r 100000 -c 64",
        "-t hset,zadd,sadd -r 50000 -P 16 -c 32",
    ];

    private static readonly TimeSpan EachWorkload = TimeSpan.FromSeconds(15);

    /// <param name="syncDelay">Added to every sync of every node.</param>
    public static async Task<Row> Run(string name, TimeSpan syncDelay, Order order)
    {
        using var disks = syncDelay > TimeSpan.Zero ? await DelayedSyncs.Begin(syncDelay) : null;
        return await Stage.On(["--nodes", "3", .. order.Options], formation => Run(name, order.Rounds, formation));
    }

    private static async Task<Row> Run(string name, int minutes, LocalFormation formation)
    {
        var nodes = Array.ConvertAll(Stage.DataNodes(formation), formation.Node);
        Task<JsonElement> AllInSync() =>
            formation.Until(nodes[0].Name, c => c.InSync().Length == nodes.Length, "all in sync", Stage.Timeout);
        var before = await AllInSync();
        for (var turn = 0; turn * EachWorkload < TimeSpan.FromMinutes(minutes); turn++)
            await Load(nodes[turn % nodes.Length], Workloads[turn % Workloads.Length]);

        var after = await AllInSync();
        var history = await formation.Http.GetFromJsonAsync<JsonElement>($"{nodes[0].Http}/history");
        string[] decisions =
        [
            .. from entry in history.GetProperty("events").EnumerateArray()
            where entry.GetProperty("version").GetInt64() > before.GetProperty("version").GetInt64()
            let kind = entry.GetProperty("kind").GetString()
            where kind is "failover" or "switchover" or "in-sync-removed" or "node-slow"
            select $"{entry.GetProperty("at")} {kind}: {entry.GetProperty("reason")} {entry.GetProperty("evidence")}",
        ];

        // Each node judges for itself, and the history has only the Monitor's verdicts.
        string[] verdicts =
        [
            .. nodes
                .SelectMany(node => formation.LogOf(node.Name).Split('\n'))
                .Where(l => l.Contains(" is slow: a disk") || l.Contains(" is slow: it")),
        ];
        var entries = after
            .GetProperty("nodes")
            .EnumerateArray()
            .SelectMany(node => node.GetProperty("replicas").EnumerateArray())
            .Max(replica => replica.GetProperty("commit").GetInt64());
        return new Row(
            name,
            [
                ("minutes", Row.Number(minutes)),
                ("log entries", $"{entries}"),
                ("decisions", Row.Number(decisions.Length)),
                ("slow verdicts", Row.Number(verdicts.Length)),
            ],
            [.. decisions, .. verdicts]
        );
    }

    private static async Task Load(RunningNode node, string workload)
    {
        var address = new Uri($"redis://{node.Redis}");
        var start = new ProcessStartInfo(
            "redis-benchmark",
            $"-h {address.Host} -p {address.Port} -l -q -n 50000 {workload}"
        )
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var load = Process.Start(start) ?? throw new InvalidOperationException("redis-benchmark did not start");
        var (output, errors) = (
            load.StandardOutput.BaseStream.CopyToAsync(Stream.Null),
            load.StandardError.ReadToEndAsync()
        );
        await output.WaitAsync(EachWorkload).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (output.IsCompleted)
            throw new InvalidOperationException($"redis-benchmark exited: {await errors}");
        load.Kill();
        await load.WaitForExitAsync();
    }
}
