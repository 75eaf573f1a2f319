using Failover.Simulation.Scenarios;
using static Failover.Simulation.Scripted.Cluster;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>Timeouts must follow the latency of links and disks.</summary>
internal static class LatencyScenarios
{
    /// <summary>A proposal that gave up sooner would start again without its back-off, and collide with its rivals again.</summary>
    public static ScriptedScenario A_distant_proposal_outlasts_several_lost_rounds => new(ThreeNodes, c =>
        {
            var promises = c.Messages.Hold(m => m.To == c.A && m.Body is RegisterMessage.Promise);
            var outcome = Propose(c.A, new Change.SetPaused(true));
            c.RunFor(c.A.Process!.Timeout * 2);
            promises.Drop();

            c.Until(() => outcome() is not null);
            Expect(outcome() is ProposalOutcome.Done, "a proposal's timeout grows with the round trip");
        }) { Before = Distant };

    public static ScriptedScenario Five_distant_nodes_propose_at_once => new(FiveNodes, c =>
        {
            var finished = 0;
            void ProposeUntilDone(Nodes.Process node) =>
                node.Propose(new Change.SetPaused(true), node.Timeout, outcome =>
                {
                    if (outcome is ProposalOutcome.Done)
                        finished++;
                    else
                        c.World.After(TimeSpan.Zero, () => ProposeUntilDone(node));
                });
            foreach (var node in c.World.Machines)
                ProposeUntilDone(node.Process!);

            c.Within(Ms(60_000), "rival proposers all finish", () => finished == 5);
        }) { Before = Distant };

    public static ScriptedScenario The_primary_dies_while_every_sync_takes_500_ms =>
        new(SlowDisks, c => SurvivesWithSlowDisks(c, lost: c.A, survivor: c.B));

    public static ScriptedScenario The_standby_dies_while_every_sync_takes_500_ms =>
        new(SlowDisks, c => SurvivesWithSlowDisks(c, lost: c.B, survivor: c.A));

    public static ScriptedScenario Voters_sync_a_decision_for_500_ms_while_the_primary_serves => new(SlowDisks, c =>
        {
            var view = c.View;
            var outcome = Propose(c.Monitor, new Change.SetPaused(true));
            c.Until(() =>
            {
                var lease = c.A.Process!.NodeStatus.LeaseOf(default).Current;
                Expect(lease.HeldUntil > c.A.Clock, "a lease grant never waits for a disk");
                return outcome() is not null;
            });
            c.Write();
            Expect(outcome() is ProposalOutcome.Done && c.View == view, "timeouts follow slow disks");
        });

    private static Scenario SlowDisks => ThreeNodes with { SyncTime = Ms(500) };

    private static void SurvivesWithSlowDisks(Cluster c, Nodes.Machine lost, Nodes.Machine survivor)
    {
        c.Crash(lost);
        c.Within(Ms(5_000), "timeouts follow slow disks", () => c.Serves(survivor) && !c.IsInSync(lost));
        var write = c.BeginWrite(survivor);
        c.Within(Ms(2_000), "timeouts follow slow disks", () => write.Succeeded);
    }

    private static void Distant(Cluster c) => c.Messages.Delay(Ms(150), m => m.IsRemote);
}
