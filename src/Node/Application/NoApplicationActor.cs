using Akka.Actor;
using Failover.Node.Membership;

namespace Failover.Node.Application;

/// <summary>Answers in the place of <see cref="ApplicationActor"/> where nothing follows the partition's primary: it is in nobody's way.</summary>
internal sealed class NoApplicationActor : ReceiveActor
{
    public NoApplicationActor(NodeId self, PartitionId partition, PeerDirectory directory)
    {
        var name = ActorNames.Following(partition);
        Receive<Demote>(m => directory.Actor(m.From, name)?.Tell(new Demoted(self, m.Epoch)));
        Receive<ApplicationActor.TakeDown>(_ => Sender.Tell(ApplicationActor.IsDown.Instance));
    }
}
