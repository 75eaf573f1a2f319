using Failover.Simulation.Scripted;

namespace Failover.Simulation.Tests;

public sealed class ScriptedScenarioTests
{
    public static TheoryData<string> Names => [.. ScriptedScenario.All.Keys];

    public static TheoryData<string> Mutants =>
        [.. MutantTable.All.Where(row => row.Scenario is not null).Select(row => row.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_scenario_breaks_no_rule(string scenario) =>
        Assert.All(ScriptedScenario.Seeds, seed => Assert.Null(ScriptedScenario.All[scenario].Run(seed)));

    /// <summary>The theory above is the control run.</summary>
    [Theory]
    [MemberData(nameof(Mutants))]
    public void A_mutant_fails_the_check_that_its_row_names(string mutant)
    {
        var (name, check) = MutantTable.All.Single(row => row.Name == mutant).Scenario!.Value;

        Assert.All(ScriptedScenario.Seeds, seed =>
            Assert.Equal(check, ScriptedScenario.All[name].Run(seed, mutant)?.Rule)
        );
    }

    [Fact]
    public void A_scenario_that_does_not_reach_its_state_fails()
    {
        var scenario = new ScriptedScenario(ScriptedScenario.ThreeNodes, c => c.Until(() => c.Primary == c.B));

        var stuck = Assert.Throws<StuckScenario>(() => scenario.Run(seed: 1));

        Assert.Contains("c.Primary == c.B", stuck.Message, StringComparison.Ordinal);
    }
}
