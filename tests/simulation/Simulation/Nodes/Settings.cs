using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Nodes;

/// <summary>The configuration file that one process starts with.</summary>
internal sealed record Settings(LeaseOptions Lease, DetectionOptions Detection, bool Durable, int MinInSync)
{
    public TimeSpan ReplicaTimeout { get; init; } = Ms(500);

    public TimeSpan AbsenceTimeout { get; init; } = Ms(2_000);

    public TimeSpan StopTimeout { get; init; } = Ms(200);

    public required TimeSpan RecoveryWait { get; init; }

    public static Settings Draw(Scenario scenario, int machine, SeededRandom random)
    {
        var interval = scenario.MixesSettings ? Ms(random.Pick([15, 25, 100, 500, 1_000])) : scenario.HeartbeatEvery;
        if (scenario.HasLongLease && machine == 0)
            interval = Ms(1_000);
        var detection = new DetectionOptions
        {
            Interval = interval,
            Misses = Math.Max(1, (int)(Ms(200) / interval) - 1),
        };
        var settings = new Settings(
            new LeaseOptions { Interval = interval, Duration = Ms(300).AtLeast(interval * 2) },
            detection,
            scenario.Durable,
            scenario.MinInSync
        )
        {
            RecoveryWait = scenario.RecoveryWait,
        };
        return !scenario.MixesSettings
            ? settings
            : settings with
            {
                Lease = settings.Lease with { Duration = detection.SilenceAllowed * random.Between(1.05, 2) },
                Detection = detection with { HungAfter = Ms(random.Pick([500, 3_000, 10_000])) },
                Durable = scenario.Durable ^ (random.Below(8) == 0),
                MinInSync = random.Pick([1, scenario.MinInSync]),
                ReplicaTimeout = Ms(random.Pick([250, 500, 2_000])),
                AbsenceTimeout = Ms(random.Pick([500, 2_000])),
                StopTimeout = Ms(random.Pick([10, 200, 2_000])),
                RecoveryWait = scenario.RecoveryWait * random.Between(1, 1.5),
            };
    }

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
