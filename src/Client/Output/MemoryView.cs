using Failover.Client.Api;
using Spectre.Console;

namespace Failover.Client.Output;

/// <summary>The nodes' memory budgets, for <c>status</c>.</summary>
internal static class MemoryView
{
    /// <returns>The data usage of the fullest node; empty if no node reports a budget.</returns>
    public static IEnumerable<string> Summary(ClusterDocument cluster) =>
        from data in (
            from node in cluster.Nodes
            where node.IsReachable && node.Roles.Contains("data")
            from share in node.Memory ?? []
            where share.Share == "data"
            orderby (double)share.UsedBytes / share.LimitBytes descending
            select share
        ).Take(1)
        select $"data {Mebibytes(data.UsedBytes)} of {Mebibytes(data.LimitBytes)} MiB";

    public static Table Of(ClusterDocument cluster)
    {
        var table = PlainTable.Of("Node", "Share", "Used (MiB)", "Limit (MiB)");
        foreach (var node in cluster.Nodes.Where(node => node.IsReachable))
        foreach (var (share, used, limit) in node.Memory ?? [])
            table.AddRow(
                ((string[])[node.Node, share, Mebibytes(used), Mebibytes(limit)]).Select(cell => new Text(cell))
            );
        return table;
    }

    private static string Mebibytes(long bytes) => FormattableString.Invariant($"{bytes / 1048576.0:0}");
}
