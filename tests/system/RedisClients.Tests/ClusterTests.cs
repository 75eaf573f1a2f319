using StackExchange.Redis;

namespace Failover.RedisClients.Tests;

[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class ClusterTests
{
    private const int Keys = 200;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_cluster_client_finds_the_primaries_and_follows_a_failover()
    {
        await using var formation = await LocalFormation.Start(
            "--partitions",
            "4",
            "--set",
            "failover.redis.cluster = on"
        );
        var before = await formation.Whole(Timeout);
        var options = ConfigurationOptions.Parse($"{formation.Node("monitor1").Redis},allowAdmin=true");
        options.BacklogPolicy = BacklogPolicy.FailFast;
        await using var redis = await ConnectionMultiplexer.ConnectAsync(options);
        var database = redis.GetDatabase();
        var keys = Enumerable.Range(0, Keys).Select(i => (RedisKey)$"key-{i}").ToArray();

        Assert.All(redis.GetServers(), server => Assert.Equal(ServerType.Cluster, server.ServerType));
        await Task.WhenAll(redis.GetServers().Select(server => server.FlushDatabaseAsync()));
        foreach (var key in keys)
            await database.StringSetAsync(key, 0, flags: CommandFlags.NoRedirect);
        var sizes = await Task.WhenAll(redis.GetServers().Select(server => server.DatabaseSizeAsync()));
        Assert.Equal((Keys, 2), (sizes.Sum(), sizes.Count(size => size > 0)));

        formation.Kill(before.Primary()!);
        await formation.Until(
            "monitor1",
            c => c.Epoch() > before.Epoch() && c.Serves(),
            "there is a successor",
            Timeout
        );
        foreach (var key in keys)
            await database.StringIncrementAsync(key);
        // This client learns of a new owner from a redirected command, but cannot follow a redirection inside a transaction.
        // A command that is forwarded while the slot map settles tells it nothing.
        foreach (var key in keys)
            await UntilRedirects(redis.GetServer($"{formation.Node("monitor1").Redis}"), key);
        foreach (var key in keys)
        {
            var transaction = database.CreateTransaction();
            _ = transaction.StringIncrementAsync(key);
            await database.StringIncrementAsync(key);
            Assert.True(await transaction.ExecuteAsync());
            Assert.Equal(3, (int)await database.ScriptEvaluateAsync("return redis.call('get', KEYS[1])", [key]));
        }

        var listed = redis.GetServers().Where(server => server.IsConnected).SelectMany(server => server.Keys());
        Assert.Equal(keys.Select(key => $"{key}").Order(), listed.Select(key => $"{key}").Order());
    }

    private static async Task UntilRedirects(IServer server, RedisKey key)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (true)
        {
            try
            {
                await server.ExecuteAsync(0, "GET", [key], CommandFlags.NoRedirect);
            }
            catch (RedisServerException moved) when (moved.Message.Contains("MOVED", StringComparison.Ordinal))
            {
                return;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), timeout.Token);
        }
    }
}
