using Failover.Core.Store;
using Failover.Node.Redis;
using Failover.Redis.Execution;
using Failover.Redis.Routing;
using Failover.Redis.Tests.Differential;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Redis.Tests.Routing;

/// <summary>This node is app1. Of 3 partitions, "b" is in the first, "c" in the second and "a" in the third.</summary>
public sealed class ClusterTests : IDisposable
{
    private readonly TestServer _server = new(partitions: 3, isCluster: true);

    public ClusterTests() => Lead(["app1", "app2", "app1"], "app1", "app2", "monitor1");

    public void Dispose() => _server.Dispose();

    [Fact]
    public void Without_the_setting_there_is_no_cluster()
    {
        using var plain = new TestServer(partitions: 3);
        plain.Node.Topology = _server.Node.Topology;

        Assert.StartsWith("-ERR unknown command 'CLUSTER'", plain.Run("CLUSTER SLOTS"), StringComparison.Ordinal);
        Assert.Equal("+OK|+OK|*1|$-1", plain.Run("SET c 1|SELECT 1|COMMAND INFO cluster"));
        Assert.Contains("cluster_enabled:0", plain.Run("INFO cluster"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_slots_of_each_partition_belong_to_its_primary()
    {
        var id = _server.Run("CLUSTER MYID")[4..];
        var lines = _server.Run("CLUSTER NODES").Split('|')[1].Split('\n').Select(line => line[40..]);

        Assert.Equal(
            [
                " 127.0.0.1:7001@0 myself,master - 0 0 9 connected 0-5461 10923-16383",
                " 127.0.0.1:7002@0 master - 0 0 9 connected 5462-10922",
                " 127.0.0.1:7003@0 master - 0 0 9 connected",
            ],
            lines
        );
        Assert.StartsWith(
            $"*3|*3|:0|:5461|*4|$9|127.0.0.1|:7001|$40|{id}|*0|*3|:5462|",
            _server.Run("CLUSTER SLOTS"),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            $"*3|*4|$5|slots|*4|:0|:5461|:10923|:16383|$5|nodes|*1|*14|$2|id|$40|{id}|",
            _server.Run("CLUSTER SHARDS"),
            StringComparison.Ordinal
        );
        Assert.Equal(":15495|+OK", _server.Run("CLUSTER KEYSLOT x{a}|READONLY"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(1000)]
    [InlineData(1024)]
    public void The_ranges_are_the_released_mapping(int partitions)
    {
        ClusterNode[] owners = [.. Enumerable.Range(0, partitions).Select(p => new ClusterNode("", "", p))];

        var bySlot = new SlotMap(owners[0], owners, owners, 0)
            .Ranges()
            .SelectMany(r => Enumerable.Repeat(r.Owner.Port, r.Last - r.First + 1));

        Assert.Equal(Enumerable.Range(0, HashSlot.Count).Select(slot => slot * partitions / HashSlot.Count), bySlot);
    }

    [Fact]
    public void A_key_of_another_primary_is_redirected()
    {
        const string moved = "-MOVED 7365 127.0.0.1:7002";

        Assert.Equal($"+OK|{moved}|{moved}|{moved}", _server.Run("SET a 1|SET c 1|WATCH c|EVAL return 1 c"));
        Assert.Equal(
            $"+OK|{moved}|-EXECABORT Transaction discarded because of previous errors.",
            _server.Run("MULTI|INCR c|EXEC")
        );
        Assert.Equal("+OK|-ERR SELECT is not allowed in cluster mode", _server.Run("SELECT 0|SELECT 1"));
        Assert.Null(_server.Node.Find("c"));
    }

    [Fact]
    public void Commands_that_clients_send_to_every_master_cover_its_own_slots()
    {
        foreach (var key in (string[])["a", "b", "c"])
            _server.Node.Put(key, "1");

        Assert.Equal(":2|*2|$1|b|$1|a", _server.Run("DBSIZE|KEYS *"));
        Assert.Equal("*2|$10|8589934592|*1|$1|b|*2|$1|0|*1|$1|a", _server.Run("SCAN 0|SCAN 8589934592"));
        Assert.Contains("db0:keys=2,", _server.Run("INFO keyspace"), StringComparison.Ordinal);
        Assert.Equal("+OK|$-1", _server.Run("FLUSHALL|RANDOMKEY"));
        Assert.NotNull(_server.Node.Find("c"));

        Lead(["app2", "app2", "app2"], "app1", "app2");
        Assert.Equal(":0|*0|*2|$1|0|*0|$-1", _server.Run("DBSIZE|KEYS *|SCAN 0|RANDOMKEY"));
    }

    [Fact]
    public void A_node_serves_the_key_of_another_primary_while_the_map_is_settling()
    {
        Assert.StartsWith("-MOVED", _server.Run("SET c 1"), StringComparison.Ordinal);

        Lead(["app2", "app2", "app1"], "app1", "app2", "monitor1");

        Assert.Equal("+OK", _server.Run("SET c 1"));
    }

    [Fact]
    public void A_live_node_stands_in_for_a_dead_primary_and_the_map_settles_after_a_while()
    {
        var time = new FakeTimeProvider();
        var maps = new SlotMaps(_server.Node, time);
        Assert.False(maps.Current!.IsSettling);

        Lead(["app1", "app2", "app1"], "app1", "monitor1");
        Assert.Equal([0, 1, 2], maps.Current.OwnPartitions);
        Assert.True(maps.Current.IsSettling);

        time.Advance(SlotMaps.SettlesIn);
        Assert.False(maps.Current.IsSettling);
    }

    [RealRedisTheory]
    [InlineData(1)]
    public void Key_positions_are_those_of_Redis(int seed)
    {
        using var real = new RealRedis();
        using var redis = RedisConversation.Open(real.Address);
        foreach (var spec in CommandTable.All.Where(spec => spec.Subcommands is null && spec.Name != "SENTINEL"))
            Assert.Equal(Positions(redis, spec.Name), Positions(_server.Client, spec.Name));

        var requests = new RandomRequests(
            seed,
            [.. RandomRequests.OnKeys, .. CollectionRequests.ByType.Values.SelectMany(forms => forms)]
        );
        for (var i = 0; i < 3000; i++)
        {
            // SORT's STORE is not reported. Redis also finds keys in some requests that it rejects.
            string[] question = ["COMMAND", "GETKEYS", .. requests.Next()];
            if (
                redis.Ask(question) is ['*', ..] keys
                && !question[2].Equals("SORT", StringComparison.OrdinalIgnoreCase)
                && redis.Ask("MULTI") + redis.Ask(question[2..]) + redis.Ask("EXEC") is var reply
                && !reply.Contains("-ERR", StringComparison.Ordinal)
                && !reply.Contains("-WRONGTYPE", StringComparison.Ordinal)
            )
                Assert.Equal(
                    $"{string.Join(' ', question)}: {keys}",
                    $"{string.Join(' ', question)}: {_server.Client.Ask(question)}"
                );
        }

        // The arity, and the first key, last key and step.
        static string Positions(RedisConversation server, string name) =>
            $"{name} {string.Join(' ', server.Ask("COMMAND", "INFO", name).Split('|').Where(part => part is [':', ..]).Take(4))}";
    }

    private void Lead(string[] primaries, params string[] live) =>
        _server.Node.Topology = Topologies.Of(primaries, live);
}
