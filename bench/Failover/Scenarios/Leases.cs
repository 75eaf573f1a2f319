using System.Globalization;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Ten services with leases of their own on three nodes, of which one is killed: its services run elsewhere, and the others go on.</summary>
internal static class Leases
{
    private const int Partitions = 32;
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(1);

    /// <summary>A service that stops for longer has been moved.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(100);

    private sealed record Tick(string Lease, long Epoch, DateTime At, int Pid);

    public static async Task<Row> Run(Order order)
    {
        await using var nodes = Stage.StartSelf(Partitions, LeaseNode.Mark);
        var (moved, stayed, broken) = (new List<TimeSpan>(), new List<TimeSpan>(), new List<string>());
        var places = 0;
        for (var round = 0; round < order.Rounds; round++)
        {
            // A node that has come back leads nothing until it gets its share again.
            await Stage.Until(
                async () =>
                    nodes.Processes.All(node => Now().Values.Any(t => t.Pid == node.Id)) || await Rebalance(nodes),
                "each node has a lease"
            );
            await Task.Delay(Settled);
            var before = Now();
            places = Math.Max(places, before.Values.DistinctBy(t => t.Pid).Count());
            var killed = round % EmbeddedNodes.Count;
            var pid = nodes[killed].Id;
            var at = DateTime.UtcNow;
            nodes[killed].Kill();
            // Polling parses every file, which would take a core from the failover.
            await Task.Delay(Settled);
            await Stage.Until(() => Now().Values.All(t => t.Pid != pid), "its services run elsewhere");
            await Task.Delay(Settled);
            foreach (var lease in LeaseNode.Leases)
            {
                var ticks = Read(nodes, lease).Where(t => t.At > at - MaxPause).ToArray();
                if (before[lease].Pid == pid)
                    moved.Add(ticks.First(t => t.Pid != pid).At - at);
                else
                    stayed.Add(ticks.Zip(ticks.Skip(1), (one, next) => next.At - one.At).Max());
            }

            nodes[killed].Restart();
        }

        foreach (var lease in LeaseNode.Leases)
        {
            var ticks = Read(nodes, lease);
            if (!ticks.Select(t => t.Epoch).SequenceEqual(ticks.Select(t => t.Epoch).Order()))
                broken.Add($"{lease} ran on two nodes at once");
        }

        if (stayed.Max() > MaxPause)
            broken.Add($"a service of another node stopped for {Row.Ms(stayed.Max())}");
        return new Row(
            "leases",
            [
                ("kills", Row.Number(order.Rounds)),
                ("services", Row.Number(LeaseNode.Leases.Length)),
                ("on nodes", Row.Number(places)),
                ("moved", Row.Number(moved.Count)),
                ("p50", Row.Ms(moved, 0.5)),
                ("max", Row.Ms(moved, 1)),
                ("longest pause of the others", Row.Ms(stayed.Max())),
            ],
            broken
        );

        Dictionary<string, Tick> Now() =>
            LeaseNode
                .Leases.Select(lease => Read(nodes, lease).LastOrDefault() ?? new Tick(lease, 0, default, 0))
                .ToDictionary(t => t.Lease);
    }

    /// <returns>False: look again.</returns>
    private static async Task<bool> Rebalance(EmbeddedNodes nodes)
    {
        using var http = new HttpClient();
        try
        {
            using var answer = await http.PostAsync($"{nodes.Http(0)}/rebalance", null);
        }
        catch (HttpRequestException)
        {
            // It does not listen yet.
        }

        return false;
    }

    private static Tick[] Read(EmbeddedNodes nodes, string lease) =>
        [
            .. nodes
                .Read(lease)
                .Select(words => new Tick(
                    lease,
                    long.Parse(words[0], CultureInfo.InvariantCulture),
                    DateTime.Parse(words[1], CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind),
                    int.Parse(words[2], CultureInfo.InvariantCulture)
                )),
        ];
}
