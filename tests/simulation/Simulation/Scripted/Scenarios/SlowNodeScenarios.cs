using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;
using static Failover.Simulation.Scripted.Cluster;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>One slow node leaves the write path. Nothing moves if that would not help, or would cost the last spare copy.</summary>
internal static class SlowNodeScenarios
{
    public const string NothingMoves = "a slow node moves only if that helps";
    private const string SetsNoPace = "one slow node does not set the pace";

    public static ScriptedScenario A_standby_has_a_slow_disk =>
        new(FiveNodes, c => LeavesAndReturns(c, c.B, () => c.World.Disks.Degraded[c.B] = Ms(200)));

    public static ScriptedScenario The_primary_has_a_slow_disk =>
        new(FiveNodes, c => LeavesAndReturns(c, c.A, () => c.World.Disks.Degraded[c.A] = Ms(200)));

    public static ScriptedScenario The_primary_has_a_slow_disk_and_the_monitor_is_down => new(FiveNodes, c =>
        {
            c.LoseMonitor();
            c.World.Disks.Degraded[c.A] = Ms(200);
            WriteUntil(c, Ms(3_000), () => !c.IsInSync(c.A));
            SlowestWrite(c, Ms(500));
            Expect(SlowestWrite(c, Ms(2_000)) < Ms(20), SetsNoPace);
        });

    public static ScriptedScenario A_standby_is_throttled =>
        new(FiveNodes, c =>
            LeavesAndReturns(c, c.B, () => c.World.Processes.Throttle(c.B, Ms(80), c.World.Now + Ms(8_000)))
        );

    public static ScriptedScenario The_primary_is_throttled =>
        new(FiveNodes, c =>
            LeavesAndReturns(c, c.A, () => c.World.Processes.Throttle(c.A, Ms(80), c.World.Now + Ms(8_000)))
        );

    public static ScriptedScenario The_uplink_of_the_primary_is_congested =>
        new(FiveNodes, c => LeavesAndReturns(c, c.A, () => c.World.Network.CongestedUplinks[c.A] = Ms(60)));

    public static ScriptedScenario The_links_of_the_primary_lose_packets => new(FiveNodes, c =>
        {
            var epoch = c.View.Epoch;
            c.World.Network.LossyLinks.Add(c.A);
            WriteUntil(c, Ms(12_000), () => !c.IsInSync(c.A));
            SlowestWrite(c, Ms(500));
            Expect(SlowestWrite(c, Ms(20_000)) < Ms(20) && c.View.Epoch == epoch.Next, SetsNoPace);

            c.World.Network.LossyLinks.Clear();
            WriteUntil(c, Ms(20_000), () => c.IsInSync(c.A));
        });

    public static ScriptedScenario The_links_of_a_standby_lose_packets => new(FiveNodes, c => KeepsItsPrimary(c, c.B));

    public static ScriptedScenario All_links_lose_packets =>
        new(FiveNodes, c => KeepsItsPrimary(c, [.. c.World.Machines]));

    public static ScriptedScenario A_standby_acknowledges_late => new(FiveNodes, c =>
        {
            var end = c.World.Now + Ms(8_000);
            LeavesAndReturns(c, c.B, () =>
                c.Messages.Delay(Ms(60), m => m.To == c.B && m.IsRemote && c.World.Now < end)
            );
        });

    public static ScriptedScenario A_standby_has_always_been_far_away =>
        new(FiveNodes, c => StaysInPlace(c, slow: []))
        {
            Before = c => c.Messages.Delay(Ms(40), m => m.IsRemote && (m.To == c.B || m.From == c.B)),
        };

    public static ScriptedScenario The_only_standby_becomes_slow => new(ThreeNodes, c => StaysInPlace(c, c.B));

    public static ScriptedScenario All_disks_become_slow => new(FiveNodes, c => StaysInPlace(c, c.A, c.B, c.C));

