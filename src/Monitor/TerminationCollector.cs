using Akka.Actor;
using Failover.Core.Voting;
using Failover.Messages;

namespace Failover.Monitor;

/// <summary>Watches each data node's router actor, and reports its termination to the voter as failure evidence.</summary>
internal sealed class TerminationCollector : ReceiveActor
{
    private readonly Dictionary<ActorPath, NodeId> _watched = [];
    private readonly IActorRef _voter;

    public TerminationCollector(NodeId self, IActorRef voter)
    {
        _voter = voter;
        Receive<PeerAdmitted>(m => m.Node.HasData && m.Node.Node != self, m => OnPeerAdmitted(m.Node));
        Receive<ActorIdentity>(m => m.Subject is not null, m => Watch(new NodeId((string)m.MessageId), m.Subject));
        Receive<Terminated>(OnTerminated);
    }

    public static Props Props(NodeId self, IActorRef voter) =>
        Akka.Actor.Props.Create(() => new TerminationCollector(self, voter));

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(PeerAdmitted));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private static void OnPeerAdmitted(NodeInfo node) =>
        // A path does not identify an incarnation, so it is resolved to a reference before it is watched.
        Context.ActorSelection($"{node.Address}/user/{ActorNames.Router}").Tell(new Identify(node.Node.Value));

    private void Watch(NodeId node, IActorRef replica)
    {
        _watched[replica.Path] = node;
        Context.Watch(replica);
    }

    private void OnTerminated(Terminated terminated)
    {
        if (_watched.Remove(terminated.ActorRef.Path, out var node))
            _voter.Tell(new VoterInput.ActorEnded(node));
    }
}
