namespace Failover.EndToEnd.Queues;

/// <summary>Blocked clients and subscribers at different nodes, through failovers.</summary>
[Trait("Tier", "Slow")]
[Collection(StandardFormation.Name)]
public sealed class QueueTests(StandardFormation standard)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Blocked_clients_keep_waiting_through_a_failover_and_keep_their_order(bool freezes)
    {
        var (formation, before) = await standard.Whole();
        var (primary, queue) = (before.Primary()!, $"ordered-{freezes}");
        string[] nodes = [Entry, before.InSync().Single(node => node != primary)];
        var clients = new List<RedisConversation>();
        for (var i = 0; i < 4; i++)
        {
            clients.Add(await Collections.Connect(formation, nodes[i % 2]));
            clients[i].Send("BLPOP", queue, "0");
            await AwaitBlocked(formation, nodes[i % 2], (i / 2) + 1);
        }

        if (freezes)
            formation.Freeze(primary);
        else
            formation.Kill(primary);
        await formation.Until(Entry, c => c.Epoch() > before.Epoch() && c.Serves(), "a successor", MaxWait);
        using var producer = await Collections.Connect(formation, Entry);
        Assert.Equal(":4", producer.Ask("RPUSH", queue, "a", "b", "c", "d"));
        if (freezes)
            formation.Thaw(primary);

        Assert.Equal("abcd", string.Concat(clients.Select(client => client.Read()[^1])));
        clients.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task Every_element_is_popped_once_and_in_order_while_primaries_are_killed()
    {
        var (formation, _) = await standard.Whole();
        using var producer = await Collections.Connect(formation, Entry);
        using var stop = new CancellationTokenSource();
        var consumers = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => OnThread(Consume)));
        var pushed = 0;
        var producing = OnThread(() =>
        {
            while (!stop.IsCancellationRequested)
                Assert.StartsWith(
                    ":",
                    producer.Ask("LPUSH", "jobs", $"{Interlocked.Increment(ref pushed)}"),
                    StringComparison.Ordinal
                );
            return producer.Ask("LPUSH", "jobs", "0", "0", "0", "0");
        });

        for (var kill = 0; kill < 3; kill++)
        {
            var (before, goal) = ((await standard.Whole()).Cluster, Volatile.Read(ref pushed) + 200);
            await Until(
                () => Task.FromResult(Volatile.Read(ref pushed) > goal || producing.IsCompleted),
                "more pushes"
            );
            formation.Kill(before.Primary()!);
            await formation.Until(Entry, c => c.Epoch() > before.Epoch() && c.Serves(), "a successor", MaxWait);
        }

        await stop.CancelAsync();
        await producing;
        Assert.All(await consumers, popped => Assert.Equal(popped.Order(), popped));
        Assert.Equal(Enumerable.Range(1, pushed), (await consumers).SelectMany(popped => popped).Order());

        List<int> Consume()
        {
            using var client = Collections.Connect(formation, Entry).Result;
            var popped = new List<int>();
            while (int.Parse(client.Ask("BRPOP", "jobs", "0").Split('|')[^1]) is > 0 and var job)
                popped.Add(job);
            return popped;
        }

        static Task<T> OnThread<T>(Func<T> work) =>
            Task.Factory.StartNew(work, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    [Fact]
    public async Task A_client_of_a_dead_node_takes_nothing()
    {
        var (formation, cluster) = await standard.Whole();
        var standby = cluster.InSync().Single(node => node != cluster.Primary());
        using var first = await Collections.Connect(formation, standby);
        using var second = await Collections.Connect(formation, Entry);
        using var producer = await Collections.Connect(formation, Entry);
        first.Send("BLPOP", "orphaned", "0");
        await AwaitBlocked(formation, standby, 1);
        second.Send("BLPOP", "orphaned", "0");

        formation.Kill(standby);
        producer.Ask("RPUSH", "orphaned", "job");

        Assert.EndsWith("|job", second.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_left_while_its_node_was_frozen_takes_nothing()
    {
        var (formation, cluster) = await standard.Whole();
        var node = cluster.Primary()!;
        using var producer = await Collections.Connect(formation, node);
        producer.Ask("RPUSH", "abandoned", "job");
        for (var round = 0; round < 50; round++)
        {
            using (var client = await Collections.Connect(formation, node))
            {
                client.Ask("PING");
                await FreezeAllThreads(formation, node);
                client.Send("BLPOP", "abandoned", "0");
            }

            formation.Thaw(node);
            Assert.Equal(":1", producer.Ask("LLEN", "abandoned"));
        }
    }

    [Fact]
    public async Task Of_the_pops_that_a_worker_retries_at_a_frozen_node_only_the_one_still_awaited_executes()
    {
        var (formation, cluster) = await standard.Whole();
        var node = cluster.InSync().Single(replica => replica != cluster.Primary());
        using var producer = await Collections.Connect(formation, Entry);
        producer.Ask("RPUSH", "retried", "a", "b", "c", "d");
        await FreezeAllThreads(formation, node);
        var attempts = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Collections.Connect(formation, node)));
        Array.ForEach(attempts, attempt => attempt.Send("LPOP", "retried"));

        // The worker's timeout. The kernel measures this wait, so no fake clock can shorten it.
        await Task.Delay(TimeSpan.FromMilliseconds(600));
        Array.ForEach(attempts[..^1], attempt => attempt.HalfClose());
        formation.Thaw(node);
        var replies = Array.ConvertAll(attempts, attempt => attempt.Read());
        Array.ForEach(attempts, attempt => attempt.Dispose());

        Assert.Equal(":3", producer.Ask("LLEN", "retried"));
        Assert.All(replies[..^1], reply => Assert.Contains("was not executed", reply, StringComparison.Ordinal));
        Assert.Equal("$1|a", replies[^1]);
    }

    [Fact]
    public async Task Subscribers_on_all_nodes_are_counted_and_get_each_notification_once()
    {
        var (formation, _) = await standard.Whole();
        using var client = await Collections.Connect(formation, Entry);
        Assert.Equal("+OK", client.Ask("CONFIG", "SET", "notify-keyspace-events", "KA"));
        var listeners = await Task.WhenAll(formation.Nodes.Select(node => Collections.Connect(formation, node.Name)));
        Assert.All(listeners, listener => listener.Ask("SUBSCRIBE", "__keyspace@0__:watched"));
        Assert.All(listeners, listener => listener.Ask("SUBSCRIBE", "counted"));

        Assert.Equal(":1", client.Ask("RPUSH", "watched", "a"));
        Assert.Equal(":1", client.Ask("PEXPIRE", "watched", "20"));
        Assert.All(listeners, l => Assert.Equal(["rpush", "expire", "expired"], [Next(l), Next(l), Next(l)]));
        Assert.Equal(":3", client.Ask("PUBLISH", "counted", "one"));
        Assert.All(listeners, listener => Assert.Equal("one", Next(listener)));
        Assert.Equal(":3", client.Ask("EVAL", "return redis.call('publish', 'counted', 'two')", "0"));

        // They travel in batches, except for the large ones.
        string[] burst = [.. Enumerable.Range(0, 200).Select(i => $"{i}".PadRight(i % 50 == 7 ? 70_000 : 500, 'x'))];
        await client.SendAsync(burst.Select(text => new[] { "PUBLISH", "counted", text }));
        Assert.All(burst, _ => Assert.Equal(":3", client.Read()));
        Assert.All(listeners, listener => Assert.All(["two", .. burst], text => Assert.Equal(text, Next(listener))));

        Array.ForEach(listeners, listener => listener.Dispose());
        await Until(() => Task.FromResult(client.Ask("PUBLISH", "counted", "three") == ":0"), "no subscriber is left");
        client.Ask("CONFIG", "SET", "notify-keyspace-events", "");

        static string Next(RedisConversation listener) => listener.Read().Split('|')[^1];
    }

    [Fact]
    public async Task Sentinel_names_the_master_of_each_replica()
    {
        var (formation, cluster) = await standard.Whole();
        using var client = await Collections.Connect(formation, Entry);
        var (host, port) = formation.Node(cluster.Primary()!).Redis.Split(':') is [var h, var p] ? (h, p) : default;

        Assert.Contains(
            $"|master-host|${host.Length}|{host}|$11|master-port|${port.Length}|{port}|",
            client.Ask("SENTINEL", "REPLICAS", "data"),
            StringComparison.Ordinal
        );
    }

    private static async Task AwaitBlocked(LocalFormation formation, string node, int clients)
    {
        using var client = await Collections.Connect(formation, node);
        await Until(
            () =>
                Task.FromResult(
                    client.Ask("INFO", "clients").Contains($"blocked_clients:{clients}", StringComparison.Ordinal)
                ),
            $"{clients} clients block at {node}"
        );
    }

    private static async Task FreezeAllThreads(LocalFormation formation, string node)
    {
        formation.Freeze(node);
        var threads = $"/proc/{formation.Node(node).Pid}/task";
        await Until(() => Task.FromResult(Directory.GetDirectories(threads).All(IsStopped)), "the node is frozen");

        static bool IsStopped(string thread) =>
            File.ReadAllText($"{thread}/status").Contains("State:\tT", StringComparison.Ordinal);
    }
}
