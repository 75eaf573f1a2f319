using Failover.Core.Consensus;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>A restarted disk may have lost entries, so its log is compared with the others before it is promoted (as in Kafka's KIP-966).</summary>
internal static class RecoveryWait
{
    /// <summary>The in-sync nodes whose reports a promotion waits for. Empty unless all live in-sync replicas have restarted.</summary>
    /// <param name="reportOf">A live node's report on its replica of the partition; null if the node is down.</param>
    public static ImmutableArray<NodeId> Awaited(View view, Func<NodeId, ReplicaReport?> reportOf)
    {
        var live = Reported(view, reportOf).Where(r => r.Role != ReplicaRole.Failed).ToArray();
        return live.Length > 0 && live.All(r => r.IsUnconfirmed)
            ? [.. MayHaveMore(view, live.Max(r => r.Last), reportOf).Select(r => r.Node)]
            : [];
    }

    /// <summary>The in-sync replicas that have not reported, or whose logs go beyond <paramref name="last"/>.</summary>
    public static ImmutableArray<ReplicaId> MayHaveMore(
        View view,
        Position last,
        Func<NodeId, ReplicaReport?> reportOf
    ) =>
        view.InSync.RemoveAll(replica =>
            reportOf(replica.Node) is { Role: not ReplicaRole.Starting } report
            && (report.Replica != replica || report.Last <= last)
        );

    private static IEnumerable<ReplicaReport> Reported(View view, Func<NodeId, ReplicaReport?> reportOf) =>
        view
            .InSync.Select(r => reportOf(r.Node))
            .OfType<ReplicaReport>()
            .Where(r => r.Role != ReplicaRole.Starting && view.Contains(r.Replica));
}
