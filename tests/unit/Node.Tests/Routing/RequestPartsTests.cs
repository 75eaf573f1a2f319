using Akka.Actor;
using Akka.TestKit.Xunit;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Messages;
using Failover.Node.Replication;

namespace Failover.Node.Tests.Routing;

public sealed class RequestPartsTests : TestKit
{
    private static readonly Request Large = new Request.Write(
        7,
        new PartitionId(0),
        new Command.Put("large", $"\"{new string('x', 700_000)}\""),
        new SessionStamp("client", 3, 1)
    );

    [Fact]
    public void A_large_request_arrives_in_parts_as_if_it_had_come_in_one_piece()
    {
        var replica = Sys.ActorOf(Props.Create(() => new Takes(TestActor)));
        Sys.ActorOf(Props.Create(() => new Sends(replica, Large, TestActor)));

        Assert.Equal(Large, ExpectMsg<Request.Write>());
        var answer = new Response(7, RequestOutcome.NotPrimary.Instance);
        LastSender.Tell(answer);
        Assert.Equal(answer, ExpectMsg<Response>());
    }

    [Fact]
    public void The_next_part_waits_until_it_is_asked_for()
    {
        Sys.ActorOf(Props.Create(() => new Sends(TestActor, Large, TestActor)));

        var first = ExpectMsg<RequestPart>();
        var sender = LastSender;
        Assert.True(first.Content.Length < first.Length / 4);
        ExpectNoMsg(TimeSpan.Zero);

        sender.Tell(new NextPart(7), TestActor);
        ExpectMsg<RequestPart>();
    }

    [Fact]
    public void The_sender_of_a_map_stops_after_the_final_part()
    {
        var sender = Watch(Sys.ActorOf(PartSender.ForMap(TestActor, 7, StoredMap.Empty)));

        while (!ExpectMsg<MapPart>().Final)
            sender.Tell(new NextPart(7), TestActor);

        ExpectTerminated(sender);
    }

    /// <summary>As the replica's host: the first part goes to a collector, which asks for the others itself.</summary>
    private sealed class Takes : ReceiveActor
    {
        public Takes(IActorRef listener)
        {
            Receive<RequestPart>(part =>
            {
                Context.ActorOf(Props.Create(() => new PartCollector(false))).Forward(part);
                Become(() => ReceiveAny(listener.Forward));
            });
        }
    }

    /// <summary>As the router's host.</summary>
    private sealed class Sends : ReceiveActor
    {
        public Sends(IActorRef to, Request request, IActorRef listener)
        {
            Context.ActorOf(PartSender.ForRequest(to, request));
            ReceiveAny(listener.Forward);
        }
    }
}
