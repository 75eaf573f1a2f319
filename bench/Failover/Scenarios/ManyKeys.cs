using System.Diagnostics;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>A million keys: write pauses during scans, exports and a snapshot; memory; and the time to restart.</summary>
internal static class ManyKeys
{
    private const int AtOnce = 1_000;
    private static readonly TimeSpan StartPerMillionKeys = TimeSpan.FromSeconds(3);

    public static Task<Row> Run(Order order) => Stage.On(order.Options, formation => Run(order, formation));

    private static async Task<Row> Run(Order order, LocalFormation formation)
    {
        var before = await formation.Until(Stage.Entry(formation), c => c.Serves(), "it serves", Stage.Timeout);
        var primary = formation.Node(before.Primary()!);
        var data = BulkData.Of(order, keys: 1_000_000, valueBytes: 12);
        var loading = Stopwatch.StartNew();
        await data.Load(primary);
        loading.Stop();
        using var redis = await BulkData.Connect(primary);
        var server = redis.GetServers().Single();

        await using var crowd = new WriterCrowd([primary.Http], order.Writers);
        var columns = new List<(string Name, string Value)>
        {
            ("keys", Row.Number(data.Keys)),
            ("load", Row.Ms(loading.Elapsed)),
            ("resident", BulkData.Resident(primary)),
        };
        var broken = new List<string>();
        var pauses = new WritePauses(crowd, columns, broken);
        var counts = new List<TimeSpan>();
        await pauses.Beside("nothing", () => Task.Delay(TimeSpan.FromSeconds(2)));
        await pauses.Beside("DBSIZE", async () =>
        {
            for (var i = 0; i < 200; i++)
            {
                var start = Stopwatch.GetTimestamp();
                await server.DatabaseSizeAsync();
                counts.Add(Stopwatch.GetElapsedTime(start));
            }
        });
        await pauses.Beside("SCAN", async () =>
        {
            var found = 0;
            await foreach (var _ in server.KeysAsync(pattern: "key-*", pageSize: AtOnce))
                found++;
            if (found != data.Keys)
                broken.Add($"SCAN found {found} keys");
        });
        await pauses.Beside("KEYS", () => redis.GetDatabase().ExecuteAsync("KEYS", "key-12345*"));
        await pauses.Beside("GET /state", () => BulkData.Read(formation, primary, "/state"));
        await pauses.Beside("export", () => BulkData.Read(formation, primary, "/state/export"));
        await pauses.Beside("snapshot", () => BulkData.Snapshot(formation, primary));
        await crowd.Stop();

        var after = await formation.Until(Stage.Entry(formation), c => c.Serves(), "it serves", Stage.Timeout);
        if (after.Epoch() != before.Epoch())
            broken.Add("the primary was replaced");
        columns.Insert(1, ("one DBSIZE, p50", Row.Us(counts, 0.5)));
        await Restart(await server.DatabaseSizeAsync());
        return new Row("many-keys", columns, broken);

        async Task Restart(long keys)
        {
            await redis.CloseAsync();
            await formation.StopNode(primary.Name);
            await formation.StartNode(primary.Name);
            await formation.Until(
                primary.Name,
                c => c.Reported(primary.Name) == "standby",
                "it is a standby",
                Stage.Timeout
            );
            using var process = Process.GetProcessById(formation.Node(primary.Name).Pid!.Value);
            var start = DateTime.Now - process.StartTime;
            if (start > StartPerMillionKeys * Math.Max(1, data.Keys / 1e6))
                broken.Add(
                    $"a node took {Row.Ms(start)} to start:{Stage.LogsBetween(formation, process.StartTime, DateTime.Now)}"
                );

            await formation.Whole(Stage.Timeout);
            (await formation.Run("down")).Succeeded();
            var up = formation.Up(order.Options);
            var all = await Recovery.Serving(formation);
            await up;
            var restarted = await BulkData.Primary(formation);
            columns.AddRange(
                ("start of one node", Row.Ms(start)),
                ("of all", Row.Ms(all)),
                ("resident", BulkData.Resident(restarted))
            );
            await using var again = await BulkData.Connect(restarted);
            if (await again.GetServers().Single().DatabaseSizeAsync() is var found && found != keys)
                broken.Add($"{found} of {keys} keys are left after the restart");
        }
    }
}
