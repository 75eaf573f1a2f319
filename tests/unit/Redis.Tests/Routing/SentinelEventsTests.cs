using Failover.Node.Redis;

namespace Failover.Redis.Tests.Routing;

/// <summary>What monitor1 publishes. At first app1 is the primary.</summary>
public sealed class SentinelEventsTests
{
    private readonly SentinelEvents _events = new(new("monitor1"), "data");
    private TimeSpan _now;

    public SentinelEventsTests() => Assert.Empty(Step("app1", Topologies.All));

    [Fact]
    public void A_failover_is_published_in_one_burst()
    {
        Assert.Empty(Step("app1", ["app2", "monitor1"]));

        Assert.Equal(
            [
                "+sdown master data 127.0.0.1 7001",
                "+sdown sentinel app1 127.0.0.1 7001 @ data 127.0.0.1 7001",
                "+odown master data 127.0.0.1 7001 #quorum 1/1",
                "+switch-master data 127.0.0.1 7001 127.0.0.1 7002",
                "+slave slave 127.0.0.1:7001 127.0.0.1 7001 @ data 127.0.0.1 7002",
            ],
            Step("app2", ["app2", "monitor1"])
        );
        Assert.Empty(Step("app2", ["app2", "monitor1"], after: SentinelEvents.DownAfter));
    }

    [Fact]
    public void A_missing_node_is_reported_even_if_the_topology_stays_the_same_object()
    {
        var topology = Topologies.Of(["app1"], "app1", "monitor1");
        Assert.Empty(_events.Step(topology, hasMajority: true, _now));

        var events = _events.Step(topology, hasMajority: true, _now + SentinelEvents.DownAfter);

        Assert.Equal(["+sdown", "+sdown"], events.Select(published => published.Channel));
    }

    [Fact]
    public void A_switchover_reports_no_node_as_down() =>
        Assert.Equal(
            [
                "+switch-master data 127.0.0.1 7001 127.0.0.1 7002",
                "+slave slave 127.0.0.1:7001 127.0.0.1 7001 @ data 127.0.0.1 7002",
            ],
            Step("app2", Topologies.All)
        );

    [Fact]
    public void A_standby_is_down_after_a_second_and_until_it_returns()
    {
        string[] roles =
        [
            "slave 127.0.0.1:7002 127.0.0.1 7002 @ data 127.0.0.1 7001",
            "sentinel app2 127.0.0.1 7002 @ data 127.0.0.1 7001",
        ];
        Assert.Empty(Step("app1", ["app1", "monitor1"]));
        Assert.Empty(Step("app1", Topologies.All, after: SentinelEvents.DownAfter));
        Assert.Empty(Step("app1", ["app1", "monitor1"]));

        Assert.Equal(
            roles.Select(role => $"+sdown {role}"),
            Step("app1", ["app1", "monitor1"], after: SentinelEvents.DownAfter)
        );
        Assert.Equal(roles.Select(role => $"-sdown {role}"), Step("app1", Topologies.All));
    }

    [Fact]
    public void A_node_without_a_majority_blames_no_other()
    {
        Assert.Empty(Step("app1", ["monitor1"]));
        Assert.Empty(Step("app1", ["monitor1"], after: TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void A_new_node_is_announced() =>
        Assert.Equal(
            [
                "+slave slave 127.0.0.1:7000 127.0.0.1 7000 @ data 127.0.0.1 7001",
                "+sentinel sentinel app3 127.0.0.1 7000 @ data 127.0.0.1 7001",
            ],
            Step("app1", [.. Topologies.All, "app3"])
        );

    [Fact]
    public void A_subscriber_with_the_patterns_of_node_redis_learns_of_a_new_primary_at_once()
    {
        using var server = new TestServer();
        server.Node.Topology = Topologies.Of(["app2"], Topologies.All);
        server.Connections.Refresh();
        server.Run("PSUBSCRIBE [-+]odown|PSUBSCRIBE +slave");

        server.Node.Topology = Topologies.Of(["app1"], "app1", "monitor1");
        server.Node.Raise(new("view", default, server.Node.Self, ""));

        Assert.Contains("|+odown|", server.Client.Read(), StringComparison.Ordinal);
        Assert.Contains("|slave 127.0.0.1:7002 ", server.Client.Read(), StringComparison.Ordinal);
    }

    private string[] Step(string primary, string[] live, TimeSpan after = default) =>
        [
            .. _events
                .Step(Topologies.Of([primary], live), hasMajority: live.Length > 1, _now += after)
                .Select(published => $"{published.Channel} {published.Message}"),
        ];
}
