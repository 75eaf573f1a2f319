using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Failover.Core.Consensus;
using Failover.Core.Detection;

namespace Failover.Node.Membership;

/// <summary>Feeds <see cref="ClusterSplit"/> with the membership and the heartbeats, and executes its decisions.</summary>
internal sealed class SplitWatch : ReceiveActor, IWithTimers
{
    private const int GossipIntervalsPerRound = 5;
    private const string Separated = "in a separate Akka.NET cluster, and restarts once it can be spared";

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly DirectorySetup _setup;
    private readonly ClusterSplit _split;
    private FormationState? _state;

    /// <summary>The membership and the directory of the last round, if the cluster had all nodes: no split begins until one changes.</summary>
    private (object? Members, object? Nodes) _whole;

    public SplitWatch(DirectorySetup setup)
    {
        (_setup, _split) = (setup, new ClusterSplit(setup.Self.Node));
        Receive<FormationState>(state => _state = state);
        Receive<Round>(_ => OnRound());
        var interval = GossipIntervalsPerRound * _cluster.Settings.GossipInterval;
        Timers.StartPeriodicTimer(nameof(Round), new Round(), interval);
    }

    /// <summary>Set by the base class.</summary>
    public ITimerScheduler Timers { get; set; } = null!;

    private void OnRound()
    {
        if (_state is null || _cluster.SelfMember.Status is not (MemberStatus.Up or MemberStatus.WeaklyUp))
            return;

        var (cluster, nodes) = (_cluster.State.Members, _setup.Directory.Nodes);
        if (_whole == (cluster, nodes))
            return;
        var uids = cluster.Select(member => member.UniqueAddress.Uid).ToHashSet();
        HashSet<NodeId> members = [.. nodes.Values.Where(node => uids.Contains(node.Uid)).Select(node => node.Node)];
        _whole = members.Count == nodes.Count ? (cluster, nodes) : default;

        var hadWithdrawn = _split.HasWithdrawn;
        _split.Step(_state, members, LivePeers());
        if (_split.HasWithdrawn != hadWithdrawn)
        {
            _setup.NodeStatus.HasCluster = !_split.HasWithdrawn;
            _setup.Directory.SplitAlarm = _split.HasWithdrawn ? $"it is {Separated}" : null;
            if (_split.HasWithdrawn)
                _log.Warning($"this node is {Separated}");
        }

        if (_split.MustRestart)
        {
            Context.Stop(Self);
            Rejoin.Begin(Context.System);
        }
    }

    private Dictionary<NodeId, bool> LivePeers()
    {
        var live = new Dictionary<NodeId, bool>();
        foreach (var node in _setup.Directory.Nodes.Keys)
        {
            if (node != _setup.Self.Node && _setup.StatusOf(node) is { Verdict: Verdict.Alive, Report: { } report })
                live[node] = report.HasCluster;
        }

        return live;
    }

    private sealed record Round;
}
