using Akka.Cluster;
using Failover.Core.Detection;
using Failover.Node.Heartbeats;

namespace Failover.Node.Hosting;

/// <summary>Detects when Akka.NET's membership has converged and is idle. Not thread-safe.</summary>
internal sealed class SettledCluster(Func<ClusterEvent.CurrentClusterState> membership, PeerStatusTable peerStatuses)
{
    private ClusterEvent.CurrentClusterState? _checked;
    private bool _hasConverged;

    /// <summary>Our heartbeats detect a failure long before the cluster's do, so the cluster returns to its full rate in time.</summary>
    public bool IsSettled()
    {
        var (state, peers) = (membership(), peerStatuses.Peers);
        if (!ReferenceEquals(state, _checked))
            (_checked, _hasConverged) = (state, HasConverged(state));
        return _hasConverged
            && peers.Count == state.Members.Count
            && peers.Values.All(peer => peer.Verdict == Verdict.Alive);
    }

    private static bool HasConverged(ClusterEvent.CurrentClusterState state) =>
        state.Unreachable.IsEmpty
        && state.Members.All(member => member.Status == MemberStatus.Up && state.SeenBy.Contains(member.Address));
}
