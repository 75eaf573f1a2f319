using System.Diagnostics;
using StackExchange.Redis;

namespace Failover.EndToEnd;

/// <summary>The client library that most .NET programs use for Redis, against a formation.</summary>
[Collection(StandardFormation.Name)]
public sealed class RedisTests(StandardFormation standard)
{
    /// <param name="service">The name that the client asks Sentinels for; null: it is told the servers.</param>
    [Theory]
    [InlineData(null)]
    [InlineData("data")]
    public async Task A_client_of_Redis_goes_on_after_the_primary_was_killed_and_misses_nothing(string? service)
    {
        var (formation, before) = await standard.Whole();
        await using var redis = await Connect(
            service,
            [.. formation.Nodes.OrderBy(node => node.Name != before.Primary()).Select(node => node.Redis)]
        );
        await using var bystander = await Connect(null, formation.Node(Entry).Redis);
        var (map, counters) = (redis.GetDatabase(), bystander.GetDatabase());

        Assert.True(await map.StringSetAsync("color", "grün"));
        Assert.False(await map.StringSetAsync("color", "rot", when: When.NotExists));
        byte[] bytes = [0, 255, 128];
        await map.StringSetAsync("bytes", bytes);
        Assert.Equal(bytes, await map.StringGetAsync("bytes"));
        var together = map.CreateTransaction();
        together.AddCondition(Condition.StringEqual("color", "grün"));
        var length = together.StringAppendAsync("color", "er");
        Assert.True(await together.ExecuteAsync());
        Assert.Equal(7, await length);

        var (taken, second) = (Stopwatch.StartNew(), TimeSpan.FromSeconds(1));
        Assert.True(await map.LockTakeAsync("lock", "mine", second));
        for (var i = 0; i < 200; i++)
        {
            if (i == 50)
                formation.Kill(before.Primary()!);
            while (!await Writes(map, i))
                await formation.Until(Entry, c => c.Epoch() > before.Epoch() && c.Serves(), "successor", MaxWait);
            // Its node lives: that sends again what the primary had carried out and not answered.
            Assert.Equal(i + 1, await counters.StringIncrementAsync($"counter-{service}"));
        }

        for (var i = 0; i < 200; i++)
            Assert.Equal(i, (int)await map.StringGetAsync($"key-{i}"));
        // The lock was another primary's, and frees itself all the same: not before its time.
        while (!await counters.LockTakeAsync("lock", "yours", second))
            await Task.Delay(20);
        Assert.True(taken.Elapsed >= second, $"the lock was free after {taken.Elapsed}");
        Assert.False(await map.LockReleaseAsync("lock", "mine"));
        // As most libraries for locks do it.
        const string free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
        Assert.Equal(1, (int)await counters.ScriptEvaluateAsync(free, ["lock"], ["yours"]));
    }

    [Fact]
    public async Task Subscribers_are_counted_at_all_nodes()
    {
        var (formation, _) = await standard.Whole();
        await using var listener = await Connect(null, formation.Node("app1").Redis);
        await using var other = await Connect(null, formation.Node("app2").Redis);
        await listener.GetSubscriber().SubscribeAsync(RedisChannel.Literal("news"), (_, _) => { });

        // Servers that share work count each other by this.
        var counted = (RedisResult[])(await other.GetDatabase().ExecuteAsync("PUBSUB", "NUMSUB", "news"))!;
        var channels = (string[])(await other.GetDatabase().ExecuteAsync("PUBSUB", "CHANNELS", "new*"))!;

        Assert.Equal(("news", 1), ((string?)counted[0], (int)counted[1]));
        Assert.Equal(["news"], channels);
    }

    private static Task<ConnectionMultiplexer> Connect(string? service, params string[] nodes)
    {
        var options = ConfigurationOptions.Parse(string.Join(',', nodes));
        options.AbortOnConnectFail = false;
        options.ServiceName = service;
        // Otherwise what meets the dying connection waits for that very node until it times out.
        options.BacklogPolicy = BacklogPolicy.FailFast;
        return ConnectionMultiplexer.ConnectAsync(options);
    }

    private static async Task<bool> Writes(IDatabase map, int i)
    {
        try
        {
            return await map.StringSetAsync($"key-{i}", i);
        }
        catch (RedisException)
        {
            // Not acknowledged: the connection to the dead node broke.
            return false;
        }
    }
}
