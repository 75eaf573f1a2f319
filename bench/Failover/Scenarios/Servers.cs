using System.Collections.Concurrent;
using System.Diagnostics;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Servers that people have, under their handlers: in each round the primary is killed with its node, then the standby, and then the primary's node stalls.</summary>
/// <remarks>Each server has a client of its own that goes on trying. So a server that takes writes when it must not is seen.</remarks>
internal static class Servers
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    private sealed record Added(string Node, int Number, long At);

    /// <param name="perSecond">How many writes the clients aim at, over the whole run; null: as many as they can.</param>
    public static async Task<Row> Run(
        string scenario,
        HandledServers servers,
        bool losesNothing,
        Order order,
        int? perSecond = null
    )
    {
        await using var all = servers;
        await servers.Start();
        var (first, second) = await servers.BothInSync();
        var (added, number, gaps) = (new ConcurrentQueue<Added>(), 0, new List<TimeSpan>());
        using var stop = new CancellationTokenSource();
        var start = Stopwatch.GetTimestamp();
        Task[] clients = [Task.Run(() => Add(first)), Task.Run(() => Add(second))];
        for (var round = 0; round < order.Rounds; round++)
        {
            var (primary, standby) = await servers.BothInSync();
            await Task.Delay(TimeSpan.FromSeconds(1));
            var lostAt = Stopwatch.GetTimestamp();
            servers.Kill(primary);
            Added? next;
            while ((next = added.FirstOrDefault(a => a.Node == standby && a.At > lostAt)) is null)
            {
                if (Stopwatch.GetElapsedTime(lostAt) > Stage.Patience)
                    throw new TimeoutException($"{standby} took no write after {primary} was killed\n{servers.Logs}");
                await Task.Delay(Pause);
            }

            gaps.Add(Stopwatch.GetElapsedTime(lostAt, next.At));
            await servers.BringBack(primary);

            (_, standby) = await servers.BothInSync();
            servers.Kill(standby);
            // Until the primary has given it up, the map names both.
            await servers.Alone();
            await Task.Delay(TimeSpan.FromSeconds(1));
            await servers.BringBack(standby);

            await servers.Stall((await servers.BothInSync()).Primary);
        }

        var last = await servers.BothInSync();
        await stop.CancelAsync();
        await Task.WhenAll(clients);
        var took = Stopwatch.GetElapsedTime(start);

        var acknowledged = added.Select(a => a.Number).ToHashSet();
        acknowledged.ExceptWith(await servers.NumbersAt(last.Primary));
        var broken = new List<string>();
        if (losesNothing && acknowledged.Count > 0)
            broken.Add($"{acknowledged.Count} acknowledged writes are lost");
        if (servers.Copies > 0)
            broken.Add($"all data was copied {servers.Copies} times\n{servers.Logs}");
        // In the order of their answers, the clients take turns as often as there were failovers, if only one server takes writes at a time.
        var turns = added.OrderBy(a => a.At).Select(a => a.Node).ToArray();
        if (
            turns.Zip(turns.Skip(1)).Count(two => two.First != two.Second) is var changes
            && changes != 2 * order.Rounds
        )
            broken.Add($"writes moved {changes} times between the servers, in {2 * order.Rounds} failovers");
        return new Row(
            scenario,
            [
                ("servers", servers.Kind),
                ("rounds", Row.Number(order.Rounds)),
                ("p50", Row.Ms(gaps, 0.5)),
                ("max", Row.Ms(gaps, 1)),
                ("acked", Row.Number(added.Count)),
                ("a second", Row.Number((long)Math.Round(added.Count / took.TotalSeconds))),
                ("lost", Row.Number(acknowledged.Count)),
                ("full copies", Row.Number(servers.Copies)),
            ],
            broken
        );

        async Task Add(string node)
        {
            while (!stop.IsCancellationRequested)
            {
                while (added.Count > perSecond * Stopwatch.GetElapsedTime(start).TotalSeconds)
                    await Task.Delay(Pause);
                var mine = Interlocked.Increment(ref number);
                try
                {
                    await servers.Add(node, mine);
                    added.Enqueue(new Added(node, mine, Stopwatch.GetTimestamp()));
                }
                catch (IOException)
                {
                    await Task.Delay(Pause);
                }
            }
        }
    }
}
