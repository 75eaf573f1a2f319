using System.Globalization;
using Failover.Core.Consensus;

namespace Failover.Node.Status;

/// <summary>Live nodes that have long been out of an in-sync set. Writes continue, but one more failure may stop them.</summary>
internal static class OutOfSync
{
    /// <summary>A node that catches up within this time raises no alarm.</summary>
    private static readonly TimeSpan Tolerated = TimeSpan.FromSeconds(10);

    /// <param name="lives">Whether a node is alive.</param>
    public static IEnumerable<string> Of(FormationState state, Func<NodeId, bool> lives, WallTime now) =>
        from left in state.History
        where left is { Kind: DecisionKind.InSyncRemoved, Partition: not null, From: not null }
        where now.UnixMilliseconds - left.At.UnixMilliseconds >= Tolerated.TotalMilliseconds
        group left by (Partition: left.Partition!.Value, Node: left.From!.Value) into removals
        where Lacks(state, state.Views[removals.Key.Partition], removals.Key.Node) && lives(removals.Key.Node)
        group removals.Last() by removals.Key.Node into ofNode
        // The history may be too short to name every partition.
        select Sentence(ofNode.Last(), state.Views.Where(v => Lacks(state, v.Value, ofNode.Key)).Select(v => v.Key));

    private static bool Lacks(FormationState state, View view, NodeId node) =>
        view.On(node) is null && state.Places(node, view);

    private static string Sentence(HistoryEvent left, IEnumerable<PartitionId> partitions)
    {
        var since = DateTimeOffset.FromUnixTimeMilliseconds(left.At.UnixMilliseconds);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{left.From} has been out of sync in {HealthMessages.Partitions(partitions)} since {since:HH:mm:ss} UTC: {left.Reason}"
        );
    }
}
