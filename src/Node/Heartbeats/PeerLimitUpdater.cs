using Failover.Core.Detection;
using Failover.Core.Memory;
using Failover.Core.Voting;

namespace Failover.Node.Heartbeats;

/// <summary>Lets primaries on this node refuse a write that one of their standbys could not hold.</summary>
/// <remarks>The voter's thread drives it, so it needs no timer.</remarks>
internal sealed class PeerLimitUpdater(NodeId self, NodeMemory memory)
{
    /// <summary>The writes of one interval must fit into a node's reserve.</summary>
    private static readonly TimeSpan UpdateEvery = TimeSpan.FromMilliseconds(100);

    private readonly List<NodeReport> _used = [];
    private Instant? _updatedAt;

    public void Update(Dictionary<NodeId, PeerStatus> peerStatuses, Instant now)
    {
        if (now - _updatedAt < UpdateEvery || peerStatuses[self].Report is not { } own || !HaveChanged(peerStatuses))
            return;
        _updatedAt = now;
        _used.Clear();
        _used.AddRange(peerStatuses.Values.Select(LiveReport).OfType<NodeReport>());
        memory.PeerLimits = PeerLimits.Of(own, _used);
    }

    private static NodeReport? LiveReport(PeerStatus status) => status.Verdict == Verdict.Alive ? status.Report : null;

    /// <summary>An unchanged list of replicas is the same object.</summary>
    private bool HaveChanged(Dictionary<NodeId, PeerStatus> peerStatuses)
    {
        var count = 0;
        foreach (var status in peerStatuses.Values)
        {
            if (LiveReport(status) is not { } report)
                continue;
            if (count == _used.Count || !IsSame(report, _used[count++]))
                return true;
        }

        return count != _used.Count;
    }

    private static bool IsSame(NodeReport a, NodeReport b) =>
        a.Replicas == b.Replicas && a.DataLimit == b.DataLimit && a.Node == b.Node;
}
