using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>A whole site is killed under writers. The other one takes over, the lost one follows and keeps its tail, and gets the role back.</summary>
internal static class Sites
{
    private static readonly TimeSpan TakeoverAfter = TimeSpan.FromSeconds(3);

    /// <summary>What a takeover may take beyond that.</summary>
    private static readonly TimeSpan LatencyMargin = TimeSpan.FromSeconds(2);

    private sealed record Written(string Key, long Epoch, long At);

    public static Task<Row> Run(Order order) =>
        Stage.On(
            ["--sites", "2", "--set", $"failover.site.takeover-after={TakeoverAfter.TotalSeconds}s", .. order.Options],
            formation => Run(order, formation)
        );

    private static async Task<Row> Run(Order order, LocalFormation formation)
    {
        var (written, unanswered) = (new ConcurrentQueue<Written>(), 0);
        var (takeovers, handovers) = (new List<TimeSpan>(), new List<TimeSpan>());
        var (lost, broken) = (new HashSet<string>(), new List<string>());
        using var stop = new CancellationTokenSource();
        var writers = Enumerable.Range(0, order.Writers).Select(Write).ToArray();
        for (var round = 1; round <= order.Rounds; round++)
        {
            await Follows('b', 'a');
            await Task.Delay(Random.Shared.Next(1_000));

            var askedAt = Stopwatch.GetTimestamp();
            var before = (await formation.ClusterFrom("a-app1"))!.Value;
            var lag = before.GetProperty("site").GetProperty("lag").GetInt64();
            foreach (var node in NodesOf('a'))
                formation.Kill(node);
            var killedAt = Stopwatch.GetTimestamp();
            await Until(() => written.Any(w => w.Epoch > before.Epoch()), "site b acknowledges");
            var first = written.First(w => w.Epoch > before.Epoch());
            takeovers.Add(Stopwatch.GetElapsedTime(killedAt, first.At));
            if (takeovers[^1] > TakeoverAfter + LatencyMargin)
                broken.Add($"round {round}: the takeover took {Row.Ms(takeovers[^1])}");

            var missing = await Missing("b-app1");
            missing.ExceptWith(lost);
            lost.UnionWith(missing);
            var since = written.Count(w => w.Epoch <= before.Epoch() && w.At > askedAt);
            if (missing.Count > lag + since)
                broken.Add(
                    $"round {round}: {missing.Count} writes are lost, and the lag was {lag} with {since} after it"
                );

            foreach (var node in NodesOf('a'))
                await formation.StartNode(node);
            await Follows('a', 'b');
            missing.ExceptWith(Tail("a-app1"));
            if (missing.Count > 0)
                broken.Add($"round {round}: {missing.Count} lost writes are in no tail");

            var handedAt = Stopwatch.GetTimestamp();
            (await formation.Run("site", "handover", "--to", "a")).Succeeded();
            await Task.Delay(TimeSpan.FromMilliseconds(500));
            var times = written.Select(w => w.At).Where(at => at > handedAt).Order().ToArray();
            handovers.Add(times.Zip(times.Skip(1), (a, b) => Stopwatch.GetElapsedTime(a, b)).Max());
        }

        await stop.CancelAsync();
        await Task.WhenAll(writers);
        await Follows('b', 'a');
        foreach (var node in new[] { "a-app1", "b-app1" })
        {
            if ((await Missing(node)).Except(lost).Count() is > 0 and var more)
                broken.Add($"{more} writes were lost without a lost site, says {node}");
        }

        if (unanswered > 0)
            broken.Add($"{unanswered} requests failed");
        return new Row(
            "sites",
            [
                ("rounds", Row.Number(order.Rounds)),
                ("takeover p50", Row.Ms(takeovers, 0.5)),
                ("max", Row.Ms(takeovers, 1)),
                ("handover: pause p50", Row.Ms(handovers, 0.5)),
                ("max", Row.Ms(handovers, 1)),
                ("acked", Row.Number(written.Count)),
                ("kept in tails only", Row.Number(lost.Count)),
                ("failed", Row.Number(unanswered)),
            ],
            broken
        );

        IEnumerable<string> NodesOf(char site) => formation.Nodes.Select(n => n.Name).Where(n => n[0] == site);

        async Task Write(int writer)
        {
            string[] endpoints =
            [
                .. Stage.Endpoints(formation).Skip(writer),
                .. Stage.Endpoints(formation).Take(writer),
            ];
            using var client = new SessionClient($"writer-{writer}", endpoints);
            for (var i = 0; !stop.IsCancellationRequested; i++)
            {
                if (await client.Put($"{writer}-{i}", "1", null, CancellationToken.None) is SessionAnswer.Stored stored)
                    written.Enqueue(new Written($"{writer}-{i}", stored.Epoch, Stopwatch.GetTimestamp()));
                else
                    Interlocked.Increment(ref unanswered);
            }
        }

        async Task<HashSet<string>> Missing(string node)
        {
            var acknowledged = written.Select(w => w.Key).ToHashSet();
            acknowledged.ExceptWith(SteadyWriter.EntriesOf(await formation.StateOf(node)).Keys);
            return acknowledged;
        }

        IEnumerable<string> Tail(string node) =>
            Directory
                .GetFiles(Path.Combine(formation.Directory, node, "tails"))
                .SelectMany(File.ReadLines)
                .Select(line => JsonSerializer.Deserialize<JsonElement>(line).GetProperty("key").GetString()!);

        Task Follows(char site, char active) =>
            formation.Until(
                $"{site}-app1",
                c =>
                    c.GetProperty("site") is var its
                    && its.GetProperty("following").GetString() == $"{active}"
                    && its.GetProperty("lag") is { ValueKind: JsonValueKind.Number } lag
                    && lag.GetInt64() < 100
                    && c.InSync().Length == 2,
                $"site {site} follows",
                Stage.Timeout
            );
    }

    private static async Task Until(Func<bool> condition, string what)
    {
        using var timeout = new CancellationTokenSource(Stage.Timeout);
        while (!condition())
        {
            if (timeout.IsCancellationRequested)
                throw new TimeoutException($"never: {what}");
            await Task.Delay(10, CancellationToken.None);
        }
    }
}
