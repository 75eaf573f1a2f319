namespace Failover.MultiNode;

/// <summary>The secret that the nodes of a formation share: without it no process can vote, keep a lease alive or be introduced.</summary>
public sealed class SecretSpecs : MultiNodeSpec
{
    private static readonly FormationPlan _two = new(Monitors: 1, Apps: 1);

    private const string Secret = "failover.secret = a-secret-of-these-specs";

    [Fact]
    public async Task A_node_without_the_secret_stays_outside_and_the_others_go_on()
    {
        await using var formation = await StartFormation(new FormationPlan().With(Secret));
        Assert.True(formation.State.IsSigned);
        await formation.Put("app1", "key", "1");

        await formation.Kill("app2");
        formation.Plan = new FormationPlan();
        await formation.Start("app2");

        await AwaitAssertAsync(() =>
            Assert.Contains(formation.AlarmsOf("app1"), a => a.Contains("not signed with failover.secret"))
        );
        await formation.Put("monitor1", "key", "2");
        Assert.Null(formation["app2"].Service.Current.Formation);
        await AwaitAssertAsync(() =>
            Assert.Contains(formation.AlarmsOf("app2"), a => a.Contains("it rejected this node"))
        );

        // Once it knows the secret it is let in.
        await formation.Kill("app2");
        formation.Plan = formation.Plan.With(Secret);
        await formation.Start("app2");
        await formation.AwaitInSync();
        Assert.Equal("2", await formation.Get("app2", "key"));
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_secret_is_introduced_and_changed_node_by_node_while_everything_runs()
    {
        await using var formation = await StartFormation(_two);
        Assert.False(formation.State.IsSigned);

        await ReplaceAll(formation, Secret);
        await formation.ExpectState("all nodes sign", state => state.IsSigned);
        // The first one signs: before the others hear the new one from anybody, all must know it.
        await ReplaceAll(formation, "failover.secret = \"a-secret-of-these-specs another-secret-of-these-specs\"");
        await ReplaceAll(formation, "failover.secret = \"another-secret-of-these-specs a-secret-of-these-specs\"");
        await ReplaceAll(formation, "failover.secret = \"another-secret-of-these-specs\"");

        Assert.Equal("\"monitor1\"", await formation.Get("app1", "last"));
    }

    private static async Task ReplaceAll(Formation formation, string secret)
    {
        formation.Plan = _two.With(secret);
        foreach (var node in formation.Names.Reverse().ToArray())
        {
            await formation.Stop(node);
            await formation.Start(node);
            await formation.AwaitInSync();
            await formation.Put(node, "last", $"\"{node}\"");
        }
    }
}
