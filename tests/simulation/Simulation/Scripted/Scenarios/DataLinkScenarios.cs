using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;
using static Failover.Simulation.Scripted.Cluster;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>Data connections break while heartbeats pass, and three copies survive the loss of any one node.</summary>
internal static class DataLinkScenarios
{
    public const string NeedsNoOperator = "the loss of one of three copies needs no operator";
    public const string HandsOver = "a primary whose own links are broken hands over";
    private const string Stays = "a primary whose links work keeps its role";

    private static readonly Scenario _threeCopies = FiveNodes with { MinInSync = InSyncMinimum.Auto };

    public static ScriptedScenario The_data_links_of_the_primary_break => new(_threeCopies, LosesItsRole);

    public static ScriptedScenario The_data_links_of_a_primary_that_may_write_alone_break =>
        new(FiveNodes, LosesItsRole);

    public static ScriptedScenario The_data_links_of_a_primary_with_one_standby_break => new(ThreeNodes, LosesItsRole);

    public static ScriptedScenario The_data_links_of_the_primary_break_while_no_monitor_runs => new(_threeCopies, c =>
        {
            c.LoseMonitor();
            LosesItsRole(c);
        });

    public static ScriptedScenario The_standbys_of_an_isolated_primary_restart => new(_threeCopies, c =>
        {
            CutData(c, c.A);
            var write = c.BeginWrite(c.A);
            var epoch = c.View.Epoch;
            c.Restart(c.B, c.C);
            c.Within(Ms(8_000), HandsOver, () => c.Primary != c.A && c.Serves(c.Primary));
            Expect(c.View.Epoch == epoch.Next && c.View.Unclean.IsEmpty && !write.Succeeded, HandsOver);
            WritesResume(c, HandsOver);
        });

    /// <summary>The restarted voters have not met the primary. It counts as silent, and is replaced after the recovery wait.</summary>
    public static ScriptedScenario All_other_nodes_restart_while_the_primary_is_isolated =>
        new(_threeCopies with { MonitorNodes = 0 }, c =>
        {
            CutData(c, c.A);
            c.Restart(c.B, c.C);
            c.Within(Ms(15_000), NeedsNoOperator, () => c.Primary != c.A && c.Serves(c.Primary));
            var write = c.BeginWrite(c.Primary);
            c.Within(Ms(1_000), NeedsNoOperator, () => write.Succeeded);
        });

    /// <summary>Only the primary still has the last acknowledged write.</summary>
    public static ScriptedScenario The_standbys_of_an_isolated_primary_restart_and_lose_entries =>
        new(_threeCopies, c =>
        {
            var epoch = c.View.Epoch;
            CutData(c, c.A);
            c.Crash(c.B, c.C);
            c.B.Logs[0].LoseTail(1);
            c.C.Logs[0].LoseTail(1);
            c.Restart(c.B, c.C);
            c.RunFor(Ms(10_000));
            Expect(c.Primary == c.A && c.View.Epoch <= epoch.Next, "a primary stays while no standby has its writes");
        });

    public static ScriptedScenario The_data_links_of_the_only_standby_break => new(ThreeNodes, c =>
        {
            CutData(c, c.B);
            var write = c.BeginWrite(c.A);
            c.Within(Ms(700), Stays, () => write.Succeeded);
        });

    public static ScriptedScenario The_data_links_of_the_primary_break_while_failover_is_paused => new(FiveNodes, c =>
        {
            c.Commit(c.A, new Change.SetPaused(true));
            CutData(c, c.A);
            var write = c.BeginWrite(c.A);
            c.Within(Ms(700), Stays, () => write.Succeeded);
        });

    /// <summary>No node is better connected than the primary, which refuses writes until it is lost.</summary>
    public static ScriptedScenario All_data_links_break_and_the_primary_is_lost => new(_threeCopies, c =>
        {
            Action[] repairs = [CutData(c, c.A), CutData(c, c.B), CutData(c, c.C)];
            var write = c.BeginWrite(c.A);
            c.RunFor(Ms(5_000));
            Expect(c.Serves(c.A) && !write.Succeeded, Stays);

            c.Crash(c.A);
            Array.ForEach(repairs, repair => repair());
            WritesResume(c, NeedsNoOperator);
        });

    /// <summary>The successor is alone at first. It is lost before the third replica has caught up, and its predecessor returns.</summary>
    public static ScriptedScenario A_successor_is_lost_before_it_has_a_standby => new(_threeCopies, c =>
        {
            c.CrashStandby(c.C);
            c.Write();
            c.Crash(c.A);
            c.Until(() => c.Primary == c.B);
            c.RunFor(Ms(1_000));

            c.Crash(c.B);
            c.Restart(c.A, c.C);
            WritesResume(c, NeedsNoOperator);
        });

    public static ScriptedScenario A_replica_that_catches_up_replaces_the_dead_primary => new(_threeCopies, c =>
        {
            c.CrashStandby(c.C);
            c.Write();
            c.Crash(c.A);
            c.Until(() => c.Primary == c.B);

            c.Restart(c.C);
            c.Within(Ms(2_000), NeedsNoOperator, () => c.Serves(c.B) && !c.IsInSync(c.A));
        });

    private static Action CutData(Cluster c, Machine node) =>
        c.World.Network.CutData(node, [.. c.World.Machines.Where(other => other != node)]);

    private static void LosesItsRole(Cluster c)
    {
        CutData(c, c.A);
        var write = c.BeginWrite(c.A);
        c.Within(Ms(4_000), HandsOver, () => c.Primary != c.A && c.Serves(c.Primary));
        Expect(!write.Succeeded, HandsOver);
        WritesResume(c, HandsOver);
        Expect(c.State.History.Any(e => e.Reason == "the data connections of app1 are broken"), HandsOver);
    }

    private static void WritesResume(Cluster c, string rule)
    {
        var minimum = InSyncMinimum.Of(c.World.Scenario.MinInSync, c.State.CopyCount);
        c.Within(Ms(15_000), rule, () => c.Serves(c.Primary) && c.View.InSync.Length >= minimum);
        c.Settle();
        var write = c.BeginWrite(c.Primary);
        c.Within(Ms(100), rule, () => write.Succeeded);
    }
}
