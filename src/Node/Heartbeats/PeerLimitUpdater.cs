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

    public void Update(Dictionary<NodeId, PeerSight> sights, Instant now)
    {
        if (now - _updatedAt < UpdateEvery || sights[self].Report is not { } own || !HaveChanged(sights))
            return;
        _updatedAt = now;
        _used.Clear();
        _used.AddRange(sights.Values.Select(LiveReport).OfType<NodeReport>());
        memory.PeerLimits = PeerLimits.Of(own, _used);
    }

    private static NodeReport? LiveReport(PeerSight sight) => sight.Verdict == Verdict.Alive ? sight.Report : null;

    /// <summary>An unchanged list of replicas is the same object.</summary>
    private bool HaveChanged(Dictionary<NodeId, PeerSight> sights)
    {
        var count = 0;
        foreach (var sight in sights.Values)
        {
            if (LiveReport(sight) is not { } report)
                continue;
            if (count == _used.Count || !IsSame(report, _used[count++]))
                return true;
        }

        return count != _used.Count;
    }

    private static bool IsSame(NodeReport a, NodeReport b) =>
        a.Replicas == b.Replicas && a.DataLimit == b.DataLimit && a.Node == b.Node;
}
