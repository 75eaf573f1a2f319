using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Compares the failover time of one formation before and after it is filled.</summary>
internal static class LoadedKill
{
    private const double MaxRatio = 1.5;

    /// <summary>A node that has just loaded its data needs a few seconds to move it to huge pages.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(5);

    public static Task<Row> Run(Order order) => Stage.On(order.Options, formation => Run(order, formation));

    private static async Task<Row> Run(Order order, LocalFormation formation)
    {
        var data = BulkData.Of(order, keys: 2_500_000, valueBytes: 200);
        var broken = new List<string>();
        var resident = "";
        var empty = await Kills(TimeSpan.FromSeconds(1));
        await data.Load(await BulkData.Primary(formation));
        var full = await Kills(Settled);
        var ratio = Quantile.Of(full, 0.5) / Quantile.Of(empty, 0.5);
        if (ratio > MaxRatio)
            broken.Add($"a failover takes {ratio:0.00} times as long as with an empty store");
        return new Row(
            "loaded-kill",
            [
                ("rounds", Row.Number(order.Rounds)),
                ("empty p50", Row.Ms(empty, 0.5)),
                ("max", Row.Ms(empty, 1)),
                ("keys", Row.Number(data.Keys)),
                ("resident", resident),
                ("full p50", Row.Ms(full, 0.5)),
                ("max", Row.Ms(full, 1)),
                ("ratio", $"{ratio:0.00}"),
            ],
            broken
        );

        async Task<List<TimeSpan>> Kills(TimeSpan pause)
        {
            var entry = Stage.Entry(formation);
            await using var crowd = new WriterCrowd([formation.Node(entry).Http], order.Writers);
            var gaps = new List<TimeSpan>();
            for (var round = 0; round < order.Rounds; round++)
            {
                await Task.Delay(pause);
                var before = await formation.Whole(Stage.Timeout);
                resident = BulkData.Resident(formation.Node(before.Primary()!));
                var huge = File.ReadLines($"/proc/{formation.Node(before.Primary()!).Pid}/smaps_rollup")
                    .FirstOrDefault(l => l.StartsWith("AnonHugePages", StringComparison.Ordinal));
                gaps.Add((await Losses.Lose("kill", formation, crowd, entry, before.Primary()!, before.Epoch())).Gap);
                Console.Error.WriteLine(
                    $"{Row.Ms(gaps[^1])} with {resident}, {huge}: {await Losses.Why(formation, entry, before.Epoch() + 1)}"
                );
            }
            if (crowd.Failures > 0)
                broken.Add($"{crowd.Failures} requests failed");
            return gaps;
        }
    }
}
