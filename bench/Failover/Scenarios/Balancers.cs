using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Clients know only a balancer. In each round the primary is killed and started again, and then every node is restarted in turn.</summary>
/// <remarks>A request that a client has to send again has failed: the balancer should have done that.</remarks>
internal static class Balancers
{
    public static Task<Row> Run(string kind, Order order) =>
        Stage.On(order.Options, formation => Run(kind, order, formation));

    private static async Task<Row> Run(string kind, Order order, LocalFormation formation)
    {
        await using var balancer = await Balancer.Before(formation, kind);
        await using var load = new SessionLoad([balancer.Http], order.Writers);
        for (var round = 0; round < order.Rounds; round++)
        {
            var primary = (await formation.Whole(Stage.Timeout)).Primary()!;
            await load.More(200, Stage.Timeout);
            formation.Kill(primary);
            await BringBack(primary);
            foreach (var node in formation.Nodes)
            {
                await formation.StopNode(node.Name);
                await BringBack(node.Name);
            }
        }

        await load.Stop();
        return new Row(
            $"balancer-{kind}",
            [
                ("kills", Row.Number(order.Rounds)),
                ("restarts", Row.Number(order.Rounds * formation.Nodes.Count)),
                ("acked", Row.Number(load.Acknowledged)),
                ("failed", Row.Number(load.Retries)),
            ],
            [.. load.Failures.Select(why => $"a request failed: {why}"), .. await load.WhatIsBroken(balancer.Http)]
        );

        async Task BringBack(string node)
        {
            await load.More(200, Stage.Timeout);
            await formation.StartNode(node);
            await formation.Whole(Stage.Timeout);
        }
    }
}
