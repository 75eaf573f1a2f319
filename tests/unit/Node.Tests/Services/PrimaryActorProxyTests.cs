using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Node.Membership;
using Failover.Node.Services;

namespace Failover.Node.Tests.Services;

/// <summary>The proxy of app1. A probe stands for the one of app2.</summary>
public sealed class PrimaryActorProxyTests : Akka.TestKit.Xunit.TestKit
{
    private static readonly NodeId App1 = new("app1");
    private static readonly NodeId App2 = new("app2");
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly IActorRef _proxy;
    private readonly TestProbe _there;
    private readonly TestProbe _actor;

    public PrimaryActorProxyTests()
        : base("akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"")
    {
        (_there, _actor) = (CreateTestProbe(), CreateTestProbe());
        var directory = new PeerDirectory(Sys);
        foreach (var node in new[] { App1, App2 })
            directory.Add(
                new NodeInfo(node, new Incarnation(1), [NodeInfo.DataRole], "akka://test", "", "127.0.0.1", 1, "1")
            );
        var (there, setup) = (
            _there.Ref,
            new PrimaryActorSetup("billing", App1, directory, CreateTestProbe(), Timeout)
        );
        // Both nodes are this system, where the name below /user is the other one's.
        Sys.ActorOf(Props.Create(() => new Forwarder(there)), ActorNames.Proxy("billing"));
        _proxy = ChildActorOf(Props.Create(() => new PrimaryActorProxy(setup)), ActorNames.Proxy("billing"));
    }

    private sealed record Bill(int Number);

    private sealed class Unwritable(string? text)
    {
        public int Length => text!.Length;
    }

    [Fact]
    public void Messages_wait_for_the_actor_and_come_in_order_with_their_senders()
    {
        Bills(1, 2);
        Learned(App1, 1);
        Bills(3);

        Runs();

        ExpectBills(1, 2, 3);
        _actor.Reply("paid");
        ExpectMsg("paid");
    }

    [Fact]
    public void Messages_go_to_the_primarys_node_and_follow_the_primary()
    {
        Learned(App2, 1);
        Bills(1);
        Assert.Equal(new Epoch(1), _there.ExpectMsg<ActorMessage>().Epoch);
        Assert.Equal(TestActor, _there.Sender);

        Observed(App2, Verdict.Dead);
        Bills(2, 3);
        Learned(App1, 2);
        Runs();
        ExpectBills(2, 3);

        _proxy.Tell(PrimaryActorLost.Instance);
        Bills(4);
        Observed(App2, Verdict.Alive);
        Learned(App2, 3);
        Assert.Equal(new Epoch(3), _there.ExpectMsg<ActorMessage>().Epoch);
    }

    [Fact]
    public void What_another_node_sends_arrives_as_it_was_told_there()
    {
        Learned(App2, 1);
        Bills(1);
        var sent = _there.ExpectMsg<ActorMessage>();
        Learned(App1, 2);
        Runs();

        _proxy.Tell(new UnauthenticatedMessage(sent));
        _proxy.Tell(sent with { Manifest = "no type" });
        _proxy.Tell(sent);

        ExpectBills(1);
        Assert.Equal(TestActor, _actor.Sender);
        _actor.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_message_from_a_node_that_knows_a_newer_primary_is_not_sent_back_to_the_former_one()
    {
        Learned(App2, 1);
        Bills(1);
        var sent = _there.ExpectMsg<ActorMessage>();

        _proxy.Tell(sent with { Epoch = new Epoch(2) });
        Settled();
        _there.ExpectNoMsg(TimeSpan.Zero);
        Learned(App1, 2);
        Runs();

        ExpectBills(1);
    }

    [Fact]
    public void Of_too_many_messages_the_oldest_are_dropped_and_the_log_says_so_once()
    {
        EventFilter
            .Warning(contains: "dropping the oldest")
            .ExpectOne(() =>
            {
                Bills([.. Enumerable.Range(1, PrimaryActorProxy.Capacity + 2)]);
                Settled();
            });

        Runs();

        ExpectBills([.. Enumerable.Range(3, PrimaryActorProxy.Capacity)]);
    }

    [Fact]
    public void A_message_that_cannot_be_written_is_lost_alone()
    {
        Learned(App2, 1);

        EventFilter.Error(contains: "cannot be serialized").ExpectOne(() => _proxy.Tell(new Unwritable(null)));
        Bills(1);

        _there.ExpectMsg<ActorMessage>();
    }

    [Fact]
    public async Task A_run_ends_when_the_actor_has_worked_off_what_it_had()
    {
        var run = Runs();
        Bills(1, 2);
        _proxy.Tell(PrimaryActorLost.Instance);
        Bills(3);

        await run;
        ExpectBills(1, 2);
        _actor.ExpectNoMsg(TimeSpan.Zero);

        _ = Runs();
        ExpectBills(3);
    }

    [Fact]
    public async Task An_actor_with_too_much_to_work_off_is_stopped()
    {
        using var gate = new SemaphoreSlim(0);
        var run = Runs(gate);
        Bills(1, 2);
        ExpectBills(1);
        _proxy.Tell(PrimaryActorLost.Instance);
        Settled();

        ((TestScheduler)Sys.Scheduler).Advance(Timeout);
        Settled();
        gate.Release(2);

        await run;
        _actor.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public async Task An_actor_that_cannot_start_fails_its_run_and_one_that_fails_later_goes_on()
    {
        var broken = Props.Create(() => new Broken());
        await Assert.ThrowsAsync<ActorInitializationException>(() => Runs(broken));
        await Assert.ThrowsAsync<ConfigurationException>(() => Runs(broken.WithDispatcher("unknown")));

        var second = Runs();
        _proxy.Tell("fail");
        Bills(1);

        ExpectBills(1);
        Assert.False(second.IsCompleted);
    }

    private void Bills(params int[] numbers)
    {
        foreach (var number in numbers)
            _proxy.Tell(new Bill(number), TestActor);
    }

    private void ExpectBills(params int[] numbers)
    {
        foreach (var number in numbers)
            _actor.ExpectMsg(new Bill(number));
    }

    private void Learned(NodeId primary, long epoch)
    {
        var replica = new ReplicaId(primary, new DataId(Guid.Empty));
        var views = ImmutableSortedDictionary<PartitionId, View>.Empty.Add(
            new PartitionId(0),
            new View(new Epoch(epoch), replica, [replica])
        );
        _proxy.Tell(
            new StateLearned(new FormationState(new FormationId(Guid.Empty), epoch, [App1, App2], views, false, [], []))
        );
    }

    private void Observed(NodeId node, Verdict verdict) =>
        _proxy.Tell(new VoterEffect.Observed(node, null, new Assessment(verdict, [], null)));

    /// <returns>Ends with the run.</returns>
    private Task Runs(SemaphoreSlim? gate = null)
    {
        var actor = _actor.Ref;
        return Runs(Props.Create(() => new Billing(actor, gate)));
    }

    private Task Runs(Props props)
    {
        var run = new PrimaryActorRun(props, new());
        _proxy.Tell(run);
        return run.Ended.Task.WaitAsync(RemainingOrDefault);
    }

    /// <summary>All that was told so far has been looked at.</summary>
    private void Settled()
    {
        var probe = CreateTestProbe();
        _proxy.Tell(new Identify(null), probe);
        probe.ExpectMsg<ActorIdentity>();
    }

    /// <summary>Shows what it gets.</summary>
    private sealed class Billing : ReceiveActor
    {
        public Billing(IActorRef seen, SemaphoreSlim? gate)
        {
            Receive<string>(_ => throw new InvalidOperationException("told to"));
            ReceiveAny(m =>
            {
                seen.Forward(m);
                gate?.Wait();
            });
        }
    }

    private sealed class Broken : ReceiveActor
    {
        public Broken() => throw new InvalidOperationException("no database");
    }

    private sealed class Forwarder : ReceiveActor
    {
        public Forwarder(IActorRef target) => ReceiveAny(target.Forward);
    }
}
