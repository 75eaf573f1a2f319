using Akka.Cluster;
using Akka.Remote;
using Failover.Core.Consensus;
using Failover.Node.Hosting;

namespace Failover.MultiNode;

/// <summary>What becomes of a node that leaves the cluster, or is taken out of it.</summary>
public sealed class LeaveSpecs : MultiNodeSpec
{
    [Fact]
    public async Task A_primary_that_is_told_to_leave_hands_over_first_and_ends_and_can_come_back()
    {
        await using var formation = await StartFormation();
        var (primary, standby) = (formation.Primary, formation.Standby);
        var writer = formation.StartWriter("monitor1");
        await writer.ExpectWrites(20);
        var leaving = formation[primary];
        await formation.AwaitMembers();

        Cluster.Get(formation["monitor1"].System).Leave(Cluster.Get(leaving.System).SelfAddress);
        await formation.ExpectExit(leaving);

        Assert.Equal(ExitReason.Left, leaving.ExitReason);
        await formation.Stop(primary);
        await writer.ExpectWrites(20);
        await writer.Stop();
        Assert.Equal((standby, new Epoch(2)), (formation.Primary, formation.View.Epoch));
        Assert.Equal(
            $"{primary} is stopping",
            Assert.Single(formation.State.History, e => e.Kind == DecisionKind.Switchover).Reason
        );

        await formation.Start(primary);
        await formation.AwaitInSync();
        await formation.AwaitEntries(writer.Acknowledged, "app1", "app2");
    }

    [Fact]
    public async Task Of_two_replicas_that_leave_at_once_one_with_all_writes_asks_for_a_restart()
    {
        await using var formation = await StartFormation();
        var writer = formation.StartWriter("monitor1");
        await writer.ExpectWrites(20);
        await writer.Stop();
        await formation.AwaitMembers();
        string[] names = ["app1", "app2"];
        var nodes = Array.ConvertAll(names, name => formation[name]);

        foreach (var cluster in nodes.Select(node => Cluster.Get(node.System)))
            cluster.Leave(cluster.SelfAddress);
        await Task.WhenAll(nodes.Select(formation.ExpectExit));

        var restarted = names.Where((_, i) => nodes[i].ExitReason == ExitReason.Removed).ToArray();
        Assert.NotEmpty(restarted);
        foreach (var name in names)
            await formation.Stop(name);
        foreach (var name in restarted)
            await formation.Start(name);
        await formation.AwaitEntries(writer.Acknowledged, restarted);
    }

    [Fact]
    public async Task A_primary_that_is_taken_out_though_it_lives_ends_and_nothing_is_lost()
    {
        await using var formation = await StartFormation();
        await formation.AwaitMonitor();
        var primary = formation.Primary;
        var writer = formation.StartWriter("monitor1");
        await writer.ExpectWrites(20);
        var removed = formation[primary];
        await formation.AwaitMembers();

        Cluster.Get(formation["monitor1"].System).Down(Cluster.Get(removed.System).SelfAddress);
        await formation.ExpectExit(removed);
        // As the end of its process would: nobody listens at its ports any more.
        await formation.Kill(primary);

        Assert.Equal(ExitReason.Removed, removed.ExitReason);
        await formation.ExpectEpochAfter(new Epoch(1));
        await writer.ExpectWrites(20);
        await writer.Stop();
        await formation.Start(primary);
        await formation.AwaitInSync();
        await formation.AwaitEntries(writer.Acknowledged, "app1", "app2");
    }

    [Fact]
    public async Task A_node_that_another_one_has_quarantined_ends_like_one_that_was_taken_out()
    {
        await using var formation = await StartFormation();
        var (quarantined, others) = (formation["app1"], Cluster.Get(formation["app2"].System).SelfAddress);

        quarantined.System.EventStream.Publish(
            new ThisActorSystemQuarantinedEvent(Cluster.Get(quarantined.System).SelfAddress, others)
        );
        await formation.ExpectExit(quarantined);

        Assert.Equal(ExitReason.Removed, quarantined.ExitReason);
    }

    [Fact]
    public async Task A_node_that_stops_says_so()
    {
        await using var formation = await StartFormation();
        var stopped = formation["app1"];

        await formation.Stop("app1");

        Assert.Equal(ExitReason.Stopped, stopped.ExitReason);
    }
}
