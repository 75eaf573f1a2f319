using System.Diagnostics;
using Failover.Client;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>The cost of idle watchers, and exactly-once delivery through failovers.</summary>
internal static class Watches
{
    private const int Watchers = 1_000;
    private static readonly TimeSpan SampleFor = TimeSpan.FromSeconds(15);

    /// <summary>The runtime takes this long to optimize an idle node's heartbeat code, which uses more CPU time than the watchers.</summary>
    private static readonly TimeSpan CompiledAfter = TimeSpan.FromSeconds(90);

    public static IEnumerable<Scenario> All =>
        [
            new(
                "watches-idle",
                "1,000 idle prefix watchers on a million keys: CPU time, and the latency of a change",
                500,
                1,
                o => Stage.On(o.Options, formation => Idle(o, formation))
            ),
            new("watches-kills", "SIGKILLs of the primary under watches: no event is missed or repeated", 20, 4, o =>
                Stage.On(o.Options, formation => Kills(o, formation))
            ),
        ];

    private static async Task<Row> Idle(Order order, LocalFormation formation)
    {
        var primary = formation.Node((await InSync(formation)).Primary()!);
        await BulkData.Of(order, keys: 1_000_000, valueBytes: 12).Load(primary);
        var standby = formation.Node((await InSync(formation)).InSync().First(name => name != primary.Name));
        using var client = new FailoverClient(primary.Http);
        using var stop = new CancellationTokenSource();

        await using var crowd = new WriterCrowd([primary.Http], order.Writers);
        await crowd.More(100, Stage.Timeout);
        var start = Stopwatch.GetTimestamp();
        var watchers = await Task.WhenAll(
                Enumerable.Range(0, Watchers).Select(i => Open(client, $"idle/{i}/", stop.Token))
            )
            .WaitAsync(Stage.Timeout);
        var listed = Stopwatch.GetTimestamp();
        await crowd.Stop();

        var waiting = Array.ConvertAll(watchers, watcher => watcher.MoveNextAsync().AsTask());

        var (near, far) = (await Latency(primary), await Latency(standby));
        await Task.Delay(CompiledAfter);
        var watched = await CpuShare(primary);

        List<string> broken = [];
        if (waiting.Any(next => next.IsCompleted))
            broken.Add("an idle watcher received an event");
        await stop.CancelAsync();

        // The baseline comes last, so that work left over from loading counts against the watchers.
        var alone = await CpuShare(primary);
        var added = watched - alone;
        if (added >= 0.01)
            broken.Add("idle watchers take 1% of a core or more");
        if (new[] { near, far }.Any(times => Quantile.Of(times, 0.5).TotalMilliseconds > 5))
            broken.Add("a change takes more than 5 ms");

        return new Row(
            "watches-idle",
            [
                ("all listed", Row.Ms(Stopwatch.GetElapsedTime(start, listed))),
                ("longest write meanwhile", Row.Ms(crowd.MaxPause(start, listed))),
                ("idle CPU", $"{alone:P2}"),
                ("added by watchers", $"{added:P2}"),
                ("p50 on primary", Row.Us(near, 0.5)),
                ("p50 on standby", Row.Us(far, 0.5)),
            ],
            broken
        );

        // From sending a write until the watcher has it.
        async Task<List<TimeSpan>> Latency(RunningNode node)
        {
            using var watching = new FailoverClient(node.Http);
            await using var changes = await Open(watching, node.Name, stop.Token);
            List<TimeSpan> times = [];
            for (var i = 0; i < order.Rounds; i++)
            {
                var sentAt = Stopwatch.GetTimestamp();
                var write = client.PutAsync(node.Name, i);
                await changes.MoveNextAsync();
                times.Add(Stopwatch.GetElapsedTime(sentAt));
                await write;
            }
            return times;
        }
    }

