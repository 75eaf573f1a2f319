using Akka.Actor;
using Failover.Node.Membership;

namespace Failover.Node.Application;

/// <summary>Replaces <see cref="ApplicationActor"/> for a partition without an application. Confirms every demotion at once.</summary>
internal sealed class NoApplicationActor : ReceiveActor
{
    public NoApplicationActor(NodeId self, PartitionId partition, PeerDirectory directory)
    {
        var name = ActorNames.Following(partition);
        Receive<Demote>(m => directory.Actor(m.From, name)?.Tell(new Demoted(self, m.Epoch)));
        Receive<ApplicationActor.TakeDown>(_ => Sender.Tell(ApplicationActor.IsDown.Instance));
    }
}
