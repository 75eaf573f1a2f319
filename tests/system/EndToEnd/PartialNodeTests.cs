using System.Net.ServerSentEvents;
using System.Text.Json;
using Failover.Client;
using Failover.EndToEnd.Queues;

namespace Failover.EndToEnd;

/// <summary>With a replication factor, a node answers for partitions that it does not host.</summary>
[Trait("Tier", "Slow")]
public sealed class PartialNodeTests
{
    private const int Partitions = 8;
    private const int Keys = 16;

    [Fact]
    public async Task Every_node_answers_every_request()
    {
        await using var formation = await Start(copies: 1);
        using var client = new FailoverClient(formation.Node(Entry).Http);
        using var admin = await Collections.Connect(formation, Entry);
        Assert.Equal("+OK+OK", admin.Ask("FLUSHALL") + admin.Ask("CONFIG", "SET", "notify-keyspace-events", "E$"));
        var listeners = await Task.WhenAll(formation.Nodes.Select(node => Collections.Connect(formation, node.Name)));
        Assert.All(listeners, listener => listener.Ask("SUBSCRIBE", "__keyevent@0__:set"));
        var (keys, large) = (
            Enumerable.Range(0, Keys).Select(i => $"k/{i}").Order().ToArray(),
            new string('x', 300_000)
        );
        foreach (var key in keys)
            await client.PutAsync(key, large);

        var hosted = new List<string>();
        foreach (var (node, listener) in formation.Nodes.Zip(listeners))
        {
            Assert.Equal(keys, keys.Select(_ => listener.Read().Split('|')[^1]).Order());
            listener.Dispose();
            using var redis = await Collections.Connect(formation, node.Name);
            Assert.Equal($":{Keys}", redis.Ask("DBSIZE"));
            foreach (var key in keys)
                Assert.Contains(
                    large,
                    await Get(node, $"kv-store/v1/kv/{key}?consistency=stale"),
                    StringComparison.Ordinal
                );
            Assert.Equal(Keys, (await Get(node, "state/export")).Count(letter => letter == '\n'));

            var listed = await Watch(formation, node.Name).Take(Keys).ToArrayAsync();
            Assert.Equal(
                keys.Select(key => (key, large)),
                listed.Select(e => (e.Key, $"{e.Value}")).OrderBy(e => e.Key)
            );
            if (node.Name == Entry)
                continue;
            var own = JsonSerializer.Deserialize<Dictionary<string, string>>(
                await Get(formation.Node(Entry), $"state?replica={node.Name}")
            )!;
            // As in Redis, an empty database has no line.
            Assert.Matches(own.Count > 0 ? $"db0:keys={own.Count}," : @"# Keyspace\s*$", redis.Ask("INFO", "keyspace"));
            hosted.AddRange(own.Keys);
        }
        Assert.Equal(keys, hosted.Order());

        Task<string> Get(RunningNode node, string path) => formation.Http.GetStringAsync($"{node.Http}/{path}");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Suite", "Full")]
    public async Task Watches_and_blocked_clients_miss_nothing_while_replicas_move(int copies)
    {
        await using var formation = await Start(copies);
        using var client = new FailoverClient(formation.Node(Entry).Http);
        using var enough = new CancellationTokenSource();
        var keys = Enumerable.Range(0, Keys).Select(i => $"k/{i}").ToArray();
        await Task.WhenAll(keys.Select(key => client.PutAsync(key, 0)));
        var watches = Array.ConvertAll([Entry, "app2"], node => Watch(formation, node).GetAsyncEnumerator());
        foreach (var watch in watches.SelectMany(watch => Enumerable.Repeat(watch, Keys)))
            Assert.True(await watch.MoveNextAsync());
        var blocked = await Task.WhenAll(keys.Select(_ => Collections.Connect(formation, "app2")));
        foreach (var (i, consumer) in blocked.Index())
            consumer.Send("BLPOP", $"queue{i}", "0");

        var (counting, following) = (Task.WhenAll(keys.Select(Count)), Task.WhenAll(watches.Select(Follow)));
        (await formation.Run("node", "add", "app4")).Succeeded();
        (await formation.Run("node", "remove", "app1")).Succeeded();
        if (copies > 1)
            formation.Kill("app3");
        await enough.CancelAsync();
        var total = (await counting).Sum();
        await Task.WhenAll(keys.Select(key => client.DeleteAsync(key)));

        Assert.Equal([total, total], await following.WaitAsync(MaxWait));
        using var producer = await Collections.Connect(formation, Entry);
        foreach (var (i, consumer) in blocked.Index())
        {
            producer.Ask("RPUSH", $"queue{i}", "job");
            Assert.EndsWith("|job", consumer.Read(), StringComparison.Ordinal);
            consumer.Dispose();
        }

        async Task<long> Count(string key)
        {
            for (var count = 1L; ; count++)
            {
                Assert.Equal(count, await client.AddAsync(key));
                if (enough.IsCancellationRequested)
                    return count;
            }
        }

        async Task<long> Follow(IAsyncEnumerator<(string Key, JsonElement Value)> watch)
        {
            await using var ending = watch;
            var (last, changes) = (keys.ToDictionary(key => key, _ => 0L), 0L);
            while (last.Count > 0)
            {
                Assert.True(await watch.MoveNextAsync());
                var (key, value) = watch.Current;
                if (value.ValueKind != JsonValueKind.Null)
                    Assert.Equal(++last[key], value.GetInt64());
                else if (last.Remove(key, out var count))
                    changes += count;
            }
            return changes;
        }
    }

    private static async Task<LocalFormation> Start(int copies)
    {
        var formation = await LocalFormation.Start(
            "--nodes",
            "3",
            "--partitions",
            $"{Partitions}",
            "--set",
            $"failover.replication.copies={copies}"
        );
        await formation.Until(
            Entry,
            // A node that starts after the bootstrap receives its share by moves.
            cluster =>
                cluster.AllServe(copies)
                && Enumerable.Range(0, Partitions).SelectMany(p => cluster.InSync(p)).CountBy(node => node).ToArray()
                    is { Length: 3 } shares
                && shares.Max(s => s.Value) - shares.Min(s => s.Value) <= 1,
            $"each partition has {copies} copies, and each node its share",
            MaxWait
        );
        return formation;
    }

    /// <summary>One connection, so that no client library hides an interruption.</summary>
    private static async IAsyncEnumerable<(string Key, JsonElement Value)> Watch(LocalFormation formation, string node)
    {
        await using var body = await formation.Http.GetStreamAsync($"{formation.Node(node).Http}/events?prefix=k/");
        await foreach (var item in SseParser.Create(body).EnumerateAsync())
        {
            Assert.NotEqual("gap", item.EventType);
            if (item.EventType == "key" && JsonSerializer.Deserialize<JsonElement>(item.Data) is var change)
                yield return (change.GetProperty("key").GetString()!, change.GetProperty("value"));
        }
    }
}
