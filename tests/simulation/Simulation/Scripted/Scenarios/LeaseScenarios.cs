using static Failover.Simulation.Scripted.Cluster;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>A primary serves only while no successor can exist, and a lease never blocks the register for good.</summary>
internal static class LeaseScenarios
{
    public static ScriptedScenario An_isolated_primary_stops_reading_before_it_is_deposed => new(ThreeNodes, c =>
        {
            c.Isolate(c.A);
            c.Until(() => c.Primary == c.B);
            ExpectNoRead(c);
        });

    /// <summary>The voters see closed connections and a refusing port, and shorten their grants. The primary sees nothing.</summary>
    public static ScriptedScenario A_firewall_makes_a_live_primary_look_dead => new(ThreeNodes, c =>
        {
            UntilLeaseLasts(c, Ms(30));
            c.World.Network.Reset(c.A, Ms(2_000));
            c.Until(() => c.Serves(c.B));
            ExpectNoRead(c);
        });

    /// <summary>A grant that is longer than the overlap first blocks the decision, and then only the successor's commit.</summary>
    public static ScriptedScenario A_failover_overlaps_with_the_lease_of_a_primary_that_looks_dead =>
        new(ThreeNodes with { HasLongLease = true }, c =>
        {
            UntilLeaseLasts(c, Ms(1_300));
            c.World.Network.Reset(c.A, Ms(5_000));
            c.Until(() => ReplicaOn(c.B) is { Role: ReplicaRole.Promoting });
            c.RunFor(Ms(30));
            Expect(!c.Serves(c.B), "a successor waits for its predecessor's grants");
            c.Within(Ms(120), "a successor waits no longer than the grants last", () => c.Serves(c.B));
            ExpectNoRead(c);
        });

    /// <summary>The voter that could tell how long its grant lasts has forgotten it.</summary>
    public static ScriptedScenario A_voter_restarts_after_it_accepts_the_successor_of_a_live_primary =>
        new(ThreeNodes, c =>
        {
            UntilLeaseLasts(c, Ms(30));
            c.World.Network.Reset(c.A, Ms(2_000));
            c.Until(() => ReplicaOn(c.B) is { Role: ReplicaRole.Promoting });
            c.Restart(c.Monitor);
            c.Until(() => c.Serves(c.B));
            ExpectNoRead(c);
        });

    /// <summary>The primary relies on each grant for over a second. Only the register tells the restarted voters so.</summary>
    public static ScriptedScenario Restarted_voters_honor_a_long_lease =>
        new(ThreeNodes with { HasLongLease = true }, c =>
        {
            UntilLeaseLasts(c, Ms(1_300));
            c.Isolate(c.A);
            c.Restart(c.B, c.Monitor);
            c.ForceFailover(acceptDataLoss: false);
            ExpectNoRead(c);
        });

    /// <summary>Neither the primary nor its successor has a majority of four.</summary>
    public static ScriptedScenario Half_of_the_voters_accept_a_successor_while_the_others_grant_the_lease =>
        new(ThreeNodes with { DataNodes = 3 }, c =>
        {
            var epoch = c.View.Epoch;
            var claims = c.Messages.Hold(m => m.From == c.A && m.Body is Core.Voting.Heartbeat);
            var accepts = c.Messages.Hold(m => (m.To == c.A || m.To == c.C) && m.Body is RegisterMessage.Accept);
            c.Until(() => new[] { c.B, c.Monitor }.All(m => m.Acceptor.State?.Views[default].Epoch > epoch));

            claims.Drop();
            var grants = c.Messages.Record(m => m.From == c.C && m.To == c.A && m.Body is Core.Voting.LeaseResponses);
            c.Until(() => grants.HasMatched);
            accepts.Drop();

            var write = c.BeginWrite(c.A);
            c.Within(Ms(5_000), "a split vote ends", () => write.Succeeded || c.View.Epoch > epoch);
        });

    /// <summary>The primary's own grant is too little to serve on, and blocks the successor until the primary releases it.</summary>
    public static ScriptedScenario The_monitor_dies_after_the_standby_accepts_its_promotion => new(ThreeNodes, c =>
        {
            var epoch = c.View.Epoch;
            var claims = c.Messages.Hold(m => m.From == c.A && m.Body is Core.Voting.Heartbeat);
            c.Until(() => c.B.Acceptor.State?.Views[default].Epoch > epoch);
            c.Messages.Hold(m => m.From == c.Monitor);
            c.Crash(c.Monitor);
            claims.Drop();

            c.Within(Ms(10_000), "a split vote ends", () => c.Serves(c.B));
        });

    /// <summary>Only the Monitor has lost contact with the primary, so the lease blocks every failover that it proposes.</summary>
    public static ScriptedScenario Refused_failovers_leave_the_register_to_other_proposers => new(FiveNodes, c =>
        {
            var epoch = c.View.Epoch;
            var prepares = c.Messages.Record(m => m.From == c.Monitor && m.Body is RegisterMessage.Prepare);
            c.Isolate(c.Monitor, c.A);
            c.Until(() => prepares.HasMatched);

            c.Crash(c.C);
            var write = c.BeginWrite(c.A);
            c.Within(Ms(2_000), "a blocked failover does not block other changes", () => write.Succeeded);
            Expect(c.View.Epoch == epoch, "a primary that holds its lease is not deposed");
        });

    private static void UntilLeaseLasts(Cluster c, TimeSpan time) =>
        c.Until(() => c.A.Process!.NodeStatus.LeaseOf(default).Current.HeldUntil - c.A.Clock > time);

    private static void ExpectNoRead(Cluster c)
    {
        var reads = c.Client.Read(c.A, "key");
        c.Write();
        Expect(!reads.Any(read => read.Succeeded), "no answer after deposition");
    }
}
