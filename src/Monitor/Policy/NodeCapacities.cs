using Failover.Core.Consensus;

namespace Failover.Monitor.Policy;

/// <summary>How much data a placement puts on each node, against the memory that the node reports.</summary>
internal sealed class NodeCapacities(MemberDirectory memberDirectory)
{
    /// <summary>A move must leave room for writes.</summary>
    private const double MaxFill = 0.9;

    /// <summary>A new node may replace a full one, whose data includes the reserve and differs a little between replicas.</summary>
    private const double MaxFillOfNewNode = 1.1;

    private readonly Dictionary<NodeId, long> _bytes = [];
    private readonly Dictionary<PartitionId, long> _sizes = [];

    public long SizeOf(PartitionId partition)
    {
        if (!_sizes.TryGetValue(partition, out var size))
            _sizes[partition] = size = memberDirectory.SizeOf(partition);
        return size;
    }

    /// <summary>A replica counts from its placement until it is dropped.</summary>
    public void Place(PartitionId partition, NodeId node) =>
        _bytes[node] = _bytes.GetValueOrDefault(node) + SizeOf(partition);

    public bool Fits(PartitionId partition, NodeId node) =>
        SizeOf(partition) == 0 || SizeOf(partition) <= CapacityOn(node);

    /// <returns>Negative if the node is overcommitted. A node that reports no limit has unlimited capacity.</returns>
    public long CapacityOn(NodeId node)
    {
        var fill = memberDirectory.State.StageOf(node) == MemberStage.Joining ? MaxFillOfNewNode : MaxFill;
        return memberDirectory.DataLimitOf(node) is > 0 and var limit
            ? (long)(limit * fill) - _bytes.GetValueOrDefault(node)
            : long.MaxValue;
    }
}
