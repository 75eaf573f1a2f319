using System.Globalization;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>An actor that runs on one of three nodes, beside Akka.NET's ClusterSingleton: its process is killed, and the others ask until they are answered.</summary>
internal static class Actors
{
    /// <summary>With its defaults a ClusterSingleton takes most of a minute, and hardly longer or shorter.</summary>
    private const int FewRounds = 1;
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private sealed record Answer(DateTime At, int Pid);

    public static async Task<Row> Run(Order order)
    {
        var ours = await Run(ActorNode.Ours, order.Rounds);
        var quick = await Run(ActorNode.QuickSingleton, order.Rounds);
        var singleton = await Run(ActorNode.Singleton, Math.Min(order.Rounds, FewRounds));
        return new Row(
            "actors",
            [
                ("kills", Row.Number(order.Rounds)),
                ("answered again p50", Row.Ms(ours, 0.5)),
                ("max", Row.Ms(ours, 1)),
                ("quick ClusterSingleton p50", Row.Ms(quick, 0.5)),
                ("max", Row.Ms(quick, 1)),
                ("kills", Row.Number(singleton.Count)),
                ("usual ClusterSingleton p50", Row.Ms(singleton, 0.5)),
                ("max", Row.Ms(singleton, 1)),
            ],
            []
        );
    }

    /// <returns>How long it took each time until both other nodes were answered again.</returns>
    private static async Task<List<TimeSpan>> Run(string kind, int rounds)
    {
        await using var nodes = Stage.StartSelf(partitions: 1, ActorNode.Mark, kind);
        var took = new List<TimeSpan>();
        for (var round = 0; round < rounds; round++)
        {
            var begun = DateTime.UtcNow;
            await Stage.Until(
                () => EmbeddedNodes.All.All(n => Last(nodes, n)?.At > begun),
                $"{kind}: all nodes are answered",
                Timeout
            );
            await Task.Delay(Settled);
            var pid = Last(nodes, 0)!.Pid;
            var killed = nodes.NodeOf(pid);
            var others = EmbeddedNodes.All.Where(n => n != killed).ToArray();

            var at = DateTime.UtcNow;
            nodes[killed].Kill();
            await Stage.Until(
                () => others.All(n => Last(nodes, n)!.Pid != pid),
                $"{kind}: the others are answered",
                Timeout
            );

            took.Add(others.Max(n => Read(nodes, n).First(a => a.At > at && a.Pid != pid).At) - at);
            nodes[killed].Restart();
        }

        return took;
    }

    private static Answer? Last(EmbeddedNodes nodes, int node) => Read(nodes, node).LastOrDefault();

    private static IEnumerable<Answer> Read(EmbeddedNodes nodes, int node) =>
        nodes
            .Read(Path.Combine($"n{node}", "answers"))
            .Select(words => new Answer(
                DateTime.Parse(words[0], CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind),
                int.Parse(words[1], CultureInfo.InvariantCulture)
            ));
}
