using System.Net.Sockets;
using StackExchange.Redis;

namespace Failover.EndToEnd;

/// <summary><c>up --garnet</c>, with the client library that most .NET programs use.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class GarnetTests
{
    [GarnetFact]
    public async Task A_list_goes_on_at_the_next_primary_when_node_and_server_are_killed()
    {
        await using var formation = await LocalFormation.Start("--garnet");
        var before = await formation.Until("monitor1", c => c.Serves(), "a primary serves", MaxWait);
        var (first, second) = before.Primary() == "app1" ? ("app1", "app2") : ("app2", "app1");
        var options = ConfigurationOptions.Parse($"{formation.Node(first).Garnet},{formation.Node(second).Garnet}");
        options.AbortOnConnectFail = false;
        options.BacklogPolicy = BacklogPolicy.FailFast;
        // It asks for the roles when a server comes back, and that one has none yet. By default it asks again after a minute.
        options.ConfigCheckSeconds = 1;
        await using var redis = await ConnectionMultiplexer.ConnectAsync(options);
        var list = redis.GetDatabase();
        for (var i = 1; i <= 100; i++)
            Assert.Equal(i, await list.ListRightPushAsync("list", i));
        // A write is answered before the standby has it.
        await Until(async () => await Copied(list) == 100, "it has all");

        formation.Kill(first);
        // The server outlives its node for a moment, and could acknowledge the next write without replicating it.
        await Until(async () => !await Listens(formation.Node(first).Garnet!), "the server ends with its node");
        await Until(async () => await Push(list, 101), "the next primary takes writes");

        await formation.StartNode(first);
        await Until(async () => await Copied(list) == 101, "the former primary follows");
        // Until its client has read the servers' roles anew, it may ask the former primary.
        RedisValue[]? all = null;
        await Until(async () => (all = await All(list)) is not null, "the next primary is asked");
        Assert.Equal(Enumerable.Range(1, 101), all!.Select(value => (int)value));

        (await formation.Run("down")).Succeeded();
        foreach (var server in new[] { first, second })
            await Until(async () => !await Listens(formation.Node(server).Garnet!), "the servers end");
    }

    private static async Task<bool> Push(IDatabase list, int number)
    {
        try
        {
            return await list.ListRightPushAsync("list", number) == number;
        }
        catch (RedisException)
        {
            // It is not answered by anybody yet.
            return false;
        }
    }

    private static async Task<long> Copied(IDatabase list)
    {
        try
        {
            return await list.ListLengthAsync("list", CommandFlags.DemandReplica);
        }
        catch (RedisException)
        {
            return 0;
        }
    }

    private static async Task<RedisValue[]?> All(IDatabase list)
    {
        try
        {
            return await list.ListRangeAsync("list");
        }
        catch (RedisServerException)
        {
            return null;
        }
    }

    private static async Task<bool> Listens(string address)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(address.Split(':')[0], int.Parse(address.Split(':')[1]));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
