using Akka.Cluster;

namespace Failover.MultiNode;

/// <summary>Which node starts the Akka.NET cluster after a full restart.</summary>
public sealed class ClusterEntrySpecs
{
    /// <summary>When its timeout ends, the first seed starts a cluster without asking again. A second one would never merge with it.</summary>
    [Fact]
    public async Task No_node_starts_a_cluster_while_the_first_seed_waits_for_an_absent_one()
    {
        await using var formation = await Formation.Found();
        foreach (var node in formation.Running.ToArray())
            await formation.Kill(node);
        formation.LoseDisk("monitor1");
        formation.Plan = formation.Plan.With(
            "akka.cluster.seed-node-timeout = 5 s",
            formation.SeedsWith($"akka.tcp://failover@127.0.0.1:{FreePort.Take()}")
        );

        await formation.Start("monitor1");
        await formation.StartAll();
        await formation.UntilAllAreMembers();

        var first = Cluster.Get(formation["monitor1"].System).SelfMember;
        Assert.All(
            ["app1", "app2"],
            app => Assert.True(first.IsOlderThan(Cluster.Get(formation[app].System).SelfMember), $"{app} is older")
        );
    }
}
