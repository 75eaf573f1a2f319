using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Messages;

namespace Failover.Monitor;

/// <summary>Downs a cluster member whose process has exited, so that the Monitor can move to another node and new members can join.</summary>
/// <remarks>
/// A firewall that rejects connections looks like an exited process, and a downed member can only rejoin as a new one. So a node is never
/// downed while it is in sync for any partition, nor by a node that cannot reach a majority. Only the live node with the lowest name
/// acts.
/// </remarks>
internal sealed class DeadMemberRemover : ReceiveActor
{
    /// <summary>How long after its last heartbeat a dead member is downed.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<NodeId, NodeInfo> _nodes = [];
    private readonly Dictionary<NodeId, Verdict> _verdicts = [];
    private readonly NodeId _self;
    private readonly IActorRef _voter;
    private readonly MonotonicClock _clock;
    private FormationState? _state;

    public DeadMemberRemover(NodeId self, IActorRef voter, MonotonicClock clock)
    {
        (_self, _voter, _clock) = (self, voter, clock);
        Receive<PeerAdmitted>(m => _nodes[m.Node.Node] = m.Node);
        Receive<PeerRemoved>(m => IsMember(m.Node), m => _cluster.Down(Address.Parse(m.Node.Address)));
        Receive<StateLearned>(m => _state = m.State);
        Receive<VoterEffect.Observed>(OnObserved);
    }

    public static Props Props(NodeId self, IActorRef voter, MonotonicClock clock) =>
        Akka.Actor.Props.Create(() => new DeadMemberRemover(self, voter, clock));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(PeerAdmitted));
        Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
        Context.System.EventStream.Subscribe(Self, typeof(PeerRemoved));
        _voter.Tell(ObserveNodes.Instance);
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void OnObserved(VoterEffect.Observed observed)
    {
        _verdicts[observed.Node] = observed.Assessment.Verdict;
        if (observed.Assessment is not { Verdict: Verdict.Dead, Since: { } since } || _clock.Now - since < Timeout)
            return;
        if (_nodes.TryGetValue(observed.Node, out var info) && IsMember(info) && MayRemove(observed.Node))
        {
            _log.Info("the process of {0} is gone: removing {1} from the cluster", observed.Node, info.Address);
            _cluster.Down(Address.Parse(info.Address));
        }
    }

    private bool MayRemove(NodeId node) =>
        _state is { } state
        && state.Views.Values.All(v => v.On(node) is null)
        && state.VoterConfiguration.IsMajority(Lives)
        && _verdicts.Keys.Where(Lives).Min() == _self;

    private bool Lives(NodeId node) => _verdicts.GetValueOrDefault(node) == Verdict.Alive;

    /// <summary>Members are downed by address, which a newer incarnation may be using by now, so the UID must match too.</summary>
    private bool IsMember(NodeInfo info)
    {
        var member = new UniqueAddress(Address.Parse(info.Address), info.Uid);
        return _cluster.State.Members.Any(m => m.UniqueAddress == member && m.Status != MemberStatus.Down);
    }
}
