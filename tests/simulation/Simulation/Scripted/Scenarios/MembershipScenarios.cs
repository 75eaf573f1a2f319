using Failover.Core.Membership;
using Failover.Simulation.Scenarios;
using static Failover.Simulation.Scripted.Cluster;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>Changes of members, placement and protocol level that race with failures.</summary>
internal static class MembershipScenarios
{
    /// <summary>The Monitor has decided to drop the old replica, because the new one was in sync.</summary>
    public static ScriptedScenario The_new_replica_of_a_move_fails_before_the_old_one_is_dropped =>
        new(FiveNodes with { Copies = 2 }, c =>
        {
            var (old, spare) = c.IsInSync(c.B) ? (c.B, c.C) : (c.C, c.B);
            var prepares = c.Messages.Hold(m =>
                c.IsInSync(spare) && m.From == c.Monitor && m.Body is RegisterMessage.Prepare
            );
            c.Commit(c.A, new Change.ChangeMembers(null, old.Name));
            c.Until(() => prepares.HasMatched);

            c.Crash(spare);
            c.Until(() => !c.IsInSync(spare));
            prepares.Release();
            c.RunFor(Ms(1_000));
            Expect(c.IsInSync(old), "a move keeps the copies");
        });

    /// <summary>Its log is the only copy of a write, and no primary will ever compare it.</summary>
    public static ScriptedScenario A_former_primary_returns_after_its_copy_was_rebuilt_elsewhere =>
        new(FiveNodes with { Copies = 2, RebuildAfter = Ms(1_000) }, c =>
        {
            var (standby, spare) = c.IsInSync(c.B) ? (c.B, c.C) : (c.C, c.B);
            c.Messages.Hold(m => m.From == c.A && m.Body is ReplicaMessage.Replicate);
            c.Write();
            c.Crash(c.A);
            c.UntilMonitorMisses(c.A);
            c.ForceFailover(acceptDataLoss: true);
            c.Until(() => c.Serves(standby) && c.IsInSync(spare) && !c.View.Allows(c.A.Name));

            var data = c.A.Logs[0].Data;
            c.Restart(c.A);
            c.Until(() => c.A.Logs[0].Data != data);
        });

    public static ScriptedScenario A_voter_of_an_older_release_is_added_while_the_level_is_raised =>
        new(FiveNodes, c =>
        {
            c.CrashStandby(c.C);
            ChangeVoters(c, new Change.RemoveVoter(c.C.Name));
            foreach (var node in c.World.Machines.Where(m => m != c.B && m != c.C))
            {
                node.SupportedLevels = ProtocolLevelRange.Own;
                c.Restart(node);
                c.Until(() => c.Serves(c.Primary) && c.IsInSync(c.A));
                c.Settle();
            }

            c.SwitchOver(c.A);
            var prepares = c.Messages.Hold(m =>
                c.World.Upgrade.LevelProposedAt is not null && m.From == c.Monitor && m.Body is RegisterMessage.Prepare
            );
            c.B.SupportedLevels = ProtocolLevelRange.Own;
            c.Restart(c.B);
            c.Until(() => prepares.HasMatched);

            c.Restart(c.C);
            ChangeVoters(c, new Change.AddVoter(c.C.Name));
            prepares.Release();
            c.RunFor(Ms(1_000));
            Expect(c.State.Level == ProtocolLevel.Minimum, "nobody is left behind");
        })
        {
            Before = c =>
            {
                foreach (var node in c.World.Machines)
                    node.SupportedLevels = Nodes.Machine.LastRelease;
            },
        };

    /// <summary>It keeps waiting for an operator when the original fails, and must not spin on an expired deadline.</summary>
    public static ScriptedScenario A_node_started_from_a_cloned_disk_stays_out =>
        new(ThreeNodes with { Outsiders = [new Outsider(OutsiderKind.Copy, Index: 1, At: Ms(1_000))] }, c =>
        {
            c.Until(() => c.World.Outsiders[0].Process is { IsExcluded: true });
            c.CrashStandby(c.B);
            c.RunFor(Ms(15_000));
            Expect(c.World.Outsiders[0].Process is { IsExcluded: true }, "a name has one process");
        });

    /// <summary>Without its record, a successor would not wait for its service to stop. Only mixed settings run a service.</summary>
    public static ScriptedScenario A_removed_node_restarts_and_is_added_again =>
        new(FiveNodes with { MixesSettings = true }, c =>
        {
            var profile = c.A.Process!.Profile;
            c.Commit(c.B, new Change.ChangeMembers(null, c.A.Name));
            c.Until(() => c.State.StageOf(c.A.Name) == MemberStage.Removed);
            c.RunFor(Ms(200));
            c.A.IsSwitchedOff = false;

            // With slow heartbeats it would record all its limits again, for the sake of its long lease.
            do c.Restart(c.A);
            while (c.A.Process!.Settings.Lease.Interval > Ms(100));
            c.Until(() => c.A.Process!.State?.Version == c.State.Version);
            c.RunFor(Ms(3_000));

            c.Commit(c.B, new Change.ChangeMembers((c.A.Name, profile), null));
            c.Until(() => c.IsInSync(c.A) && !c.A.Process!.NodeStatus.LimitsArePending);
            var needed = Nodes.ServiceDriver.LimitsOf(c.A.Process!.Settings);
            Expect(
                c.State.Limits.GetValueOrDefault(c.A.Name).Covers(needed),
                "the register records every limit in use"
            );
        });

    /// <summary>The voters forget it, and must still find out what became of its last proposal.</summary>
    public static ScriptedScenario A_removed_node_exits_before_announcing_its_last_decision => new(FiveNodes, c =>
        {
            c.Commit(c.A, new Change.ChangeMembers(null, c.C.Name));
            c.Until(() => c.State.StageOf(c.C.Name) == MemberStage.Removed);
            c.RunFor(Ms(200));
            c.C.IsSwitchedOff = false;
            c.Restart(c.C);
            c.Until(() => c.C.Process!.State?.Version == c.State.Version);

            c.Messages.Hold(m => m.To == c.C && m.Body is RegisterMessage.Accepted);
            Propose(c.C, new Change.SetPaused(true));
            c.Until(() => c.State.Paused);
            c.Crash(c.C);
            c.Within(Ms(30_000), "every decision becomes known", () => c.A.Process!.State!.Paused);
        });

    private static void ChangeVoters(Cluster c, Change change)
    {
        c.Commit(c.A, change);
        while (!c.State.Previous.IsEmpty)
            c.Commit(c.A, new Change.SettleVoters());
    }
}
