using Akka.Actor;
using Akka.Cluster;

namespace Failover.Node.Http;

/// <summary>
/// Keeps the last in-sync replica of a partition from leaving the cluster. A node that has left does not restart by itself, so the
/// partition would stay unavailable. Thread-safe.
/// </summary>
internal sealed class LeaveGuard
{
    private readonly Lock _lock = new();

    /// <summary>The members that this node has told to leave. The cluster's state shows that only a moment later.</summary>
    private readonly Dictionary<NodeId, UniqueAddress> _leaving = [];

    /// <exception cref="ProblemException">The node has the last in-sync replica of a partition.</exception>
    public void Leave(Cluster cluster, Address address, NodeSnapshot now, NodeId node)
    {
        lock (_lock)
        {
            var members = cluster.State.Members.Select(member => member.UniqueAddress).ToArray();
            if (
                PartitionsThatNeed(node, now, other => members.Contains(_leaving.GetValueOrDefault(other)))
                is [_, ..] alone
            )
                throw new ProblemException(
                    new Problem(
                        409,
                        "conflict",
                        $"{node} has the last in-sync replica of {HealthMessages.Partitions(alone)}; wait until another node is in sync, or stop its process to accept the outage"
                    )
                );
            if (Array.Find(members, member => member.Address == address) is { } leaving)
                _leaving[node] = leaving;
            cluster.Leave(address);
        }
    }

    /// <summary>
    /// The check of a node that is about to exit. Leaves that were sent to different nodes can all pass <see cref="Leave"/>, but a
    /// member exits only after all others have seen it leaving.
    /// </summary>
    public static bool IsNeeded(NodeId node, NodeSnapshot now) => PartitionsThatNeed(node, now, _ => false) is not [];

    private static PartitionId[] PartitionsThatNeed(NodeId node, NodeSnapshot now, Func<NodeId, bool> isToldToLeave)
    {
        var elsewhere = (
            from other in now.Nodes
            where
                other.Node != node
                && other is { Reachability: "reachable", IsStopped: false, Status: not ("leaving" or "exiting") }
                && !isToldToLeave(other.Node)
            from replica in other.Replicas
            where replica is { Assigned: "primary" or "standby", Reported: not "failed" }
            select replica.Partition
        ).ToHashSet();
        return
        [
            .. now
                .Partitions.Where(p => p.InSync.Contains(node) && !elsewhere.Contains(p.Partition.Value))
                .Select(p => p.Partition),
        ];
    }
}
