using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>The data nodes choose a successor among themselves while no Monitor runs.</summary>
internal static class StandInScenarios
{
    /// <summary>Each compares log positions of different ages, and must not conclude that the other one is ahead.</summary>
    public static ScriptedScenario Busy_standbys_do_not_wait_for_each_other => new(FiveNodes, c =>
        {
            // The crashes fall at different points between two heartbeats, and between two periodic reports.
            for (var round = 0; round < 12; round++)
            {
                var primary = c.Primary;
                c.World.Monitors.MoveTo(primary);
                c.RunFor(Ms(600));
                for (var end = c.World.Now + Ms(100 + (23 * round)); c.World.Now < end; )
                    c.Write();

                c.Crash(primary);

                c.Within(Ms(70), "a stand-in takes over at once", () => c.Serves(c.Primary));
                c.World.Processes.Start(primary);
                c.Until(() => c.IsInSync(primary));
            }
        });

    public static ScriptedScenario An_unhealthy_primary_hands_over_without_a_monitor => new(ThreeNodes, c =>
        {
            c.LoseMonitor();
            c.A.Process!.NodeStatus.HealthFault = "its check fails";

            c.Within(Ms(2_200), "an unhealthy primary hands over after the absence timeout", () => c.Serves(c.B));
            c.A.Process!.NodeStatus.HealthFault = null;
        });
}
