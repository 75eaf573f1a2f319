namespace Failover.Redis.Tests.Routing;

/// <summary>Commands without keys, after partitions have left this node, app1. "b" is in partition 0, "c" in 1 and "a" in 2.</summary>
public sealed class OutdatedSlotMapTests : IDisposable
{
    private readonly TestServer _server = new(partitions: 3, isCluster: true);

    public OutdatedSlotMapTests() => Array.ForEach(["a", "b", "c"], key => _server.Node.Put(key, "1"));

    private string Left => string.Concat(((string[])["a", "b", "c"]).Where(key => _server.Node.Find(key) is not null));

    public void Dispose() => _server.Dispose();

    [Fact]
    public void A_former_primary_covers_its_slots_for_a_client_that_does_not_know_the_new_one()
    {
        Lead("app1", "app1", "app1");
        _server.Run("PING");
        Lead("app2", "app2", "app2");

        Assert.Equal(":3|*3|$1|b|$1|c|$1|a|+OK", _server.Run("DBSIZE|KEYS *|FLUSHDB"));
        Assert.Equal("", Left);
    }

    [Fact]
    public void A_flush_also_covers_a_single_partition_that_has_moved_to_such_a_node()
    {
        Lead("app1", "app1", "monitor1");
        _server.Run("PING");
        Lead("app1", "app2", "monitor1");

        Assert.Equal(":1|+OK", _server.Run("DBSIZE|FLUSHALL"));
        Assert.Equal("a", Left);
    }

    [Fact]
    public void Slots_that_have_moved_to_a_master_that_the_client_knows_are_left_to_that_one()
    {
        Lead("app1", "app1", "app2");
        _server.Run("PING");
        Lead("app2", "app2", "app2");

        Assert.Equal(":0|+OK", _server.Run("DBSIZE|FLUSHDB"));
        Assert.Equal("abc", Left);
    }

    [Fact]
    public void A_client_that_has_refreshed_its_map_flushes_only_the_current_slots()
    {
        Lead("app1", "app1", "app1");
        _server.Run("PING");
        Lead("app1", "app2", "app2");

        _server.Run("CLUSTER SLOTS|FLUSHDB");

        Assert.Equal("ac", Left);
    }

    [Fact]
    public void A_former_primary_refuses_the_flush_of_a_new_connection_unless_that_knows_all_nodes()
    {
        Lead("app1", "app1", "app1");
        Lead("app2", "app2", "app2");

        Assert.StartsWith(":0|-READONLY", _server.Run("DBSIZE|FLUSHDB"), StringComparison.Ordinal);
        Assert.EndsWith("+OK", _server.Run("CLUSTER NODES|FLUSHDB"), StringComparison.Ordinal);
        Assert.Equal("abc", Left);
    }

    [Fact]
    public void A_node_that_never_was_a_primary_has_nothing_to_flush()
    {
        Lead("app2", "app2", "app2");

        Assert.Equal("+OK", _server.Run("FLUSHDB"));
        Assert.Equal("abc", Left);
    }

    private void Lead(params string[] primaries)
    {
        _server.Node.Topology = Topologies.Of(primaries, Topologies.All);
        _server.Connections.Refresh();
    }
}
