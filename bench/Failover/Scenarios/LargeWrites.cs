using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Failover.Formation;
using StackExchange.Redis;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Writes of 7 MiB each over a link of 100 Mbit/s to two standbys, with small ones beside them.</summary>
/// <remarks>Counted is all that goes to the ports where the standbys listen for the primary: data, and the little that else is said there.</remarks>
internal static partial class LargeWrites
{
    private const int Keys = 7;
    private const double MaxTraffic = 1.2;

    // Packets are as small as on a network, and as many wait as a switch has room for: with more, TCP takes them for lost.
    private const string Link = """
        ip link set lo mtu 1500
        tc qdisc add dev lo root handle 1: htb default 1
        tc class add dev lo parent 1: classid 1:1 htb rate 10gbit quantum 60000
        tc class add dev lo parent 1: classid 1:2 htb rate 100mbit
        tc qdisc add dev lo parent 1:2 bfifo limit 300k
        for port in $ports; do tc filter add dev lo parent 1: protocol ip u32 match ip dport $port 0xffff flowid 1:2; done
        echo taken; read _
        tc qdisc del dev lo root
        """;

    public static Task<Row> Run(Order order) =>
        Seclusion.IsHere
            ? Stage.On(["--nodes", "3", .. order.Options], formation => Run(order, formation))
            : Task.FromResult(new Row("large-writes", [("cannot be had here", Seclusion.WhyNot)], []));

    private static async Task<Row> Run(Order order, LocalFormation formation)
    {
        var entry = Stage.Entry(formation);
        var before = await formation.Until(
            entry,
            c => c.InSync().Length == 3 && c.Serves(),
            "all in sync",
            Stage.Timeout
        );
        var primary = formation.Node(before.Primary()!);
        var standbys = Stage.DataNodes(formation).Where(node => node != primary.Name).ToArray();
        var ports = string.Join(' ', standbys.Select(node => Need.PortOf(formation, node)));
        using var redis = await ConnectionMultiplexer.ConnectAsync($"{primary.Redis},asyncTimeout=60000");
        var value = new byte[1 << 20];
        await Write(); // Until then the compiler is at work.

        await using var link = await Shortage.Begin(Link, primary.Pid!.Value, ("ports", ports));
        await using var small = new WriterCrowd([formation.Node(entry).Http], order.Writers);
        await small.More(20, Stage.Timeout);
        var (began, times) = (Stopwatch.GetTimestamp(), new List<TimeSpan>());
        for (var round = 0; round < order.Rounds; round++)
            times.Add(await Write());
        var pause = small.MaxPause(began, Stopwatch.GetTimestamp());
        await small.Stop();

        var necessary = (double)order.Rounds * Keys * value.Length * standbys.Length;
        var traffic = await Sent() / necessary;
        var after = await formation.Until(entry, _ => true, "it answers", Stage.Timeout);
        // Each change of who is in sync is a new version of the view.
        var changes = after.GetProperty("version").GetInt64() - before.GetProperty("version").GetInt64();
        string?[] broken =
        [
            traffic > MaxTraffic ? $"{traffic:0.00} times the necessary bytes were sent" : null,
            changes > 0 ? $"who is in sync, or leads, changed {changes} times" : null,
        ];
        return new Row(
            "large-writes",
            [
                ("rounds", Row.Number(order.Rounds)),
                ("traffic", string.Create(CultureInfo.InvariantCulture, $"{traffic:0.00}")),
                ("p50", Row.Ms(times, 0.5)),
                ("max", Row.Ms(times, 1)),
                ("small ones", Row.Number(small.Acknowledged)),
                ("longest pause", Row.Ms(pause)),
                ("changes of the view", Row.Number(changes)),
            ],
            [.. broken.OfType<string>()]
        );

        async Task<TimeSpan> Write()
        {
            var start = Stopwatch.GetTimestamp();
            // Text: other bytes take more room on their way.
            Random.Shared.GetItems("abcdefghijklmnopqrstuvwxyz"u8, value);
            var entries = Enumerable
                .Range(0, Keys)
                .Select(i => new KeyValuePair<RedisKey, RedisValue>($"large-{i}", value));
            try
            {
                await redis.GetDatabase().StringSetAsync([.. entries]);
            }
            catch (RedisException refused)
            {
                throw new InvalidOperationException($"a write was refused: {refused.Message}");
            }

            return Stopwatch.GetElapsedTime(start);
        }
    }

    private static async Task<long> Sent()
    {
        var said = await CommandLine.Run("tc", ["-s", "class", "show", "dev", "lo", "classid", "1:2"], Stage.Timeout);
        return long.Parse(Bytes().Match(said.Succeeded().Output).Groups[1].Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex("Sent ([0-9]+) bytes")]
    private static partial Regex Bytes();
}
