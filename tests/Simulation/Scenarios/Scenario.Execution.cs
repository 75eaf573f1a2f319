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
        if (scenario is { Nodes: 3, Durable: true } && scenario.Seed % 20 == 10)
            faults.AddRange(OutageWithTwoClocks(scenario));
        return scenario with { Faults = [.. faults.OrderBy(f => f.At)] };
    }

    /// <summary>The last stamps before a full outage are made while nobody can outvote the wrong clock.</summary>
    private static Fault[] OutageWithTwoClocks(Scenario scenario) =>
        [
            new(TimeSpan.Zero, FaultKind.WallClockJumps, Aim.Node, 0, TimeSpan.Zero),
            new(Ms(500), FaultKind.Crash, Aim.Node, scenario.BadClock + 1, scenario.FaultsFor - Ms(800)),
            new(scenario.FaultsFor - Ms(300), FaultKind.CrashAll, Aim.Node, 0, Ms(200)),
        ];
}
