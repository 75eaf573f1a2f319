namespace Failover.Simulation.Scenarios;

/// <summary>Distance between the machines, settings that differ, and disks that lose what they have synced.</summary>
internal sealed partial record Scenario
{
    private static readonly FaultKind[] _damage =
    [
        FaultKind.LostTail,
        FaultKind.FlippedBit,
        FaultKind.OlderCopy,
        FaultKind.DamagedSuccessor,
    ];

    private static readonly FaultKind[] _leaseTraps = [FaultKind.VotersRestart, FaultKind.Resets, FaultKind.CutOff];

    /// <summary>Each link has a fixed one-way latency up to this.</summary>
    public TimeSpan Latency { get; init; }

    /// <summary>Before this, the links have none.</summary>
    public TimeSpan LatencyFrom { get; init; }

    /// <summary>Each process draws its own settings, and data nodes run a primary service.</summary>
    public bool MixesSettings { get; init; }

    /// <summary>The first primary sends a heartbeat a second, and relies on each grant for much longer than the others would.</summary>
    public bool HasLongLease { get; init; }

    /// <summary>The shortest that any node is configured with.</summary>
    public TimeSpan RecoveryWait { get; init; } = Ms(8_000);

    /// <summary>The one data node whose disk is unreliable.</summary>
    public int BadDisk { get; init; }

    private static Scenario WithEnvironment(Scenario scenario)
    {
        var random = new SeededRandom(scenario.Seed * 0xBF58476D1CE4E5B9);
        if (random.Below(50) == 0)
            return OfLostMajority(scenario);

        if (scenario.Seed % 50 == 7)
            return OfLongLease(scenario, random);

        List<Fault> faults = [.. scenario.Faults];
        var mixes = random.Below(4) == 0;
        var latency = random.Below(4) == 0 ? Ms(random.Pick([10, 40, 75, 150])) : TimeSpan.Zero;
        if (mixes || latency > TimeSpan.Zero)
            faults.AddRange(PlanFaults(scenario, _leaseTraps, random.Below(3), random));
        if (scenario.Durable && random.Below(3) == 0)
            faults.AddRange(PlanFaults(scenario, _damage, 1 + random.Below(3), random));

        // A slower formation needs longer to reach the states in which faults matter.
        var stretch = (mixes ? 2 : 1) + (latency / Ms(75));
        return scenario with
        {
            MixesSettings = mixes,
            Latency = latency,
            // With one or two sessions, a distant client's would be evicted before each of its requests arrives.
            SessionCapacity = latency > TimeSpan.Zero ? ReplicaOptions.UsualSessionCapacity : scenario.SessionCapacity,
            // A replica catches up by one batch a round trip. With tiny batches the clients would outrun it.
            BatchEntries = stretch > 1 ? 4_096 : scenario.BatchEntries,
            LatencyFrom = random.Below(2) == 0 ? TimeSpan.Zero : scenario.FaultsFor * random.Unit(),
            RecoveryWait = Ms(random.Pick([300, 8_000, 8_000])),
            BadDisk = random.Below(scenario.DataNodes),
            FaultsFor = scenario.FaultsFor * stretch,
            Faults = [.. faults.Select(f => f with { At = f.At * stretch, For = f.For * stretch }).OrderBy(f => f.At)],
        };
    }

    private static Scenario OfLongLease(Scenario scenario, SeededRandom random) =>
        scenario with
        {
            HasLongLease = true,
            DataNodes = 5 - scenario.MonitorNodes,
            Durable = true,
            Clients = 4,
            BatchEntries = 4_096,
            IsUpgrade = false,
            Outsiders = [],
            FaultsFor = Ms(10_000),
            Faults =
            [
                new Fault(
                    Ms(4_000),
                    random.Pick([FaultKind.VotersRestart, FaultKind.ReplaceVotersOfPrimary]),
                    Aim.Primary,
                    0,
                    Ms(3_000)
                ),
            ],
        };

    /// <summary>No other fault: empty voters that cannot reach the survivor rightly bootstrap a new formation.</summary>
    private static Scenario OfLostMajority(Scenario scenario) =>
        scenario with
        {
            Loss = 0,
            Stragglers = 0,
            IsUpgrade = false,
            Outsiders = [],
            FaultsFor = Ms(7_000),
            Faults = [new Fault(Ms(1_500), FaultKind.WipeMajority, Aim.Standby, 0, Ms(1_000))],
        };
}
