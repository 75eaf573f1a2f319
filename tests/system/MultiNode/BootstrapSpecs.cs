using Failover.Core.Consensus;

namespace Failover.MultiNode;

public sealed class BootstrapSpecs : MultiNodeSpec
{
    [Fact]
    public async Task A_formation_founds_itself()
    {
        await using var formation = await StartFormation(atOnce: true);

        Assert.Equal(DecisionKind.Created, formation.State.History[0].Kind);
        Assert.Equal(new Epoch(1), formation.View.Epoch);
        Assert.Equal("monitor1", await formation.AwaitMonitor());
        Assert.Single(formation.Names.Select(n => formation.ProbeOf(n).State!.Formation).Distinct());
    }

    [Fact]
    public async Task A_write_on_any_node_is_on_both_replicas()
    {
        await using var formation = await StartFormation();

        foreach (var node in formation.Names)
            await formation.Put(node, $"from-{node}", "1");

        KeyValuePair<string, string>[] written =
        [
            .. formation.Names.Select(n => new KeyValuePair<string, string>($"from-{n}", "1")),
        ];
        Assert.Equal(written.OrderBy(e => e.Key), await formation.Map("primary"));
        await formation.AwaitEntries(written, "app1", "app2");
    }
}
