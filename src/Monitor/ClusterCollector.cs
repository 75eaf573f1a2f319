using Akka.Actor;
using Akka.Cluster;
using Failover.Core.Voting;
using Failover.Messages;

namespace Failover.Monitor;

/// <summary>Forwards Akka.Cluster's reachability events to the voter as failure evidence.</summary>
internal sealed class ClusterCollector : ReceiveActor
{
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<Address, NodeId> _nodes = [];
    private readonly HashSet<Address> _unreachable = [];
    private readonly IActorRef _voter;

    public ClusterCollector(IActorRef voter)
    {
        _voter = voter;
        Receive<PeerAdmitted>(m => OnPeerAdmitted(m.Node));
        Receive<ClusterEvent.UnreachableMember>(m => OnReachability(m.Member.Address, reachable: false));
        Receive<ClusterEvent.ReachableMember>(m => OnReachability(m.Member.Address, reachable: true));
        Receive<ClusterEvent.MemberUp>(m => OnReachability(m.Member.Address, reachable: true));
    }

    public static Props Props(IActorRef voter) => Akka.Actor.Props.Create(() => new ClusterCollector(voter));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(PeerAdmitted));
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IReachabilityEvent),
            typeof(ClusterEvent.MemberUp)
        );
    }

    protected override void PostStop()
    {
        _cluster.Unsubscribe(Self);
        Context.System.EventStream.Unsubscribe(Self);
    }

    private void OnPeerAdmitted(NodeInfo node)
    {
        var address = Address.Parse(node.Address);
        _nodes[address] = node.Node;
        if (_unreachable.Contains(address))
            _voter.Tell(new VoterInput.ClusterReachability(node.Node, false));
    }

    private void OnReachability(Address address, bool reachable)
    {
        if (reachable ? !_unreachable.Remove(address) : !_unreachable.Add(address))
            return;
        if (_nodes.TryGetValue(address, out var node))
            _voter.Tell(new VoterInput.ClusterReachability(node, reachable));
    }
}
