using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Tests;

public sealed class ShrinkerTests
{
    [Fact]
    public void Only_the_fault_that_a_violation_needs_is_kept()
    {
        var restore = Plain.Fault(2_000, FaultKind.Restore);
        var scenario = Plain.Scenario with
        {
            Duplication = 0.05,
            Faults =
            [
                Plain.Fault(500, FaultKind.Crash, Aim.Standby),
                restore,
                Plain.Fault(2_500, FaultKind.SlowDisk),
                Plain.Fault(3_000, FaultKind.Pause),
            ],
        };
        var outcome = Campaign.Run(scenario, "keep-versions");
        Assert.Equal("a restore raises versions", outcome.Rule);

        var shorter = Shrinker.Shrink(scenario, "keep-versions", outcome);

        Assert.Equal([restore], shorter.Faults);
        Assert.Equal((1, 0.0), (shorter.Clients, shorter.Duplication));
        Assert.Equal(outcome.Rule, Campaign.Run(shorter, "keep-versions").Rule);
    }
}
