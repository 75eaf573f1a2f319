using Failover.Simulation.Searching;
using static Failover.Simulation.Scenarios.FaultKind;
using static Failover.Simulation.Scenarios.ScenarioBuilder;

namespace Failover.Simulation.Scenarios;

/// <summary>The recipes of the random search on one formation.</summary>
internal static class Profiles
{
    // csharpier-ignore
    public static readonly IReadOnlyList<FormationProfile> All =
    [
        new("mixed", "Random combinations of faults and conditions from all areas", Mixed) { Weight = 14 },
        new("crashes", "Processes crash, freeze and hang, disks fail, and the Monitor moves", Crashes) { Weight = 2 },
        new("network", "Partitions, flapping links, message loss, forged resets and link latency", Network) { Weight = 2 },
        new("any-one-node", "With three copies and the default settings, data links break, and then any node is lost", AnyOneNode) { Weight = 3 },
        new("deposed-primary", "A primary is replaced while it runs, with messages or a slow script in flight", DeposedPrimary) { Weight = 2 },
        new("voter-changes", "Changes of the voters that conflict, are chained, or outrun a lease", VoterChanges) { Weight = 2 },
        new("wiped-voters", "A minority of the voters lose their disks", WipedVoters),
        new("lost-majority", "All voters but one lose their disks", LostMajority),
        new("long-lease", "The voters restart or are replaced while the primary holds a long lease", LongLease),
        new("mixed-settings", "Each process starts with its own settings, and runs a primary service", MixedSettings),
        new("slow-disks", "Every sync takes 60 to 500 ms, also after the faults stop", SlowDisks),
        new("slow-node", "One node has a slow disk or uplink, or is throttled, also while others fail", SlowNode) { Weight = 2 },
        new("outages", "Queue workers time out and give up during outages that outlast their requests", Outages) { Weight = 2 },
        new("damaged-disk", "One disk loses synced entries, also during a promotion", DamagedDisk) { Weight = 2 },
        new("data-loss", "An operator accepts the loss of acknowledged writes, and their only copy returns", DataLoss),
        new("membership", "Nodes are added, removed, replaced and lost, and replicas move", Membership) { Weight = 2 },
        new("stale-placement", "A replica fails between the decision to rely on it and the commit", StalePlacement),
        new("recovery", "An operator rebuilds the formation from one node, and the former members return", Recovery),
        new("outsiders", "Foreign, duplicate and cloned nodes use a member's name", Outsiders),
        new("upgrade", "A rolling upgrade, in which some nodes roll back", Upgrade),
        new("wall-clocks", "One wall clock is wrong during full outages", WallClocks),
        new("switchovers", "The primary moves several times a second over links with different latencies", Switchovers),
        new("application", "Handlers keep a database's servers in their roles, while servers, replication, promotions and nodes fail", Handlers),
    ];

    private static void Mixed(ScenarioBuilder b)
    {
        MixedVotersAndFaults(b);
        if (b.OneIn(5))
            b.WipedVoters();
        if (b.OneIn(3))
            b.Outsiders();
        if (b.OneIn(6))
            b.Faults(3, Ailment);
        if (b.OneIn(5))
            b.Faults(2, DegradedDisk, Throttled, CongestedUplink);
        if (b.OneIn(4))
            b.Set(s => s with { Workers = 2 });
        if (b.OneIn(6))
        {
            b.Set(s => s with { MinInSync = Math.Max(1, s.MinInSync) });
            b.Faults(2, DelayedMessages, DelayedMessages, LoneAcknowledgement);
        }

        if (b.Scenario.Durable && b.OneIn(3))
            b.DiskDamage(3);

        var (latency, mixesSettings) = (b.OneIn(4) ? b.AnyLatency() : TimeSpan.Zero, b.OneIn(4));
        if (mixesSettings || latency > TimeSpan.Zero)
        {
            if (!b.OneIn(3))
                b.Faults(2, VotersRestart, Resets, CutOff);
            b.SlowFormation(latency, mixesSettings);
        }

        if (b.OneIn(4))
            b.Upgrade(restartsAll: b.OneIn(3));
        if (b.OneIn(6))
            b.Faults(5, Restore);
        MixedClocksAndOutages(b);
        if (!b.OneIn(3))
            return;
        b.MemberChanges(8);
        if (b.OneIn(3))
            b.RecoveryFromOneNode();
    }

