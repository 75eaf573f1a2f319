using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Node.Heartbeats;

namespace Failover.Node.Tests.Routing;

public sealed class LogPositionsTests
{
    private readonly SharedNodeStatus _nodeStatus = new(partitions: 2);
    private readonly PeerStatusTable _peerStatuses = new();

    [Fact]
    public void Of_what_was_heard_the_furthest_position_counts()
    {
        _nodeStatus.Post(Line(0, Pos(3, 41)));
        Heard(Report(0, Pos(2, 99)), Report(0, Pos(3, 47)), null);

        Assert.Equal(Pos(3, 47), new LogPositions(_nodeStatus, _peerStatuses).Of(new(0)));
    }

    [Fact]
    public void A_node_without_data_knows_what_the_others_say()
    {
        Heard(Report(1, Pos(2, 17)));
        var positions = new LogPositions(_nodeStatus, _peerStatuses);

        Assert.Null(positions.Of(new(0)));
        Assert.Equal("0:0,2:17", positions.Mark(2));
        Assert.Equal("0:0", positions.Mark(1));
    }

    [Fact]
    public void A_mark_is_read_as_it_was_written()
    {
        _nodeStatus.Post(Line(0, Pos(3, 41)));
        _nodeStatus.Post(Line(1, Pos(2, 17)));

        Assert.True(LogPositions.TryParse(new LogPositions(_nodeStatus, _peerStatuses).Mark(2), out var read));
        Assert.Equal([Pos(3, 41), Pos(2, 17)], read);
    }

    private static Position Pos(long epoch, long sequence) => new(new Epoch(epoch), sequence);

    private static ReplicaId Replica(string node) => new(new NodeId(node), new DataId(Guid.Empty));

    private static ReplicaStatus Line(int partition, Position last) =>
        new(
            new PartitionId(partition),
            Replica("app1"),
            ReplicaRole.Standby,
            last.Epoch,
            last,
            Commit: 0,
            Released: false,
            Fault: null,
            default
        );

    private static ReplicaReport Report(int partition, Position last) =>
        new(
            new PartitionId(partition),
            Replica("app2"),
            ReplicaRole.Standby,
            last.Epoch,
            last,
            Commit: 0,
            Released: false,
            TimeSpan.Zero,
            Fault: null
        );

    private void Heard(params ReplicaReport?[] reports)
    {
        var peers = reports.Select(
            (report, i) =>
            {
                var node = new NodeId($"peer{i}");
                var said = report is null
                    ? null
                    : new NodeReport(node, new Incarnation(1), null, 0, Monitoring: false, [report]);
                return KeyValuePair.Create(
                    node,
                    new PeerStatus(said, null, 0, HeartbeatLinkState.Connected, Verdict.Alive)
                );
            }
        );
        _peerStatuses.Publish(new Dictionary<NodeId, PeerStatus>(peers));
    }
}
