using static Failover.Simulation.Scripted.Cluster;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>Nodes that restart with less than they had stored, and promotions that lose writes.</summary>
internal static class RecoveryScenarios
{
    public static ScriptedScenario An_operator_accepts_the_loss_of_many_writes => new(ThreeNodes, c =>
        {
            c.CrashStandby(c.B);
            for (var i = 0; i < 10; i++)
                c.Write();
            c.Crash(c.A);
            c.Restart(c.B);
            c.UntilMonitorMisses(c.A);
            c.ForceFailover(acceptDataLoss: true);
            c.Write();
        });

    /// <summary>Only the proposer's own voter accepts the first state, and then another voter is lost.</summary>
    public static ScriptedScenario A_bootstrap_is_interrupted_between_two_accepts =>
        new(ThreeNodes, c => c.Write())
        {
            DuringBootstrap = c =>
            {
                var accepts = c.Messages.Hold(m =>
                    m is { IsRemote: true, Body: RegisterMessage.Accept { State: not null } }
                );
                c.Until(() => accepts.HasMatched);
                c.Crash(c.B);
                c.RunFor(Ms(10));
                accepts.Drop();

                c.Within(Ms(3_000), "a majority completes its bootstrap", () => c.World.Register.Newest is not null);
                c.Restart(c.B);
            },
        };

    /// <summary>The other voters have accepted the first state, and no new bootstrap begins without the proposer.</summary>
    public static ScriptedScenario The_proposer_of_a_bootstrap_dies_before_it_announces_the_formation =>
        new(ThreeNodes, c => c.Write())
        {
            DuringBootstrap = c =>
            {
                var replies = c.Messages.Hold(m => m.To == c.Monitor && c.A.Acceptor.State is not null);
                c.Until(() => c.A.Acceptor.State is not null && c.B.Acceptor.State is not null);
                c.Crash(c.Monitor);
                replies.Drop();

                c.Within(Ms(5_000), "the other voters learn of the formation", () => c.A.Process!.State is not null);
                c.Restart(c.Monitor);
            },
        };

    /// <summary>The promotion was decided on the log of the earlier process.</summary>
    public static ScriptedScenario The_target_of_a_switchover_restarts_with_a_shorter_log => new(ThreeNodes, c =>
        {
            var prepares = c.Messages.Hold(m => m.From == c.A && m.Body is RegisterMessage.Prepare);
            c.A.Process!.SwitchOver(default, c.B.Name);
            c.Until(() => prepares.HasMatched);

            var repairs = c.Messages.Hold(m => m.From == c.A && m.Body is ReplicaMessage.Replicate);
            c.Crash(c.B);
            c.B.Logs[0].LoseTail(1);
            c.Restart(c.B);
            c.Until(() => ReplicaOn(c.B) is { Role: ReplicaRole.Standby });
            prepares.Drop();
            c.Until(() => ReplicaOn(c.B)!.View!.Primary.Node == c.B.Name);
            repairs.Drop();

            c.Until(() => c.Serves(c.Primary));
            Expect(c.Primary == c.A, "acknowledged writes survive");
        });

    /// <summary>The Monitor believes that the restarted primary is the only in-sync replica, and compares its log with no other.</summary>
    public static ScriptedScenario A_primary_restarts_with_a_shorter_log_after_adding_a_standby => new(ThreeNodes, c =>
        {
            var epoch = c.View.Epoch;
            var news = c.Messages.Hold(m =>
                c.IsInSync(c.B) && m.To == c.Monitor && m.Body is RegisterMessage.Committed
            );
            CrashAfterAddingStandby(c);
            c.A.Logs[0].LoseTail(1);
            c.Restart(c.A);
            c.Until(() => c.View.Epoch > epoch);
            news.Release();

            c.Until(() => c.Serves(c.Primary));
            Expect(c.Primary == c.B, "acknowledged writes survive");
        });

    /// <summary>No survivor has learned that the standby is in sync, so one of them must read the register.</summary>
    public static ScriptedScenario A_primary_dies_before_announcing_its_only_standby => new(ThreeNodes, c =>
        {
            CrashAfterAddingStandby(c);
            c.Within(Ms(5_000), "an in-sync standby takes over", () => c.Serves(c.B));
        });

    /// <summary>The standby holds an acknowledged write, but has not been told that it is committed.</summary>
    public static ScriptedScenario A_forced_primary_replaces_an_entry_whose_commit_is_unknown => new(FiveNodes, c =>
        {
            c.CrashStandby(c.C);
            var commit = c.Messages.Hold(m => m.Body is ReplicaMessage.Replicate { Entries: [] });
            c.Write();
            c.Crash(c.A, c.B);
            commit.Drop();

            c.Restart(c.C);
            c.UntilMonitorMisses(c.A, c.B);
            c.ForceFailover(acceptDataLoss: true);
            c.Write();
            c.Restart(c.B);
            c.Until(() => c.IsInSync(c.B));
        });

    /// <summary>The register adds <see cref="Cluster.B"/> to the in-sync set, and the primary dies before it learns that.</summary>
    private static void CrashAfterAddingStandby(Cluster c)
    {
        c.CrashStandby(c.B);
        c.Write();
        var outcome = c.Messages.Hold(m => m.To == c.A && m.Body is RegisterMessage.Accepted);
        c.Restart(c.B);
        c.Until(() => c.IsInSync(c.B) && c.Monitor.Acceptor.State == c.State);
        c.Crash(c.A);
        outcome.Drop();
    }
}
