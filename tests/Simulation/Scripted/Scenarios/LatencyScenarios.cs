using static Failover.Simulation.Scripted.Cluster;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>Timeouts must follow the latency of links and disks.</summary>
internal static class LatencyScenarios
{
    /// <summary>A proposal that gave up sooner would start again without its back-off, and collide with its rivals again.</summary>
    public static ScriptedScenario A_distant_proposal_outlasts_several_lost_rounds =>
        new(
            ThreeNodes,
            c =>
            {
                var promises = c.Messages.Hold(m => m.To == c.A && m.Body is RegisterMessage.Promise);
                var outcome = Propose(c.A, new Change.SetPaused(true));
                c.RunFor(c.A.Process!.Patience * 2);
                promises.Drop();

                c.Until(() => outcome() is not null);
                Expect(outcome() is ProposalOutcome.Done, "a proposal's timeout grows with the round trip");
            }
        )
        {
            Before = Distant,
        };

    public static ScriptedScenario Five_distant_nodes_propose_at_once =>
        new(
            FiveNodes,
            c =>
            {
                var finished = 0;
                void ProposeUntilDone(Nodes.Process node) =>
                    node.Propose(
                        new Change.SetPaused(true),
                        node.Patience,
                        outcome =>
                        {
                            if (outcome is ProposalOutcome.Done)
                                finished++;
                            else
                                c.World.After(TimeSpan.Zero, () => ProposeUntilDone(node));
                        }
                    );
                foreach (var node in c.World.Machines)
                    ProposeUntilDone(node.Process!);

                c.Within(Ms(60_000), "rival proposers all finish", () => finished == 5);
            }
        )
        {
            Before = Distant,
        };

    private static void Distant(Cluster c) => c.Messages.Delay(Ms(150), m => m.IsRemote);
}
