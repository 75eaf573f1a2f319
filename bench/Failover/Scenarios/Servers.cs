using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Measures <see cref="ServerFailovers"/>.</summary>
internal static class Servers
{
    public static async Task<Row> Run(
        string scenario,
        HandledServers servers,
        bool losesNothing,
        Order order,
        int? perSecond = null
    )
    {
        await using var all = servers;
        await servers.Start();
        var run = await ServerFailovers.Run(servers, order.Rounds, perSecond);

        var broken = new List<string>();
        if (losesNothing && run.Lost > 0)
            broken.Add($"{run.Lost} acknowledged writes are lost");
        if (servers.Copies > 0)
            broken.Add($"all data was copied {servers.Copies} times\n{servers.Logs}");
        if (run.WriterChanges != run.Failovers)
            broken.Add($"writes moved {run.WriterChanges} times between the servers, in {run.Failovers} failovers");
        return new Row(
            scenario,
            [
                ("servers", servers.Kind),
                ("rounds", Row.Number(order.Rounds)),
                ("p50", Row.Ms(run.Gaps, 0.5)),
                ("max", Row.Ms(run.Gaps, 1)),
                ("acked", Row.Number(run.Acknowledged)),
                ("a second", Row.Number((long)Math.Round(run.Acknowledged / run.Duration.TotalSeconds))),
                ("lost", Row.Number(run.Lost)),
                ("full copies", Row.Number(servers.Copies)),
            ],
            broken
        );
    }
}
