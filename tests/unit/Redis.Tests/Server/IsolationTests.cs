namespace Failover.Redis.Tests.Server;

/// <summary>What Redis clients see of a node without a majority.</summary>
public sealed class IsolationTests
{
    private const string Reason = "app1 cannot reach a majority of the voters";

    [Fact]
    public async Task Idle_blocked_and_subscribed_clients_are_disconnected()
    {
        using var server = new TestServer();
        var (idle, blocked, subscriber) = (server.Connect(), server.Connect(), server.Connect());
        idle.Ask("PING");
        blocked.Say("PING\r\nBRPOP jobs 0\r\n");
        subscriber.Ask("SUBSCRIBE", "news");

        await server.SetIsolated(true);

        Assert.All([idle, blocked, subscriber], IsClosed);
    }

    [Theory]
    [InlineData("SET k v")]
    [InlineData("GET k")]
    [InlineData("MULTI")]
    [InlineData("PUBLISH news text")]
    [InlineData("PING")]
    public async Task A_command_is_refused_and_ends_the_connection(string command)
    {
        using var server = new TestServer();
        await server.SetIsolated(true);

        Assert.Equal($"-MASTERDOWN {Reason}", server.Client.Say($"{command}\r\nSET k v\r\n"));
        IsClosed(server.Client);
        Assert.Null(server.Node.Find("k"));
    }

    [Fact]
    public async Task A_subscription_gets_no_reply_so_that_its_client_repeats_it()
    {
        using var server = new TestServer();
        await server.SetIsolated(true);

        server.Client.Send("SUBSCRIBE", "news");

        IsClosed(server.Client);
    }

    [Fact]
    public async Task The_node_is_a_replica_without_a_master_until_it_has_a_majority()
    {
        using var server = new TestServer();
        await server.SetIsolated(true);

        Assert.Equal("*5|$5|slave|$1|?|:0|$7|connect|:-1", server.Run("ROLE"));
        Assert.Matches("(?s)role:slave.*master_link_status:down", server.Run("INFO replication"));
        Assert.Contains("role|$7|replica", server.Run("HELLO"), StringComparison.Ordinal);

        await server.SetIsolated(false);

        IsClosed(server.Client);
        Assert.Equal("*3|$6|master|:0|*0", server.Connect().Ask("ROLE"));
        Assert.Equal("+OK", server.Connect().Ask("SET", "k", "v"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_Sentinel_that_is_cut_off_from_the_majority_or_the_primary_names_no_master(bool isIsolated)
    {
        using var server = new TestServer();
        var now = Formations.Standby();
        server.Node.Current = now with
        {
            Nodes = now.Nodes.SetItem(2, now.Nodes[2] with { Reachability = "unreachable" }),
            Partitions = [now.Partitions[0] with { IsBlocked = !isIsolated }],
        };
        await server.SetIsolated(isIsolated);

        Assert.Equal(
            "*-1|*0|-MASTERDOWN app1 cannot reach the master: ask another Sentinel",
            server.Run("SENTINEL get-master-addr-by-name data|SENTINEL masters|SENTINEL master data")
        );
    }

    [Fact]
    public async Task In_cluster_mode_the_cluster_is_down_and_there_is_no_slot_map()
    {
        using var server = new TestServer(isCluster: true);
        server.Node.Topology = Topologies.Of(["app2"], "app1");
        await server.SetIsolated(true);

        Assert.Contains("cluster_state:fail", server.Run("CLUSTER INFO"), StringComparison.Ordinal);
        Assert.All(["CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES", "HELLO 3", "SET k v"], command =>
            Assert.StartsWith(
                $"-CLUSTERDOWN {Reason}",
                server.Connect().Ask(command.Split(' ')),
                StringComparison.Ordinal
            )
        );
    }

    private static void IsClosed(RedisConversation client) => Assert.Throws<EndOfStreamException>(client.Read);
}
