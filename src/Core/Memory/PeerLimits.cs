using Failover.Core.Voting;

namespace Failover.Core.Memory;

/// <summary>Computes <see cref="NodeMemory.PeerLimits"/> from heartbeats.</summary>
/// <remarks>
/// Partitions on both nodes use the local size, which is always current. Reported sizes matter only for partitions that one of the two
/// lacks. So when every node has a copy, deleting data frees capacity immediately.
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