    private static async Task<Row> Kills(Order order, LocalFormation formation)
    {
        const long end = -1;
        var endpoints = Stage.Endpoints(formation);
        var cluster = await InSync(formation);
        using var client = new FailoverClient(endpoints);
        using var enough = new CancellationTokenSource();

        // One watch starts on each node.
        var clients = Array.ConvertAll(endpoints, first => new FailoverClient([first, .. endpoints]));
        var watches = Array.ConvertAll(await Task.WhenAll(clients.Select(c => Open(c, "w/", default))), Collect);
        var writers = Task.WhenAll(Enumerable.Range(0, order.Writers).Select(Write));
        for (var round = 0; round < order.Rounds; round++)
        {
            var victim = cluster.Primary()!;
            formation.Kill(victim);
            await formation.Until(
                Stage.Entry(formation),
                c => c.Primary() != victim && c.Serves(),
                "a failover",
                Stage.Timeout
            );
            await formation.StartNode(victim);
            cluster = await InSync(formation);
        }
        await enough.CancelAsync();

        var written = await writers;
        var received = await Task.WhenAll(watches).WaitAsync(Stage.Timeout);
        Array.ForEach(clients, each => each.Dispose());
        var broken =
            from watch in received.Index()
            from writer in written.Index()
            let seen = watch.Item.Where(c => c.Key == $"w/{writer.Index}").Select(c => c.Entry?.Version ?? 0).ToList()
            where !seen.SequenceEqual(writer.Item)
            select $"watch {watch.Index} differs from writer {writer.Index}: {seen.Count} events for {writer.Item.Count} changes";
        return new Row(
            "watches-kills",
            [
                ("kills", Row.Number(order.Rounds)),
                ("changes", Row.Number(written.Sum(w => w.Count))),
                ("received by each watch", string.Join(' ', received.Select(r => r.Count))),
                ("gaps", Row.Number(received.Sum(r => r.Count(c => c.Kind == MapChangeKind.Gap)))),
            ],
            [.. broken]
        );

        // Returns the versions written, with 0 for each deletion.
        async Task<List<long>> Write(int writer)
        {
            List<long> versions = [];
            while (!enough.IsCancellationRequested)
            {
                versions.Add(await client.PutAsync($"w/{writer}", versions.Count));
                if (versions.Count % 3 == 0 && await client.DeleteAsync($"w/{writer}"))
                    versions.Add(0);
                await Task.Delay(2);
            }
            return [.. versions, await client.PutAsync($"w/{writer}", end)];
        }

        async Task<List<MapChange<long>>> Collect(IAsyncEnumerator<MapChange<long>> changes)
        {
            await using var _ = changes;
            List<MapChange<long>> all = [];
            for (
                var ended = 0;
                ended < order.Writers && await changes.MoveNextAsync();
                ended += changes.Current.Entry?.Value == end ? 1 : 0
            )
                all.Add(changes.Current);
            return all;
        }
    }

    /// <summary>Watches a prefix that has no keys yet, and returns after its listing.</summary>
    private static async Task<IAsyncEnumerator<MapChange<long>>> Open(
        FailoverClient client,
        string prefix,
        CancellationToken stop
    )
    {
        var changes = client
            .WatchChangesAsync<long>(prefix, null, stop)
            .Where(c => c.Kind is not (MapChangeKind.Progress or MapChangeKind.Unavailable))
            .GetAsyncEnumerator(stop);
        await changes.MoveNextAsync();
        return changes;
    }

    private static Task<System.Text.Json.JsonElement> InSync(LocalFormation formation) =>
        formation.Until(
            Stage.Entry(formation),
            c =>
                c.GetProperty("partitions").GetArrayLength() is > 0 and var count
                && Enumerable
                    .Range(0, count)
                    .All(p => c.Serves(p) && Stage.DataNodes(formation).All(c.InSync(p).Contains)),
            "all replicas in sync",
            Stage.Timeout
        );

    private static async Task<double> CpuShare(RunningNode node)
    {
        // Lets snapshots and the JIT compiler finish.
        await Task.Delay(SampleFor / 2);
        using var process = Process.GetProcessById(node.Pid!.Value);
        var before = process.TotalProcessorTime;
        await Task.Delay(SampleFor);
        process.Refresh();
        return (process.TotalProcessorTime - before) / SampleFor;
    }
}