    private static void MixedVotersAndFaults(ScenarioBuilder b)
    {
        if (b.OneIn(6))
        {
            VoterChanges(b);
            return;
        }

        b.CommonFaults(12);
        if (b.OneIn(6))
            b.ConnectionResets();
        if (b.OneIn(6))
            b.Faults(3, Flapping, ChainOfVoters, RivalOperators, ReplaceVotersOfPrimary);
    }

    private static void MixedClocksAndOutages(ScenarioBuilder b)
    {
        if (b.OneIn(3))
            b.WallClockFaults();
        if (b.Scenario.Durable && b.OneIn(8))
            b.Faults(1, CrashAll);
        if (b.Scenario is { Nodes: 3, Durable: true } && b.OneIn(20))
            b.OutageWithTwoClocks();
    }

    private static void Handlers(ScenarioBuilder b)
    {
        b.Nodes(b.Random.Pick([3, 3, 4]), monitors: b.Random.Below(2));
        b.Set(s =>
            s with
            {
                HasApplication = true,
                Durable = true,
                OneStaysDead = false,
                Clients = 1,
                FaultsFor = Ms(12_000),
            }
        );
        b.Faults(8, Crash, Crash, Pause, Pause, CutOff, CutPair, CutOneWay, Switchover, Switchover);
        b.Faults(3, CrashAll, ForcedFailover, PauseFormation, MonitorAbsent, MonitorMoves, Resets);
    }

    private static void Crashes(ScenarioBuilder b)
    {
        b.Faults(10, Crash, Crash, Crash, CrashAndWipe, CrashAll, Pause, Hang, DiskFails, SlowDisk, Ailment);
        b.Faults(3, MonitorAbsent, MonitorDoubled, MonitorMoves, Switchover, Restore);
    }

    private static void Network(ScenarioBuilder b)
    {
        b.Faults(8, CutOff, CutOneWay, CutPair, CutData, CutDataPair, Flapping, Storm, ForcedFailover);
        b.ConnectionResets();
        if (b.OneIn(2))
            b.SlowFormation(b.AnyLatency(), mixesSettings: false);
    }

    /// <summary>No fault destroys data, so the final loss is the only one.</summary>
    private static void AnyOneNode(ScenarioBuilder b)
    {
        b.Nodes(b.Random.Pick([3, 3, 5]), monitors: 0);
        b.Set(s =>
            s with
            {
                DataNodes = 3,
                MonitorNodes = s.Nodes - 3,
                Durable = true,
                MinInSync = InSyncMinimum.Auto,
            }
        );
        b.Set(s => s with { OneStaysDead = true, LosesAnyNode = true });
        var lasting = Ms(b.Random.Between(100, 2_000)).AtMost(b.Scenario.FaultsFor - Ms(1_000));
        var kind = b.Random.Pick([CutData, CutData, CutDataPair, Crash, CutOff]);
        b.Add(new Fault(b.Scenario.FaultsFor - lasting, kind, b.Random.Pick([Aim.Primary, Aim.Standby]), 0, lasting));
        b.Faults(6, CutData, CutDataPair, CongestedUplink, Crash, CrashAll, Pause, Hang, CutOff, CutPair, Switchover);
    }

    /// <summary>A late message of the old primary needs a third data node to receive it.</summary>
    private static void DeposedPrimary(ScenarioBuilder b)
    {
        b.Nodes(3 + b.Scenario.MonitorNodes, b.Scenario.MonitorNodes);
        b.Set(s => s with { Clients = 4, Partitions = 1, ScriptShare = 0.7, FaultsFor = Ms(5_000) });
        if (b.OneIn(2))
            b.Repeat(Ms(1_000), DelayedMessages);
        else
            b.Repeat(Ms(2_000), DeposedDuringScript);
        b.Faults(2, Resets, Pause, Switchover);
    }

