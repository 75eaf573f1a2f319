using System.Diagnostics;
using Failover.Formation;
using StackExchange.Redis;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>
/// The cost of one operation on a thousand elements and on a million (<c>--keys</c>), and the write pauses while the large
/// collections are copied, snapshotted and deleted.
/// </summary>
internal static class LargeCollections
{
    private const int Small = 1_000;
    private const int InFlight = 16;
    private const int Operations = 16_000;
    private const double MaxRatio = 2;

    public static Task<Row> Run(Order order) => Stage.On(order.Options, formation => Run(order, formation));

    private static async Task<Row> Run(Order order, LocalFormation formation)
    {
        var (primary, data) = (await BulkData.Primary(formation), BulkData.Of(order, keys: 1_000_000, valueBytes: 100));
        await using var redis = await BulkData.Connect(primary);
        var db = redis.GetDatabase();
        foreach (var size in (int[])[Small, data.Keys])
        {
            foreach (var chunk in Enumerable.Range(0, size).Chunk(500))
            {
                await db.ListRightPushAsync($"list{size}", [.. chunk.Select(Element)]);
                await db.SortedSetAddAsync($"zset{size}", [.. chunk.Select(i => new SortedSetEntry($"job:{i}", i))]);
            }
        }

        var (columns, broken) = (
            new List<(string Name, string Value)> { ("resident", BulkData.Resident(primary)) },
            new List<string>()
        );
        await Compare("LPUSH, RPOP", (size, i) =>
            i % 2 == 0 ? db.ListLeftPushAsync($"list{size}", Element(i)) : db.ListRightPopAsync($"list{size}")
        );
        await Compare("ZADD", (size, _) =>
            db.SortedSetAddAsync($"zset{size}", $"job:{Random.Shared.Next(size)}", Random.Shared.NextDouble() * size)
        );

        await using var crowd = new WriterCrowd([primary.Http], order.Writers);
        var pauses = new WritePauses(crowd, columns, broken);
        RedisKey[] large = [$"list{data.Keys}", $"zset{data.Keys}"];
        RedisKey[] copies = [.. large.Select(key => key.Append("-copy"))];
        await crowd.More(5_000, Stage.Timeout);
        await pauses.Beside("nothing", () => Task.Delay(TimeSpan.FromSeconds(2)));
        await pauses.Beside("snapshot", () => BulkData.Snapshot(formation, primary));
        await pauses.Beside("COPY", () => Task.WhenAll(large.Zip(copies, (from, to) => db.KeyCopyAsync(from, to))));
        await pauses.Beside("DEL", async () =>
        {
            if (await db.KeyDeleteAsync([.. large, .. copies]) != 4)
                broken.Add("a collection or its copy was missing");
            // The garbage collector frees them later.
            await Task.Delay(TimeSpan.FromSeconds(2));
        });
        await crowd.Stop();
        return new Row("collections", columns, broken);

        RedisValue Element(int i) => $"job:{i}".PadRight(data.ValueBytes, 'x');

        // The sizes take turns, and the first round of each warms up.
        async Task Compare(string name, Func<int, int, Task> operation)
        {
            var (small, big) = (new List<TimeSpan>(), new List<TimeSpan>());
            for (var round = 0; round <= order.Rounds; round++)
            {
                small.Add(await Time(i => operation(Small, i)));
                big.Add(await Time(i => operation(data.Keys, i)));
            }

            var ratio = Median(big) / Median(small);
            columns.Add(
                (name, $"{Median(small).TotalMicroseconds:F0} µs, {Median(big).TotalMicroseconds:F0} µs: {ratio:F2}×")
            );
            if (ratio > MaxRatio)
                broken.Add($"{name} costs {ratio:F1} times as much on the large collection");
        }

        static TimeSpan Median(List<TimeSpan> rounds) => rounds.Skip(1).Order().ElementAt((rounds.Count - 1) / 2);
    }

    /// <returns>The elapsed time for each operation.</returns>
    private static async Task<TimeSpan> Time(Func<int, Task> operation)
    {
        var start = Stopwatch.GetTimestamp();
        await Task.WhenAll(
            Enumerable
                .Range(0, InFlight)
                .Select(async _ =>
                {
                    for (var i = 0; i < Operations / InFlight; i++)
                        await operation(i);
                })
        );
        return Stopwatch.GetElapsedTime(start) / Operations;
    }
}
