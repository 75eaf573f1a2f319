using Failover.Client.Api;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Failover.Client.Output;

/// <summary>What <c>status</c>, <c>watch</c> and <c>up</c> show.</summary>
internal static class StatusView
{
    /// <summary>Narrower tables omit the redundant columns.</summary>
    private const int FullWidth = 112;

    /// <summary>More partitions than this are counted, not listed.</summary>
    private const int MaxListed = 16;

    private static readonly Style Bad = new(Color.Red);

    public static IRenderable Of(ClusterDocument cluster, int width) =>
        new Rows([
            new Text(Headline(cluster)),
            .. cluster.Site is { } site ? [new Text(Line(site))] : Array.Empty<Text>(),
            .. cluster.Leases is { } leases ? [new Text(Line(leases))] : Array.Empty<Text>(),
            .. Applications(cluster).Select(line => new Text(line)),
            .. Faults(cluster).Select(fault => new Text(fault, Bad)),
            .. (cluster.Notices ?? []).Select(notice => new Text($"notice: {notice}")),
            TableOf(cluster, isFull: width >= FullWidth),
        ]);

    /// <summary>One line per problem: the most important first, then those that the node reports.</summary>
    public static IEnumerable<string> Faults(ClusterDocument cluster)
    {
        string[] silent = [.. cluster.Nodes.Where(node => !node.IsReachable).Select(node => node.Node)];
        // A following site serves no partitions, which is not a fault.
        string[] unserved = cluster.Site?.Following is not null
            ? []
            : [.. cluster.Partitions.Where(each => !each.Serving).Select(each => $"{each.Partition}")];
        string[] first =
            unserved.Length > MaxListed ? [$"{unserved.Length} partitions have no primary and accept no writes"]
            : unserved.Length > 0 ? [$"partition {string.Join(", ", unserved)} has no primary and accepts no writes"]
            : silent.Length > 0 ? [$"no response from {string.Join(", ", silent)}"]
            : [];
        return [.. first, .. cluster.Problems ?? [], .. (cluster.Alarms ?? []).Select(alarm => $"alarm: {alarm}")];
    }

    public static string Line(SiteDocument site) =>
        site.Following is { } active
            ? $"site {site.Site} follows site {active}, {(site.Lag is { } lag ? $"{lag} entries behind" : "lag unknown")}"
                + (site.LagSeconds > 1 ? $" ({site.LagSeconds:0.0} s)" : "")
        : site.Active is null ? $"site {site.Site} has had no contact with the other site yet"
        : $"site {site.Site} is active in term {site.Term}, "
            + (
                site is { LastHeard: { } age, Lag: var unsent }
                    ? $"the other site is behind by {(unsent is null ? "an unknown amount" : $"at most {unsent} entries")} (last contact {age:0.0} s ago)"
                    : "the other site is unreachable"
            );

    private static string Line(IReadOnlyDictionary<string, string?> leases) =>
        $"leases: {string.Join(", ", leases.Select(lease => $"{lease.Key} on {lease.Value ?? "no node"}"))}";

    private static IEnumerable<string> Applications(ClusterDocument cluster) =>
        from node in cluster.Nodes
        let application = node.Application
        where application is not null
        select $"application on {node.Node}: {application.Role}, "
            + (
                application.Serving ? "serving"
                : application.Eligible ? "eligible"
                : "not eligible"
            )
            + (application.Lag is { } lag ? $", lag {lag}" : "");

