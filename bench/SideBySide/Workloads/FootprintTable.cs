using System.Globalization;
using System.Net;
using Failover.Bench.SideBySide.Contestants;
using Failover.Fixtures;
using static Failover.Bench.SideBySide.Workloads.CommandTemplates;

namespace Failover.Bench.SideBySide.Workloads;

/// <summary>How much a new primary's resident memory grows for each element, by type.</summary>
internal static class FootprintTable
{
    private const int Million = 1_000_000;

    /// <summary>Buffers and free pages return to the system within this time.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    private static readonly (string Name, int Count, Func<int, IEnumerable<string[]>> Load)[] Rows =
    [
        ("a key with a 100-byte value and a TTL", 2 * Million, n => Each(n, "SET key:# @100 EX 3600")),
        ("a hash of five 20-byte fields", Million, n =>
            Each(n, "HSET user:# name @20 mail @20 city @20 plan @20 seen @20")
        ),
        ("a 20-byte field of one hash", 2 * Million, n => OneCollection("HSET big", n, "field:# @20")),
        ("an integer in one set", 4 * Million, n => OneCollection("SADD big", n, "#")),
        ("a member of one sorted set", 2 * Million, n => OneCollection("ZADD big", n, "% member:#")),
        ("a 30-byte element of one list", 8 * Million, n => OneCollection("RPUSH big", n, "@30")),
        ("a stream entry with three fields", 2 * Million, n =>
            Each(n, "XADD big * sensor % temperature 21.5 status ok")
        ),
    ];

    public static async Task Print(string only, CancellationToken stop)
    {
        Console.WriteLine(
            "\n| element | count | ours, bytes | Redis, bytes | ratio |\n| :--- | ---: | ---: | ---: | ---: |"
        );
        foreach (var (name, count, load) in Rows.Where(row => row.Name.Contains(only, StringComparison.Ordinal)))
        {
            await using var ours = new Ours(speaksRedis: true);
            await using var redis = new RedisPair(RedisPair.InMemory);
            var (primary, theirPrimary) = (await ours.Start(stop), await redis.Start(stop));
            using var us = await RedisConversation.With(new IPEndPoint(IPAddress.Loopback, ours.Port(primary)));
            using var them = await RedisConversation.With(new IPEndPoint(IPAddress.Loopback, redis.Port(theirPrimary)));

            // The young generation and the connections' buffers are not the elements' cost.
            var before = await ResidentAfter(Enumerable.Repeat(Each(100, "SET warm:# @1500"), 200).SelectMany(c => c));
            var after = await ResidentAfter(load(count));
            var (a, b) = ((after.Ours - before.Ours) / count, (after.Theirs - before.Theirs) / count);
            Console.WriteLine($"| {name} | {count:N0} | {a:0} | {b:0} | {a / b:0.00} |");

            async Task<(double Ours, double Theirs)> ResidentAfter(IEnumerable<string[]> commands)
            {
                await Send(commands, us, them);
                await Task.Delay(SettleTime, stop);
                return (Resident(ours.Processes[primary]), Resident(redis.Processes[theirPrimary]));
            }
        }
    }

    /// <summary>Without mapped files, which the processes share.</summary>
    private static double Resident(int process)
    {
        var line = File.ReadLines($"/proc/{process}/status")
            .First(l => l.StartsWith("RssAnon:", StringComparison.Ordinal));
        return 1024 * double.Parse(line["RssAnon:".Length..^"kB".Length], CultureInfo.InvariantCulture);
    }
}
