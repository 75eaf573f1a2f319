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
        formation.Configure("failover.warm-up=6s");

        await formation.StopNode("app2");
        await formation.StartNode("app2");
        await formation.Whole(TimeSpan.FromMinutes(1));
        Assert.Matches("Warmed up with [1-9][0-9]{2,} requests", formation.LogOf("app2"));
        Assert.Equal(empty, await formation.StateOf("app2"));

        formation.Kill("app2");
        await formation.ProcessOf("app2").WaitForExit();
        await formation.StartNode("app2");
        Assert.Single(
            formation.LogOf("app2").Split('\n'),
            line => line.Contains("Warming up", StringComparison.Ordinal)
        );
    }
}
