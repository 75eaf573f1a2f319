using Failover.Core.Routing;
using Failover.Simulation.Checks;
using Failover.Simulation.Clients;
using Failover.Simulation.Execution;
using Failover.Simulation.Nodes;
using static Failover.Simulation.Scripted.Cluster;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>A worker that retries during an outage loses at most the one job that it had in flight.</summary>
internal static class RequestScenarios
{
    private const int Jobs = 12;

    /// <summary>The requests are forwarded, so their deadlines are stated on another node's clock.</summary>
    public static ScriptedScenario Workers_time_out_during_an_outage =>
        new(FiveNodes, c => RetriesDuringOutage(c, down: [c.C, .. Monitors(c)], disconnects: false));

    public static ScriptedScenario Workers_disconnect_during_an_outage =>
        new(FiveNodes, c => RetriesDuringOutage(c, down: [c.C, .. Monitors(c)], disconnects: true));

    /// <summary>Both replicas are up, so writes commit, but cannot be acknowledged.</summary>
    public static ScriptedScenario Workers_time_out_while_only_the_lease_is_missing =>
        new(ThreeNodes with { MonitorNodes = 3 }, c => RetriesDuringOutage(c, Monitors(c), disconnects: false));

    private static Machine[] Monitors(Cluster c) => [.. c.World.Machines.Where(m => !m.HasData)];

    /// <param name="disconnects">The worker closes its connection long before the request's deadline.</param>
    private static void RetriesDuringOutage(Cluster c, Machine[] down, bool disconnects)
    {
        var push = c.Client.Submit(c.A, string.Join(';', Enumerable.Repeat("push jobs", Jobs)));
        c.Until(() => push.Succeeded);
        c.Crash(down);
        c.RunFor(Ms(500));

        // A write that cannot commit is in flight, so even the worker's first request stays queued.
        var isFirstInFlight = down.All(m => !m.HasData);
        if (!isFirstInFlight)
            c.BeginWrite(c.A);
        for (var attempt = 0; attempt < 5; attempt++)
        {
            var hasEnded = false;
            var take = Script.Pipeline(new Script("take jobs"));
            var request = new ClientRequest(default, take, "", Ms(disconnects ? 30_000 : 300), _ => hasEnded = true);
            c.B.Process!.Tell(new RouterInput.Submitted(request));
            c.RunFor(Ms(200));
            if (disconnects)
                QueueWorker.Disconnect(request, c.B.Process);
            else
                c.Until(() => hasEnded);
        }

        c.Restart(down);
        c.Write();
        c.RunFor(Ms(2_000));
        c.Settle();
        var left = new Core.Store.Records.RecordSequence(ReplicaOn(c.Primary)!.Entries.ItemOf("jobs").Value).Count;
        Expect(left == Jobs - (isFirstInFlight ? 1 : 0), ExecutionCheck.ConsumerRule);
    }
}
