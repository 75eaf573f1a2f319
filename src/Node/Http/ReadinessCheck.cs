namespace Failover.Node.Http;

/// <summary>Decides whether a node is ready, whichever partitions it holds. Thread-safe.</summary>
/// <remarks>
/// After a start, all its replicas must catch up, so that a rollout waits for it. From then on one is enough: when a lost node's
/// replicas are rebuilt, every other node may be catching up on some at the same time.
/// </remarks>
internal sealed class ReadinessCheck
{
    private volatile bool _hasCaughtUp;

    public bool IsReady(NodeSnapshot now, NodeId self)
    {
        var views = now.Partitions.ToDictionary(view => view.Partition.Value);
        var readable = (now.Nodes.FirstOrDefault(node => node.Node == self)?.Replicas ?? [])
            .Select(replica => new RoleChecks(self, replica, views.GetValueOrDefault(replica.Partition)))
            .Select(check => check.IsPrimary || check.IsSync)
            .ToList();
        if (readable.Count == 0)
            return now.Partitions.Any(view => view.Serving);
        if (!readable.Contains(false))
            _hasCaughtUp = true;
        return _hasCaughtUp && readable.Contains(true);
    }
}
