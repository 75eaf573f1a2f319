using Akka.Actor;
using Akka.Cluster;
using Akka.TestKit;
using Failover.Core.Detection;
using Failover.Messages;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Monitor.Tests;

/// <summary>The cluster's knowledge of other nodes becomes evidence.</summary>
public sealed class CollectorTests : Akka.TestKit.Xunit.TestKit
{
    private static readonly NodeId App1 = new("app1");
    private static readonly NodeId App2 = new("app2");

    /// <summary>The first of the nodes by name that live.</summary>
    private static readonly NodeId Self = new("a-monitor");

    private readonly TestProbe _voter;

    public CollectorTests()
        : base(
            """
            akka.loglevel = WARNING
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            akka.cluster.downing-provider-class = ""
            akka.cluster { gossip-interval = 200 ms, leader-actions-interval = 200 ms }
            """
        ) => _voter = CreateTestProbe();

    [Fact]
    public async Task A_member_that_the_cluster_cannot_reach_is_told_by_its_nodes_name()
    {
        var collector = Sys.ActorOf(ClusterCollector.Props(_voter));
        var member = await Joined();
        Meets(collector, member.Address, App1);

        collector.Tell(new ClusterEvent.UnreachableMember(member));
        collector.Tell(new ClusterEvent.UnreachableMember(member));
        collector.Tell(new ClusterEvent.ReachableMember(member));

        _voter.ExpectMsg(new VoterInput.ClusterReachability(App1, false));
        _voter.ExpectMsg(new VoterInput.ClusterReachability(App1, true));
        _voter.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public async Task A_member_whose_name_comes_later_is_told_then()
    {
        var collector = Sys.ActorOf(ClusterCollector.Props(_voter));
        var member = await Joined();
        collector.Tell(new ClusterEvent.UnreachableMember(member));

        Meets(collector, member.Address, App1);

        _voter.ExpectMsg(new VoterInput.ClusterReachability(App1, false));
    }

    [Fact]
    public async Task A_replica_that_ends_is_told_by_its_nodes_name()
    {
        var collector = Sys.ActorOf(TerminationCollector.Props(Self, _voter));
        var replica = Sys.ActorOf(Props.Create(() => new Silent()), ActorNames.Router);
        Meets(collector, Cluster.Get(Sys).SelfAddress, App1);

        // The collector has asked, the replica has answered, the collector has heard it.
        foreach (var actor in new[] { collector, replica, collector })
            await actor.Ask<ActorIdentity>(new Identify(0));

        Sys.Stop(replica);

        _voter.ExpectMsg(new VoterInput.ActorEnded(App1));
    }

    [Fact]
    public async Task A_member_leaves_when_its_process_is_gone_for_good_and_nobody_needs_what_it_holds()
    {
        var self = (await Joined()).Address;
        var time = new FakeTimeProvider();
        var clock = new MonotonicClock(time);
        var remover = Sys.ActorOf(DeadMemberRemover.Props(Self, _voter, clock));
        _voter.ExpectMsg<ObserveNodes>();
        var other = ActorSystem.Create(Sys.Name, Sys.Settings.Config);
        await Cluster.Get(other).JoinAsync(self);
        var member = Cluster.Get(other).SelfAddress;
        Cluster.Get(Sys).Subscribe(TestActor, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
        FishForMessage(m => m is ClusterEvent.MemberUp up && up.Member.Address == member);
        Meets(remover, member, App1, uid: Cluster.Get(other).SelfUniqueAddress.Uid);
        remover.Tell(Observed(Self, Verdict.Alive));
        remover.Tell(Observed(App2, Verdict.Alive));
        remover.Tell(new StateLearned(State(inSync: App1)));
        var gone = Observed(App1, Verdict.Dead);

        // It may be a firewall that rejects for a moment. Then it may hold what others lack. Then this node may be cut off.
        remover.Tell(gone);
        time.Advance(TimeSpan.FromSeconds(6));
        remover.Tell(gone);
        remover.Tell(new StateLearned(State(inSync: App2)));
        remover.Tell(Observed(App2, Verdict.Dead));
        remover.Tell(gone);
        await remover.Ask<ActorIdentity>(new Identify(0));
        Assert.Equal(MemberStatus.Up, Cluster.Get(Sys).State.Members.Single(m => m.Address == member).Status);

        remover.Tell(Observed(App2, Verdict.Alive));
        remover.Tell(gone);

        FishForMessage(
            m => m is ClusterEvent.MemberRemoved removed && removed.Member.Address == member,
            TimeSpan.FromSeconds(20)
        );
        await other.Terminate();
    }

    private async Task<Member> Joined()
    {
        var cluster = Cluster.Get(Sys);
        await cluster.JoinAsync(cluster.SelfAddress);
        return cluster.SelfMember;
    }

    private static VoterEffect.Observed Observed(NodeId node, Verdict verdict) =>
        new(node, null, new Assessment(verdict, [], Instant.Zero));

    private static FormationState State(NodeId inSync)
    {
        var replica = new ReplicaId(inSync, new DataId(Guid.Empty));
        return new(
            new FormationId(Guid.Empty),
            1,
            [App1, App2, Self],
            ImmutableSortedDictionary<PartitionId, View>.Empty.Add(
                new PartitionId(0),
                new View(new Epoch(1), replica, [replica])
            ),
            Paused: false,
            [],
            []
        );
    }

    private static void Meets(IActorRef collector, Address address, NodeId node, int uid = 0) =>
        collector.Tell(
            new PeerAdmitted(
                new NodeInfo(node, new Incarnation(1), [NodeInfo.DataRole], address.ToString(), "", "127.0.0.1", 1, "1")
                {
                    Uid = uid,
                }
            )
        );

    private sealed class Silent : ReceiveActor;
}
