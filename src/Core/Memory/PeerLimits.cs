using Failover.Core.Voting;

namespace Failover.Core.Memory;

/// <summary>Computes <see cref="NodeMemory.PeerLimits"/> from heartbeats.</summary>
/// <remarks>
/// For a partition that both nodes have, the local size counts, because it is always current. A report matters only for the
/// partitions that one of the two lacks. So with a copy on every node, deleting data makes room at once.
/// </remarks>
internal static class PeerLimits
{
    public static ImmutableDictionary<NodeId, long> Of(NodeReport own, IEnumerable<NodeReport> peers) =>
        peers
            .Where(peer => peer.DataLimit > 0)
            .Select(peer => KeyValuePair.Create(peer.Node, peer.DataLimit - OnlyOn(peer, own) + OnlyOn(own, peer)))
            .Where(peer => peer.Value < own.DataLimit)
            .ToImmutableDictionary();

    private static long OnlyOn(NodeReport node, NodeReport other) =>
        node.Replicas.Where(replica => other.Of(replica.Partition) is null).Sum(replica => replica.Size);
}
