using Failover.Monitor.Policy;
using Failover.Node.Routing;

namespace Failover.Node.Status;

/// <summary>Relates this node's memory to that of its peers.</summary>
internal static class MemoryWatch
{
    /// <summary>The partitions, in groups that each fit into this node's memory besides its own data.</summary>
    public static List<SnapshotGroup> SnapshotGroups(NodeContext context)
    {
        if (context.StateCache.State is not { } state)
            return [];
        var (memberDirectory, groups, available) = (
            new MemberDirectory(state, context.LiveReport),
            new List<SnapshotGroup>(),
            -1L
        );
        foreach (var partition in state.Views.Keys)
        {
            var size = memberDirectory.SizeOf(partition);
            if (size > available)
            {
                groups.Add(new([], 0));
                available = context.Memory.SnapshotCapacity;
            }

            groups[^1] = new([.. groups[^1].Partitions, partition], groups[^1].Bytes + size);
            available -= size;
        }

        return groups;
    }

    /// <returns>The alarm about replicas for which no node has enough memory. Only the first live data node raises it.</returns>
    public static string? Shortage(NodeContext context) =>
        context.StateCache.State is { } state
        && !PlacementPlan.IsEmptyFor(state)
        && new MemberDirectory(state, context.LiveReport) is var memberDirectory
        && memberDirectory.DataNodes.FirstOrDefault(memberDirectory.IsUp) == context.Self
            ? memberDirectory.Shortage()
            : null;
}

/// <param name="Bytes">The size of their data.</param>
internal sealed record SnapshotGroup(PartitionId[] Partitions, long Bytes);
