namespace Failover.Simulation.Scenarios;

/// <summary>Scripts, wrong wall clocks, and upgrades that raise the protocol level amid the other faults.</summary>
internal sealed partial record Scenario
{
    /// <summary>The share of requests that are pipelines of scripts.</summary>
    public double ScriptShare { get; init; }

    /// <summary>The one node whose wall clock is unreliable.</summary>
    public int BadClock { get; init; }

    private static Scenario WithExecution(Scenario scenario)
    {
        var random = new SeededRandom(scenario.Seed * 0x8CB92BA72F3D8DD7);
        scenario = scenario with { ScriptShare = random.Pick([0, 0.3, 0.7]), BadClock = random.Below(scenario.Nodes) };
        if (scenario.HasLongLease || scenario.Faults is [{ Kind: FaultKind.WipeMajority }])
            return scenario;

        List<Fault> faults = [.. scenario.Faults];
        if (random.Below(3) == 0)
            faults.AddRange(
                PlanFaults(scenario, [FaultKind.WallClockJumps], 1 + random.Below(4), random)
                    .Select((f, i) => i == 0 ? f with { At = f.At * random.Below(2) } : f)
            );
        if (scenario.Durable && random.Below(8) == 0)
            faults.AddRange(PlanFaults(scenario, [FaultKind.CrashAll], 1, random));
        if (scenario.IsUpgrade && random.Below(3) == 0)
            faults.AddRange(
                Enumerable
                    .Range(0, scenario.Nodes)
                    .Select(node => new Fault(
                        scenario.FaultsFor * (node + 2) / 10,
                        FaultKind.Crash,
                        Aim.Node,
                        node,
                        Ms(20)
                    ))
            );
        return scenario with { Faults = [.. faults.OrderBy(f => f.At)] };
    }
}
