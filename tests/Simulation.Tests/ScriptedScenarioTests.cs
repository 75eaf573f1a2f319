using Failover.Simulation.Scripted;

namespace Failover.Simulation.Tests;

public sealed class ScriptedScenarioTests
{
    public static TheoryData<string> Names => [.. ScriptedScenario.All.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_scenario_breaks_no_rule(string scenario) =>
        Assert.All(ScriptedScenario.Seeds, seed => Assert.Null(ScriptedScenario.All[scenario].Run(seed)));

    [Fact]
    public void A_scenario_that_does_not_reach_its_state_fails()
    {
        var scenario = new ScriptedScenario(ScriptedScenario.ThreeNodes, c => c.Until(() => c.Primary == c.B));

        var stuck = Assert.Throws<StuckScenario>(() => scenario.Run(seed: 1));

        Assert.Contains("c.Primary == c.B", stuck.Message, StringComparison.Ordinal);
    }
}
