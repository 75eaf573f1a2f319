using Failover.Core.Detection;
using Failover.Node.Routing;

namespace Failover.Node.Api;

internal static class PeerChecks
{
    public static bool IsKnown(this NodeContext context, NodeId node) =>
        context.Directory.Find(node) is not null || context.StateCache.State?.Voters.Contains(node) == true;

    /// <summary>Whether the failure detector considers the node alive.</summary>
    public static bool IsAlive(this NodeContext context, NodeId node) =>
        context.PeerStatuses.Peers.GetValueOrDefault(node) is { Verdict: Verdict.Alive };

    /// <summary>Whether the node is a good choice for a primary: alive, not slow, and without faults.</summary>
    public static bool IsFit(this NodeContext context, NodeId node) =>
        context.IsAlive(node)
        && context.PeerStatuses.Peers.GetValueOrDefault(node)
            is { Report: { } report, Slowness: not { IsOutlier: true } }
        && report.Replicas.All(r => r.Fault is null);
}
