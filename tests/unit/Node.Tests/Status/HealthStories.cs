using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Voting;

namespace Failover.Node.Tests.Status;

/// <summary>What the monitor m knows: a is primary and b is in sync, until a test changes that.</summary>
public abstract class HealthStories
{
    private readonly Dictionary<NodeId, PeerStatus> _peerStatuses = [];

    private protected HealthStories() => Begin(partitions: 1);

    private protected FormationState State { get; set; } = null!;

    internal PartitionDiagnostics Evidence =>
        new(new("m"), State, State.VoterConfiguration, _peerStatuses) { RecoveryTimeout = TimeSpan.FromSeconds(30) };

    private protected static ReplicaId Replica(string node) =>
        new(new(node), new(new Guid(node[0], 0, 0, new byte[8])));

    private protected void Begin(int partitions)
    {
        var view = new View(new(3), Replica("a"), [Replica("a"), Replica("b")]);
        var views = Enumerable.Range(0, partitions).ToImmutableSortedDictionary(i => new PartitionId(i), _ => view);
        State = new(Formations.Id, 7, [new("m"), new("a"), new("b")], views, false, [], []);
        foreach (var node in State.Voters)
        {
            var role = node == view.Primary.Node ? ReplicaRole.Primary : ReplicaRole.Standby;
            var replicas = views
                .Keys.Where(_ => view.On(node) is not null)
                .Select(p => new ReplicaReport(
                    p,
                    Replica(node.Value),
                    role,
                    view.Epoch,
                    Position.Zero,
                    0,
                    false,
                    default,
                    null
                ));
            var report = new NodeReport(node, new(1), State.Formation, 7, false, [.. replicas])
            {
                Timing = new(TimeSpan.FromMilliseconds(25), 3, TimeSpan.FromSeconds(3)),
            };
            _peerStatuses[node] = new(report, null, 0, HeartbeatLinkState.Connected, Verdict.Alive);
        }
    }

    private protected void Down(params string[] nodes)
    {
        foreach (var node in nodes)
            _peerStatuses[new(node)] = _peerStatuses[new(node)] with { Verdict = Verdict.Dead };
    }

    private protected void NodeReports(string node, Func<NodeReport, NodeReport> change) =>
        _peerStatuses[new(node)] = _peerStatuses[new(node)] with { Report = change(_peerStatuses[new(node)].Report!) };

    private protected void Reports(string node, Func<ReplicaReport, ReplicaReport> change) =>
        NodeReports(node, report => report with { Replicas = [.. report.Replicas.Select(change)] });

    private protected void ChangeViews(Func<View, View> change) =>
        State = State with { Views = State.Views.ToImmutableSortedDictionary(v => v.Key, v => change(v.Value)) };
}