    private static void VoterChanges(ScenarioBuilder b)
    {
        if (b.OneIn(2))
            b.RivalVoterChanges();
        else
            b.FastVoterChanges();
    }

    private static void WipedVoters(ScenarioBuilder b)
    {
        b.WipedVoters();
        b.CommonFaults(3);
    }

    /// <summary>No network fault: a survivor that has never learned of the formation could not prevent a new one.</summary>
    private static void LostMajority(ScenarioBuilder b)
    {
        b.ReliableNetwork();
        b.Set(s => s with { FaultsFor = Ms(7_000) });
        b.Add(new Fault(Ms(1_500), WipeMajority, Aim.Standby, 0, Ms(1_000)));
        if (!b.OneIn(6))
            return;
        b.Faults(5, Restore);
        MixedClocksAndOutages(b);
    }

    private static void LongLease(ScenarioBuilder b)
    {
        b.Nodes(5, b.Scenario.MonitorNodes);
        b.Set(s => s with { HasLongLease = true, Durable = true, BatchEntries = 4_096, FaultsFor = Ms(9_000) });
        var at = Ms(b.Random.Between(3_500, 4_500));
        b.Add(new Fault(at, b.OneIn(3) ? ReplaceVotersOfPrimary : VotersRestart, Aim.Primary, 0, Ms(3_000)));
        if (b.OneIn(6))
            b.Faults(5, Restore);
    }

    private static void MixedSettings(ScenarioBuilder b)
    {
        b.Faults(8, VotersRestart, Resets, CutOff, Crash, Switchover);
        b.SlowFormation(TimeSpan.Zero, mixesSettings: true);
        if (b.OneIn(2))
            b.MemberChanges(3);
    }

    private static void SlowDisks(ScenarioBuilder b)
    {
        var sync = Ms(b.Random.Pick([60, 200, 500]));
        var faultsFor = Ms(3_000) + (sync * 20);
        b.Set(s =>
            s with
            {
                SyncTime = sync,
                DiskLatency = TimeSpan.Zero,
                Durable = true,
                FaultsFor = faultsFor,
                // A follower that syncs after every few entries could never catch up, and retries would outlast a small session table.
                BatchEntries = 4_096,
                SessionCapacity = ReplicaOptions.DefaultSessionCapacity,
            }
        );
        var aim = b.Random.Pick([Aim.Primary, Aim.Primary, Aim.Standby]);
        b.Add(new Fault(faultsFor * b.Random.Between(0.5, 1), Crash, aim, 0, faultsFor * b.Random.Unit()));
        if (b.OneIn(2))
            b.Faults(3, Crash, CrashAll, CutOff, Pause, Switchover);
    }

    private static void SlowNode(ScenarioBuilder b)
    {
        b.Set(s => s with { Durable = true, FaultsFor = Ms(7_000), Workers = b.Random.Below(2) });
        b.Set(s => s with { DiskLatency = s.DiskLatency.AtMost(Ms(5)) });
        var (kind, aim) = (
            b.Random.Pick([DegradedDisk, Throttled, CongestedUplink]),
            b.Random.Pick([Aim.Primary, Aim.Standby])
        );
        b.Add(new Fault(Ms(b.Random.Between(800, 1_500)), kind, aim, 0, Ms(b.Random.Between(2_500, 6_000))));
        if (b.OneIn(2))
            b.Faults(3, Crash, CutOff, Switchover, MonitorMoves, DegradedDisk, Throttled);
        if (b.OneIn(4))
            b.MemberChanges(2);
    }

