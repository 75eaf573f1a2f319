using Akka.Cluster;
using Failover.Node.Hosting;

namespace Failover.MultiNode;

/// <summary>Which node starts the Akka.NET cluster after a full restart.</summary>
public sealed class ClusterEntrySpecs : MultiNodeSpec
{
    /// <summary>When its timeout ends, the first seed starts a cluster without asking again.</summary>
    [Fact]
    public async Task No_node_starts_a_cluster_while_the_first_seed_waits_for_an_absent_one()
    {
        await using var formation = await StartFormation();
        foreach (var node in formation.Running.ToArray())
            await formation.Kill(node);
        formation.LoseDisk("monitor1");
        formation.Plan = formation.Plan.With(
            "akka.cluster.seed-node-timeout = 5 s",
            formation.SeedsWith($"akka.tcp://failover@127.0.0.1:{FreePort.Take()}")
        );

        await formation.Start("monitor1");
        await formation.StartAll();
        await formation.AwaitMembers();

        var first = Cluster.Get(formation["monitor1"].System).SelfMember;
        Assert.All(["app1", "app2"], app =>
            Assert.True(first.IsOlderThan(Cluster.Get(formation[app].System).SelfMember), $"{app} is older")
        );
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_node_in_a_second_cluster_restarts_and_joins_the_majority()
    {
        await using var formation = await StartFormation();
        await formation.AwaitMembers();
        foreach (var node in formation.Running.ToArray())
            await formation.Kill(node);
        await formation.Start("app1");
        var (stray, second) = (formation["app1"], Cluster.Get(formation["app1"].System));
        stray.SetIsolated(true);
        await second.JoinAsync(second.SelfAddress);
        await formation.StartAll();
        await AwaitAssertAsync(() => Assert.Equal(2, Cluster.Get(formation["monitor1"].System).State.Members.Count));
        stray.SetIsolated(false);
        var writer = formation.StartWriter("monitor1");
        await writer.ExpectWrites(20);

        await AwaitAssertAsync(() => Assert.Contains(formation.AlarmsOf("monitor1"), IsSplit));
        await formation.ExpectExit(stray);
        await formation.Kill("app1");
        await formation.Start("app1");

        Assert.Equal(ExitReason.Removed, stray.ExitReason);
        await formation.AwaitMembers();
        await writer.ExpectWrites(20);
        await writer.Stop();
        await formation.AwaitInSync();
        await formation.AwaitEntries(writer.Acknowledged, "app1", "app2");
        await AwaitAssertAsync(() => Assert.DoesNotContain(formation.AlarmsOf("monitor1"), IsSplit));

        static bool IsSplit(string alarm) =>
            alarm.StartsWith("app1: it is in a separate Akka.NET cluster", StringComparison.Ordinal);
    }
}
