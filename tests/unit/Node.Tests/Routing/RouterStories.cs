using Akka.Actor;
using Akka.TestKit;
using Failover.Core.Consensus;
using Failover.Core.Routing;
using Failover.Core.Store;
using Failover.Messages;
using Failover.Node.Membership;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Routing;

/// <summary>A router in a system of its own, whose node is both "app1" and, by another name, "app2": a probe stands for both replicas.</summary>
public abstract class RouterStories : Akka.TestKit.Xunit.TestKit
{
    private protected static readonly PartitionId P0 = new(0);
    private protected static readonly NodeId App1 = new("app1");
    private protected static readonly NodeId App2 = new("app2");
    private protected static readonly TimeSpan Patient = TimeSpan.FromMinutes(10);

    private protected RouterStories()
        : base("akka.loglevel = WARNING")
    {
        Replica = CreateTestProbe();
        Directory = new PeerDirectory(Sys);
        var (replica, clock) = (Replica.Ref, new MonotonicClock(Time));
        Sys.ActorOf(Props.Create(() => new Forwarder(replica)), ActorNames.Data(P0));
        Router = Sys.ActorOf(
            Props.Create(() => new RouterActor(App1, new Incarnation(7), Directory, clock, Reached, _ => null, new()))
        );
    }

    private protected FakeTimeProvider Time { get; } = new(DateTimeOffset.UnixEpoch);

    /// <summary>Gets what is sent to the replica of either node.</summary>
    private protected TestProbe Replica { get; }

    private protected IActorRef Router { get; }

    /// <summary>How far the log is known to have come.</summary>
    private protected Position? Furthest { get; set; } = new(new Epoch(1), 41);

    private protected PeerDirectory Directory { get; }

    private Position? Reached(PartitionId partition) => partition == P0 ? Furthest : null;

    // ---- given

    private protected void Met(NodeId node) =>
        Directory.Add(
            new NodeInfo(node, new Incarnation(1), [NodeInfo.DataRole], "akka://test", "", "127.0.0.1", 1, "1")
        );

    private protected void Led(NodeId primary, long epoch)
    {
        Met(primary);
        Learned(primary, epoch);
    }

    private protected void Learned(NodeId primary, long epoch)
    {
        var replica = new ReplicaId(primary, new DataId(Guid.Empty));
        Router.Tell(
            new RouterInput.Learned(
                new FormationState(
                    new FormationId(Guid.Empty),
                    epoch,
                    [App1, App2],
                    ImmutableSortedDictionary<PartitionId, View>.Empty.Add(
                        P0,
                        new View(new Epoch(epoch), replica, [replica])
                    ),
                    Paused: false,
                    Maintenance: [],
                    History: []
                )
            )
        );
    }

    // ---- happens

    private protected Task<RoutingResult> Writes(TimeSpan? timeout = null, SessionStamp? stamp = null) =>
        Submits(
            new Submission(RequestKind.Write, P0, timeout ?? Patient, e => new Request.Write(
                e.Id,
                P0,
                new Command.Delete("k"),
                e.Stamp
            ))
            {
                Stamp = stamp,
            }
        );

    private protected Task<RoutingResult> Reads(TimeSpan? timeout = null, NodeId? node = null) =>
        Submits(
            new Submission(RequestKind.Read, P0, timeout ?? Patient, e => new Request.Read(e.Id, P0, "k"))
            {
                Node = node,
            }
        );

    private protected Task<RoutingResult> SwitchesOver(NodeId? to = null) =>
        Submits(
            new Submission(RequestKind.Switchover, P0, Patient, e => new Request.Switchover(
                e.Id,
                P0,
                e.Node,
                "an operator asked for it"
            ))
            {
                Node = to,
            }
        );

    private protected Task<RoutingResult> ReadsMap() =>
        Submits(new Submission(RequestKind.Map, P0, Patient, e => new Request.ReadMap(e.Id, P0)));

    private protected void Answers(long id, RequestOutcome outcome) => Replica.Send(Router, new Response(id, outcome));

    private Task<RoutingResult> Submits(Submission submission)
    {
        Router.Tell(submission);
        // Far longer than anything takes: a request that is never answered fails its test instead of holding it up.
        return submission.Answer.WaitAsync(TimeSpan.FromSeconds(20));
    }

    private sealed class Forwarder : ReceiveActor
    {
        public Forwarder(IActorRef target) => ReceiveAny(target.Forward);
    }
}