    private static void Outages(ScenarioBuilder b)
    {
        if (b.OneIn(2))
            b.Nodes(5, monitors: 3);
        b.Set(s => s with { Durable = true, FaultsFor = Ms(5_000), Workers = 4, Clients = 1, OneStaysDead = false });
        b.Add(new Fault(Ms(b.Random.Between(1_000, 2_000)), Outage, Aim.Primary, 0, Ms(b.Random.Between(500, 2_500))));
        if (b.OneIn(2))
            b.Faults(3, Pause, Hang, CutOff, CutOneWay, Switchover, DelayedMessages);
    }

    private static void DamagedDisk(ScenarioBuilder b)
    {
        b.Set(s => s with { Durable = true, Partitions = 1, Clients = 4, FaultsFor = Ms(5_000) });
        if (b.OneIn(3))
        {
            b.DiskDamage(6);
            return;
        }

        // Some of these faults need a primary that acknowledges alone.
        b.Set(s => s with { MinInSync = Math.Max(1, s.MinInSync) });
        b.ReliableNetwork();
        b.Repeat(Ms(2_000), b.Random.Pick([DamagedSuccessor, DamagedDuringFailover, DamagedDuringRejoin]));
    }

    private static void DataLoss(ScenarioBuilder b)
    {
        b.Nodes(4 + b.Random.Below(2), b.Scenario.MonitorNodes);
        b.Set(s => s with { Durable = true, MinInSync = 1, Partitions = 1, Clients = 3, FaultsFor = Ms(5_000) });
        b.Placement(copies: 2);
        b.Set(s => s with { RebuildAfter = Ms(b.Random.Pick([100, 600_000])) });
        var kind = b.Scenario.RebuildAfter < b.Scenario.FaultsFor && b.OneIn(2) ? StrandedCopy : LoneAcknowledgement;
        b.Add(new Fault(Ms(b.Random.Between(1_000, 2_000)), kind, Aim.Primary, 0, Ms(1_500)));
        if (b.OneIn(3))
            b.Faults(3, Crash, Switchover, ForcedFailoverWithLoss);
    }

    private static void Membership(ScenarioBuilder b)
    {
        b.CommonFaults(3);
        b.MemberChanges(8);
    }

    /// <summary>With five voters, the register can change while the Monitor is frozen and a replica is down.</summary>
    private static void StalePlacement(ScenarioBuilder b)
    {
        b.Nodes(5, monitors: 1);
        b.Set(s => s with { FaultsFor = Ms(4_000) });
        b.Placement(copies: 2);
        b.Repeat(Ms(1_500), CrashDuringMove);
    }

    private static void Recovery(ScenarioBuilder b)
    {
        b.Set(s => s with { Durable = true });
        b.Faults(4, Switchover, Crash, CutOff);
        b.MemberChanges(2);
        b.RecoveryFromOneNode();
    }

    private static void Outsiders(ScenarioBuilder b)
    {
        b.Faults(8, Crash, Pause, CutOff, Switchover);
        b.Outsiders();
    }

    private static void Upgrade(ScenarioBuilder b)
    {
        b.CommonFaults(6);
        b.Upgrade(restartsAll: true);
    }

    private static void WallClocks(ScenarioBuilder b)
    {
        b.Nodes(3, b.Scenario.MonitorNodes);
        b.Set(s => s with { Durable = true, ScriptShare = 0.7, FaultsFor = Ms(3_500), OneStaysDead = false });
        b.OutageWithTwoClocks();
        if (b.OneIn(3))
            b.WallClockFaults();
    }

    /// <summary>Without clock drift, the check of the replicated clock tolerates only rounding.</summary>
    private static void Switchovers(ScenarioBuilder b)
    {
        b.Nodes(4, monitors: 0);
        b.ReliableNetwork();
        b.Set(s => s with { ClockSkew = 0, Partitions = 1, ScriptShare = 0.7, FaultsFor = Ms(3_000) });
        b.Repeat(Ms(100), Switchover);
        b.SlowFormation(Ms(b.Random.Pick([20, 40])), mixesSettings: false);
    }
}
