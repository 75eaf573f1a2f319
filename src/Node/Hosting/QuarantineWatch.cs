using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Failover.Node.Membership;

namespace Failover.Node.Hosting;

/// <summary>
/// Ends a node that another one has quarantined: this run of it is not talked to any more, and would never notice by itself.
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
