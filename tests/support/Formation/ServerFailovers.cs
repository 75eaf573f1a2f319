using System.Collections.Concurrent;
using System.Diagnostics;

namespace Failover.Formation;

/// <summary>Faults of servers under their handlers, under load.</summary>
/// <param name="Gaps">From each kill of the primary to the first write at its successor.</param>
/// <param name="Lost">How many acknowledged writes the last primary lacks.</param>
/// <param name="WriterChanges">
/// How often consecutive acknowledgements came from different servers. It equals <paramref name="Failovers"/> if only one server
/// accepts writes at a time.
/// </param>
public sealed record ServerFailovers(
    IReadOnlyList<TimeSpan> Gaps,
    int Acknowledged,
    TimeSpan Duration,
    int Lost,
    int Failovers,
    int WriterChanges
)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private sealed record Added(string Node, int Number, long At);

    /// <summary>In each round the primary is killed with its node, then the standby, and then the primary's node stalls.</summary>
    /// <remarks>Each server has a client that keeps trying, which exposes a server that accepts writes when it must not.</remarks>
    /// <param name="servers">Already started.</param>
    /// <param name="perSecond">How many writes the clients aim at, over the whole run; null: as many as they can.</param>
    public static async Task<ServerFailovers> Run(HandledServers servers, int rounds, int? perSecond = null)
    {
        var (first, second) = await servers.BothInSync();
        var (added, number, gaps) = (new ConcurrentQueue<Added>(), 0, new List<TimeSpan>());
        using var stop = new CancellationTokenSource();
        var start = Stopwatch.GetTimestamp();
        Task[] clients = [Task.Run(() => Add(first)), Task.Run(() => Add(second))];
        string last;
        try
        {
            for (var round = 0; round < rounds; round++)
                gaps.Add(await RunRound(servers, added));
            last = (await servers.BothInSync()).Primary;
            await AwaitWrite(servers, added, last, Stopwatch.GetTimestamp());
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Task.WhenAll(clients);
        var duration = Stopwatch.GetElapsedTime(start);
        var lost = added.Select(a => a.Number).Except(await servers.NumbersAt(last)).Count();
        var writers = added.OrderBy(a => a.At).Select(a => a.Node).ToArray();
        var changes = writers.Zip(writers.Skip(1)).Count(two => two.First != two.Second);
        return new ServerFailovers(gaps, added.Count, duration, lost, 2 * rounds, changes);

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

    private static async Task<TimeSpan> RunRound(HandledServers servers, ConcurrentQueue<Added> added)
    {
        var (primary, standby) = await servers.BothInSync();
        await Task.Delay(TimeSpan.FromSeconds(1));
        await AwaitWrite(servers, added, primary, Stopwatch.GetTimestamp());
        var lostAt = Stopwatch.GetTimestamp();
        servers.Kill(primary);
        var next = await AwaitWrite(servers, added, standby, lostAt);
        await servers.BringBack(primary);

        (_, standby) = await servers.BothInSync();
        servers.Kill(standby);
        // Until the primary has given it up, the map names both.
        await servers.Alone();
        await Task.Delay(TimeSpan.FromSeconds(1));
        await servers.BringBack(standby);

        await servers.Stall((await servers.BothInSync()).Primary);
        return Stopwatch.GetElapsedTime(lostAt, next.At);
    }

    /// <summary>Every primary must acknowledge a write, or its term would be missing from <see cref="WriterChanges"/>.</summary>
    private static async Task<Added> AwaitWrite(
        HandledServers servers,
        ConcurrentQueue<Added> added,
        string node,
        long since
    )
    {
        while (true)
        {
            if (added.FirstOrDefault(a => a.Node == node && a.At > since) is { } write)
                return write;
            if (Stopwatch.GetElapsedTime(since) > Timeout)
                throw new TimeoutException($"{node} accepts no write as primary\n{servers.Logs}");
            await Task.Delay(Pause);
        }
    }
}
