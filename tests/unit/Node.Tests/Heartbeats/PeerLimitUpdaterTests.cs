using Failover.Core.Detection;
using Failover.Core.Memory;
using Failover.Core.Voting;
using Failover.Node.Heartbeats;

namespace Failover.Node.Tests.Heartbeats;

public sealed class PeerLimitUpdaterTests
{
    private static readonly NodeId Self = new("a");
    private static readonly NodeId Peer = new("b");

    private readonly NodeMemory _memory = new(new MemoryBudget(384 << 20));
    private readonly PeerLimitUpdater _updater;
    private readonly Dictionary<NodeId, PeerStatus> _peerStatuses = new()
    {
        [Self] = PeerStatus(Self, limit: 1000),
        [Peer] = PeerStatus(Peer, limit: 600),
    };

    public PeerLimitUpdaterTests()
    {
        _updater = new(Self, _memory);
        UpdateAt(0);
    }

    [Fact]
    public void A_change_within_the_update_interval_is_applied_after_it()
    {
        _peerStatuses[Peer] = PeerStatus(Peer, limit: 500);

        UpdateAt(50);
        Assert.Equal(600, _memory.PeerLimits[Peer]);
        UpdateAt(100);
        Assert.Equal(500, _memory.PeerLimits[Peer]);
    }

    [Fact]
    public void A_dead_peer_limits_nothing()
    {
        _peerStatuses[Peer] = _peerStatuses[Peer] with { Verdict = Verdict.Dead };

        UpdateAt(100);

        Assert.Empty(_memory.PeerLimits);
    }

    [Fact]
    public void Unchanged_reports_are_not_compared_again()
    {
        var before = _memory.PeerLimits;
        _peerStatuses[Peer] = PeerStatus(Peer, limit: 600);

        UpdateAt(100);

        Assert.Same(before, _memory.PeerLimits);
    }

    private static PeerStatus PeerStatus(NodeId node, long limit) =>
        new(
            new(node, new(1), null, 1, false, []) { DataLimit = limit },
            null,
            0,
            HeartbeatLinkState.Connected,
            Verdict.Alive
        );

    private void UpdateAt(int milliseconds) =>
        _updater.Update(_peerStatuses, new Instant(TimeSpan.FromMilliseconds(milliseconds)));
}
