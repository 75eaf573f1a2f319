using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Failover.Node.Membership;

namespace Failover.Node.Hosting;

/// <summary>
/// Restarts a node that a peer has quarantined. The peer ignores this run from then on, and the node would not otherwise notice.
/// </summary>
internal sealed class QuarantineWatch : ReceiveActor
{
    public QuarantineWatch()
    {
        Receive<ThisActorSystemQuarantinedEvent>(quarantined =>
        {
            Context.GetLogger().Warning("{0} has quarantined this node", quarantined.RemoteAddress);
            Rejoin.Begin(Context.System);
        });
    }

    protected override void PreStart() =>
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
}
