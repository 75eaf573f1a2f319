using Failover.Formation;

namespace Failover.EndToEnd;

[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class WarmUpTests
{
    [Fact]
    public async Task A_node_warms_up_on_private_data_unless_it_has_crashed()
    {
        await using var formation = await LocalFormation.Start();
        var empty = await formation.StateOf("app2");
        formation.Configure("failover.warm-up=1m");

        await formation.StopNode("app2");
        await formation.StartNode("app2");
        await formation.Whole(TimeSpan.FromMinutes(1));
        Assert.Matches("Warmed up with [1-9][0-9]{2,} requests", formation.LogOf("app2"));
        Assert.Matches("app2 is warming up: [0-9]+ requests", formation.LogOf("app2"));
        Assert.Equal(empty, await formation.StateOf("app2"));

        formation.Kill("app2");
        await formation.ProcessOf("app2").WaitForExit();
        await formation.StartNode("app2");
        Assert.Single(formation.LogOf("app2").Split('\n'), line =>
            line.Contains("Warming up", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_warm_up_that_reaches_its_limit_is_reported_and_the_node_starts()
    {
        await using var formation = await LocalFormation.Start("--set", "failover.warm-up=1s");

        await formation.Whole(TimeSpan.FromMinutes(1));

        Assert.Contains("failover.warm-up is too short", formation.LogOf("app2"), StringComparison.Ordinal);
    }
}
