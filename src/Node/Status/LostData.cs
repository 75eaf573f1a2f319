using Failover.Core.Consensus;
using Failover.Core.Voting;
using Failover.Node.Routing;

namespace Failover.Node.Status;

/// <summary>Explains why a partition needs an operator: the nodes that held its data have restarted without it.</summary>
internal static class LostData
{
    /// <param name="reportOf">A node's report on its replica of the partition; null if the node is down or has no replica.</param>
    /// <returns>One sentence with the remedy; null while a replica may still take over automatically.</returns>
    public static string? Describe(PartitionId partition, View view, Func<NodeId, ReplicaReport?> reportOf) =>
        Diagnose(view, reportOf) is { } lost ? HealthMessages.Line([partition], lost) : null;

    public static Diagnosis? Diagnose(View view, Func<NodeId, ReplicaReport?> reportOf)
    {
        var reports = view.InSync.Select(r => (Replica: r, Report: reportOf(r.Node))).ToArray();
        if (reports.Any(r => r.Report?.Replica == r.Replica))
            return null;
        var lost = reports.Where(r => r.Report is not null).Select(r => r.Replica.Node).Order().ToArray();
        if (lost.Length == 0)
            return null;
        var away = reports.Where(r => r.Report is null).Select(r => r.Replica.Node).Order().ToArray();
        var isPartial = reports.Any(r => r.Report?.Last.Sequence > 0);
        var came =
            $"{string.Join(" and ", lost)} restarted {(isPartial ? "with an incomplete log" : "without the data")}";
        return away.Length == 0
            ? new(
                OutageCause.DataLost,
                $"no {(isPartial ? "complete " : "")}copy of its data is left, {came}",
                $"to {(isPartial ? "continue with the remaining data" : "start empty")}, accept the loss with `failover failover --accept-data-loss`"
            )
            : new(
                OutageCause.DataLost,
                $"{came}, and {string.Join(" and ", away)} cannot be reached",
                "start the unreachable nodes, or accept the loss with `failover failover --accept-data-loss`"
            );
    }

    /// <inheritdoc cref="Describe"/>
    public static string? Of(NodeContext context, PartitionId partition)
    {
        if (context.StateCache.State?.ViewOf(partition) is not { } view)
            return null;
        var own = context.NodeStatus.Report(context.Clock.Now);
        return Describe(partition, view, node => node == context.Self
                ? own.FirstOrDefault(r => r.Partition == partition)
            : context.PeerStatuses.Peers.GetValueOrDefault(node) is { Verdict: Core.Detection.Verdict.Alive } status
                ? status.Report?.Of(partition)
            : null);
    }
}