    private static string Headline(ClusterDocument cluster)
    {
        string PrimaryOf(PartitionDocument partition) =>
            (partition.Serving || cluster.Site?.Following is not null ? partition.Primary : "none") ?? "";

        var partitions =
            cluster.Partitions.Count > MaxListed
                ? cluster
                    .Partitions.CountBy(PrimaryOf)
                    .OrderBy(led => led.Key, StringComparer.Ordinal)
                    .Select(led => $"primary {led.Key} ({led.Value} of {cluster.Partitions.Count} partitions)")
                : cluster.Partitions.Select(partition =>
                    (cluster.Partitions.Count > 1 ? $"partition {partition.Partition}: " : "")
                    + $"primary {PrimaryOf(partition)} (epoch {partition.Epoch})"
                );
        // Not a column: scripts read the table's columns by position.
        string[] roundTrips =
        [
            .. cluster
                .Nodes.Where(node => node.RoundTripMs is not null)
                .Select(node => FormattableString.Invariant($"{node.Node} {node.RoundTripMs:0.0} ms")),
        ];
        string[] parts =
        [
            cluster.Formation is { } formation ? $"formation {formation.Split('-')[0]}" : "no formation yet",
            $"version {cluster.Version}",
            $"monitor {cluster.Monitor ?? "none"}",
            .. partitions,
            .. cluster.LevelHeldBy is { Count: > 0 } held
                ? [$"protocol level {cluster.Level} pending an upgrade of {string.Join(", ", held)}"]
                : Array.Empty<string>(),
            .. roundTrips is [] ? Array.Empty<string>() : [$"round trip to {string.Join(", ", roundTrips)}"],
            .. MemoryView.Summary(cluster),
            .. cluster.Paused ? ["automatic failover PAUSED"] : Array.Empty<string>(),
        ];
        return string.Join(" · ", parts);
    }

    private static Table TableOf(ClusterDocument cluster, bool isFull)
    {
        string[] left =
        [
            .. cluster.Partitions.Count > 1 ? Array.Empty<string>() : ["Partition"],
            .. isFull ? Array.Empty<string>() : ["Roles", "Reachability", "HTTP"],
        ];
        Table? table = null;
        foreach (
            var node in cluster
                .Nodes.OrderBy(node => !node.Roles.Contains("monitor"))
                // Natural order: app2 before app10.
                .ThenBy(node => node.Node.Length)
                .ThenBy(node => node.Node, StringComparer.Ordinal)
        )
        foreach (var (replica, count) in RowsOf(node, isCounted: cluster.Partitions.Count > MaxListed))
        {
            var cells = Cells(node, replica, count).Where(cell => !left.Contains(cell.Heading)).ToArray();
            table ??= PlainTable.Of(cells.Select(cell => cell.Heading));
            var style =
                !node.IsReachable ? Bad
                : replica?.Reported == "primary" ? new Style(Color.Green)
                : Style.Plain;
            table.AddRow(cells.Select(cell => new Text(cell.Value is null or "" ? "-" : cell.Value, style)));
        }

        return table ?? PlainTable.Of("no known nodes");
    }

    /// <param name="isCounted">Replicas in the same roles share a row, which shows the one that lags most.</param>
    private static IEnumerable<(ReplicaDocument? Replica, int Count)> RowsOf(NodeDocument node, bool isCounted) =>
        node.Replicas.Count == 0 ? [(null, 1)]
        : isCounted
            ? node
                .Replicas.GroupBy(each => (each.Assigned, each.Reported))
                .OrderBy(same => same.Key)
                .Select(same => (same.MaxBy(each => each.Lag ?? 0), same.Count()))
        : node.Replicas.OrderBy(each => each.Partition).Select(each => ((ReplicaDocument?)each, 1));

    private static IEnumerable<(string Heading, string? Value)> Cells(
        NodeDocument node,
        ReplicaDocument? replica,
        int count
    ) =>
        [
            ("Node", node.Node),
            ("Roles", string.Join(',', node.Roles)),
            ("Partition", count > 1 ? $"({count})" : $"{replica?.Partition}"),
            // An unreachable node's last report is stale.
            ("Reported", node.IsReachable ? replica?.Reported : null),
            ("Assigned", replica?.Assigned + (node.Maintenance ? " (maintenance)" : "")),
            ("Epoch", count > 1 ? null : $"{replica?.Epoch}"),
            (
                "Position",
                count == 1 && replica?.Position is { } position ? $"{position.Epoch}:{position.Sequence}" : null
            ),
            ("Lag", $"{replica?.Lag}"),
            ("Heartbeat", node.HeartbeatAgeMs is { } age ? (age < 10_000 ? $"{age:0} ms" : $"{age / 1000:0} s") : null),
            ("Reachability", node.Reachability),
            ("HTTP", node.Http),
        ];
}