    /// <summary>The standby times out on every message, so waiting for it to catch up would stall writes again and again.</summary>
    public static ScriptedScenario A_standby_needs_two_seconds_for_a_sync => new(ThreeNodes, c =>
        {
            c.World.Disks.Degraded[c.B] = Ms(2_000);
            c.Write();
            c.Until(() => !c.IsInSync(c.B));
            Expect(SlowestWrite(c, Ms(15_000)) < Ms(20), SetsNoPace);
        });

    /// <summary>When the healthy standby dies, the slow one is better than no second copy.</summary>
    public static ScriptedScenario An_evicted_standby_is_needed_again => new(FiveNodes, c =>
        {
            c.World.Disks.Degraded[c.B] = Ms(200);
            WriteUntil(c, Ms(3_000), () => !c.IsInSync(c.B));
            c.Crash(c.C);
            WriteUntil(c, Ms(2_000), () => c.IsInSync(c.B));
        });

    /// <param name="slowDown">The fault lasts for 8 s.</param>
    private static void LeavesAndReturns(Cluster c, Machine slow, Action slowDown)
    {
        var end = c.World.Now + Ms(8_000);
        slowDown();
        WriteUntil(c, Ms(3_000), () => !c.IsInSync(slow));
        SlowestWrite(c, Ms(500));
        Expect(SlowestWrite(c, end - c.World.Now) < Ms(20) && !c.IsInSync(slow), SetsNoPace);
        Expect(IsRecorded(c, DecisionKind.NodeSlow, slow), "a slow node is in the history");

        c.World.Disks.Degraded.Clear();
        c.World.Network.CongestedUplinks.Clear();
        Expect(SlowestWrite(c, Ms(1_000)) < Ms(20) && !c.IsInSync(slow), "a slow node returns slowly");
        WriteUntil(c, Ms(3_000), () => c.IsInSync(slow) && IsRecorded(c, DecisionKind.NodeSlowCleared, slow));
    }

    private static void StaysInPlace(Cluster c, params Machine[] slow)
    {
        var view = c.View;
        foreach (var node in slow)
            c.World.Disks.Degraded[node] = Ms(200);
        SlowestWrite(c, Ms(8_000));
        Expect(c.View == view && c.State.History.All(e => e.Kind != DecisionKind.InSyncRemoved), NothingMoves);
        Expect(
            c.World.Machines.All(node => IsRecorded(c, DecisionKind.NodeSlow, node) == slow.Contains(node)),
            "a slow node is in the history"
        );
        var isAnyOutlier = c.Monitor.Process!.NodeStatus.SlowNodes.Values.Any(slowness => slowness.IsOutlier);
        Expect(isAnyOutlier == (slow.Length == 1), NothingMoves);
    }

    private static void KeepsItsPrimary(Cluster c, params Machine[] lossy)
    {
        var epoch = c.View.Epoch;
        c.World.Network.LossyLinks.UnionWith(lossy);
        SlowestWrite(c, Ms(30_000));
        Expect(c.View.Epoch == epoch, NothingMoves);
    }

    private static bool IsRecorded(Cluster c, DecisionKind kind, Machine node) =>
        c.State.History.Any(entry => entry.Kind == kind && entry.To == node.Name);

    private static void WriteUntil(Cluster c, TimeSpan limit, Func<bool> condition)
    {
        var end = c.World.Now + limit;
        while (!condition() && c.World.Now < end)
            SlowestWrite(c, Ms(1));
        Expect(condition(), SetsNoPace);
    }

    /// <summary>Writes at the primary every few milliseconds, and retries a write that a switchover rejects.</summary>
    private static TimeSpan SlowestWrite(Cluster c, TimeSpan duration)
    {
        var (end, slowest) = (c.World.Now + duration, TimeSpan.Zero);
        while (c.World.Now < end)
        {
            var start = c.World.Now;
            c.Until(() => c.Serves(c.Primary) && !c.Primary.Paused);
            var write = c.BeginWrite(c.Primary);
            c.Until(() => write.Outcome is not null);
            slowest = slowest.AtLeast(c.World.Now - start);
            c.RunFor(Ms(13));
        }

        return slowest;
    }
}
