using Failover.Core.Consensus;
using Failover.Core.Replication;

namespace Failover.Node.Routing;

/// <summary>Detects when a local standby has every acknowledged write, so that a whole map need not be fetched from its primary.</summary>
/// <remarks>
/// A primary acknowledges only what all in-sync replicas have stored, and proceeds without one only after a majority has removed it. So a
/// standby that a majority lists as in sync has all earlier acknowledged writes in its log, and in its map once it has applied that log.
/// </remarks>
/// <param name="confirmed">A state that a majority has confirmed since the request arrived.</param>
internal sealed class LocalCopies(NodeContext context, FormationState confirmed)
{
    private static readonly TimeSpan AppliedWithin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(2);

    /// <returns>False if the primary must be asked.</returns>
    public async Task<bool> CatchUp(PartitionId partition, CancellationToken cancellation)
    {
        var (last, end) = (StandbyOf(partition)?.Last.Sequence, context.Clock.Now + AppliedWithin);
        while (StandbyOf(partition)?.Commit < last && context.Clock.Now < end)
            await Task.Delay(CheckEvery, cancellation).ConfigureAwait(false);
        return StandbyOf(partition)?.Commit >= last;
    }

    /// <summary>Null with two sites, because only the primaries know whether this site may serve.</summary>
    private Core.Voting.ReplicaStatus? StandbyOf(PartitionId partition) =>
        confirmed.Site is null
        && confirmed.ViewOf(partition) is { } view
        && context.NodeStatus.Of(partition) is { Role: ReplicaRole.Standby, IsUnconfirmed: false } status
        && status.Epoch == view.Epoch
        && view.Contains(status.Replica)
            ? status
            : null;
}
