namespace Failover.Simulation.Scenarios;

/// <summary>The machines that are lost permanently once the formation has healed.</summary>
internal enum LastLoss
{
    None,

    /// <summary>Its copies must be rebuilt.</summary>
    Node,

    /// <summary>An operator removes it.</summary>
    RemovedNode,
    Zone,
}

/// <summary>Formations that grow, shrink, move replicas and are recovered, amid all other faults.</summary>
internal sealed partial record Scenario
{
    private static readonly FaultKind[] _memberChanges =
    [
        FaultKind.AddNode,
        FaultKind.AddNode,
        FaultKind.RemoveNode,
        FaultKind.RemoveNode,
        FaultKind.ReplaceNode,
        FaultKind.RemoveAndAdd,
        FaultKind.ChangeCopies,
        FaultKind.ZoneOutage,
        FaultKind.StrandedCopy,
        FaultKind.RemoveAmidCrashes,
    ];

    /// <summary>Data nodes that run, and wait to be added.</summary>
    public int Spares { get; init; }

    /// <summary>0: on every data node.</summary>
    public int Copies { get; init; }
    public int Zones { get; init; } = 1;
    public int ConcurrentMoves { get; init; } = 4;
    public TimeSpan RebuildAfter { get; init; } = TimeSpan.FromMinutes(10);
    public LastLoss LastLoss { get; init; }

    /// <summary>Only the first nodes vote at the bootstrap.</summary>
    public int MostVoters { get; init; } = int.MaxValue;

    /// <summary>A third of the seeds. Their other faults aim at the spares, too.</summary>
    private static Scenario WithMembers(Scenario scenario)
    {
        var random = new SeededRandom(scenario.Seed * 0xC4CEB9FE1A85EC53);
        if (random.Below(3) != 0 || scenario.HasLongLease || scenario.Faults.Any(f => f.Kind == FaultKind.WipeMajority))
            return scenario;

        var spares = random.Below(3);
        List<Fault> faults =
        [
            .. scenario.Faults.Select(f =>
                f.Aim == Aim.Node && random.Below(4) == 0 ? f with { Index = scenario.Nodes + random.Below(2) } : f
            ),
            .. PlanFaults(scenario, _memberChanges, 1 + random.Below(8), random),
        ];
        var recovers = scenario is { Durable: true, MixesSettings: false, IsUpgrade: false } && random.Below(3) == 0;
        if (recovers)
            faults.AddRange(PlanFaults(scenario, [FaultKind.Recover, FaultKind.RecoverStale], 1, random));

        var copies = random.Pick([0, 1, 2, 2, 3]);
        return scenario with
        {
            Spares = spares,
            Copies = copies == 0 ? 0 : Math.Max(copies, scenario.MinInSync),
            Zones = 1 + random.Below(3),
            ConcurrentMoves = random.Pick([1, 4]),
            RebuildAfter = Ms(random.Pick([100, 1_000, 3_000])),
            LastLoss = (LastLoss)random.Below(4),
            OneStaysDead = false,
            // A twin or a copy is told from the original only while that one runs, and a removed node does not.
            Outsiders = recovers ? [] : [.. scenario.Outsiders.Where(o => o.Kind == OutsiderKind.Stranger)],
            Faults = [.. faults.OrderBy(f => f.At)],
        };
    }
}
