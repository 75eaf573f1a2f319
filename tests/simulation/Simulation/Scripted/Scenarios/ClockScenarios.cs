using static Failover.Simulation.Scripted.Cluster;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>The replicated clock across outages. Each write logs a stamp, which the ledger compares with true time.</summary>
internal static class ClockScenarios
{
    private static readonly TimeSpan _hour = TimeSpan.FromHours(1);

    public static ScriptedScenario Time_passes_during_a_full_outage => new(ThreeNodes, c =>
        {
            c.Crash(c.A, c.B, c.Monitor);
            c.RunFor(_hour);
            c.Restart(c.A, c.B, c.Monitor);
            WriteInNextEpoch(c);
        });

    /// <summary>With two clocks, neither can outvote the other.</summary>
    public static ScriptedScenario One_of_two_wall_clocks_is_behind_before_an_outage => new(ThreeNodes, c =>
        {
            c.CrashStandby(c.B);
            c.World.Clocks.SetWallClock(c.A, -_hour);
            c.RunFor(Ms(5_000));
            c.Write();
            c.Write();

            c.Crash(c.A, c.Monitor);
            c.World.Clocks.SetWallClock(c.A, TimeSpan.Zero);
            c.Restart(c.A, c.Monitor);
            WriteInNextEpoch(c);
        });

    public static ScriptedScenario One_of_two_wall_clocks_is_ahead_after_an_outage => new(ThreeNodes, c =>
        {
            c.CrashStandby(c.B);
            c.Write();
            c.Crash(c.A, c.Monitor);
            c.World.Clocks.SetWallClock(c.A, _hour);
            c.Restart(c.A, c.Monitor);
            WriteInNextEpoch(c);
        });

    /// <summary>The wall clocks hide the outage from the restarted primary. A follower that stayed up is then ahead, and must fall back.</summary>
    public static ScriptedScenario A_follower_whose_clock_is_ahead_of_the_new_primary_takes_over => new(FiveNodes, c =>
        {
            var entries = c.Messages.Hold(m => m.To == c.C && m.Body is ReplicaMessage.Replicate);
            c.Write();
            c.Crash(c.A, c.B);
            entries.Drop();
            foreach (var node in c.World.Machines)
                c.World.Clocks.SetWallClock(node, -_hour);
            c.RunFor(Ms(1_000));

            c.Restart(c.A, c.B);
            WriteInNextEpoch(c);
            c.SwitchOver(c.C);
            c.Write();
        });

    private static void WriteInNextEpoch(Cluster c)
    {
        var epoch = c.View.Epoch;
        c.Until(() => c.View.Epoch > epoch);
        c.Write();
    }
}
