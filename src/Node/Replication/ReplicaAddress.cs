using Akka.Actor;
using Failover.Core.Replication;
using Failover.Messages;

namespace Failover.Node.Replication;

/// <summary>
/// The actor that other nodes address for one partition. It outlives the replicas that move to this node and away, because Akka.NET
/// caches what a path resolves to: a later actor of the same name would never receive anything.
/// </summary>
internal sealed class ReplicaAddress(Func<IActorRef?> replica) : UntypedActor
{
    protected override void OnReceive(object message)
    {
        if (replica() is { } current)
            current.Forward(message);
        else if (message is Request request)
            Sender.Tell(new Response(request.Id, RequestOutcome.NotPrimary.Instance));
    }
}
