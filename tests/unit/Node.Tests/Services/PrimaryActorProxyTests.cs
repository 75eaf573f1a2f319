using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Node.Membership;
using Failover.Node.Services;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Services;

/// <summary>The proxy of app1. A probe stands for the one of app2.</summary>
public sealed class PrimaryActorProxyTests : Akka.TestKit.Xunit.TestKit
{
    private static readonly NodeId App1 = new("app1");
    private static readonly NodeId App2 = new("app2");
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private static readonly PrimaryActorLost Lost = new(default(PartitionId));

    private readonly FakeTimeProvider _time = new();
    private readonly IActorRef _proxy;
    private readonly TestProbe _there;
    private readonly TestProbe _actor;
    private long _epoch;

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
            new PrimaryActorSetup(
                "billing",
                App1,
                directory,
                CreateTestProbe(),
                new(Timeout, Timeout, Timeout),
                Timeout
            )
            {
                Time = _time,
            }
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

        _proxy.Tell(Lost);
        Bills(4);
        Observed(App2, Verdict.Alive);
        Learned(App2, 3);
        Assert.Equal(new Epoch(3), _there.FishForMessage<ActorMessage>(_ => true).Epoch);
    }

    [Fact]
    public void After_a_move_new_messages_wait_for_those_that_the_former_primary_returns()
    {
        var sent = SendToApp2();
        Learned(App1, 2);
        Runs();
        Bills(2);
        var flush = _there.ExpectMsg<ActorFlush>();

        _proxy.Tell(sent with { Epoch = flush.Epoch, IsReturned = true });
        _proxy.Tell(flush with { Result = FlushResult.Returned });

        ExpectBills(1, 2);
    }

    [Fact]
    public async Task Neither_a_pause_of_the_primary_nor_its_exit_after_a_switchover_fails_an_ask()
    {
        Learned(App2, 1);
        var pending = _proxy.Ask<string>(new Bill(1));
        var (sent, asker) = (_there.ExpectMsg<ActorMessage>(), _there.Sender);
        Observed(App2, Verdict.Suspected);

        var state = ProxyInputs.Learned(App1, _epoch = 2).State;
        var switchover = new HistoryEvent(
            2,
            default,
            App2,
            DecisionKind.Switchover,
            default(PartitionId),
            new(2),
            App2,
            App1,
            "",
            []
        );
        _proxy.Tell(new StateLearned(state with { History = [switchover] }));
        var flush = _there.ExpectMsg<ActorFlush>();
        Observed(App2, Verdict.Dead);
        _proxy.Tell(sent with { Epoch = flush.Epoch, IsReturned = true }, asker);
        _proxy.Tell(flush with { Result = FlushResult.Returned });
        _ = Runs();

        ExpectBills(1);
        _actor.Reply("paid");
        Assert.Equal("paid", await pending);
    }

    [Fact]
    public void Messages_wait_for_the_next_view_if_the_former_primary_has_already_become_primary_again()
    {
        SendToApp2();
        Learned(App1, 2);
        Runs();
        Bills(2);

        _proxy.Tell(_there.ExpectMsg<ActorFlush>() with { Result = FlushResult.Kept });
        Learned(App2, 3);

        Assert.Equal(new Epoch(3), _there.ExpectMsg<ActorMessage>().Epoch);
    }

    [Fact]
    public void A_message_that_a_frozen_primary_returns_after_later_ones_is_dropped()
    {
        var sent = SendToApp2();
        Learned(App1, 2);
        Observed(App2, Verdict.Dead);
        Runs();
        Bills(2);

        _proxy.Tell(sent with { Epoch = new Epoch(2), IsReturned = true });
        Bills(3);

        ExpectBills(2, 3);
    }

    [Fact]
    public void A_former_primary_sends_on_what_no_node_asks_for()
    {
        var sent = SendToApp2();

        _proxy.Tell(sent with { Origin = null });
        _there.ExpectMsg<ActorMessage>();
        _proxy.Tell(sent with { Origin = App2 });
        Settled();
        _there.ExpectNoMsg(TimeSpan.Zero);
        ((TestScheduler)Sys.Scheduler).Advance(Timeout);

        Assert.Equal(App1, _there.ExpectMsg<ActorMessage>().Origin);
    }

    [Theory]
    [InlineData("exits")]
    [InlineData("is interrupted")]
    [InlineData("does not hand over")]
    public async Task A_pending_ask_fails_when_its_primary(string fate)
    {
        SendToApp2();
        var pending = _proxy.Ask<object>(new Bill(2));
        _there.ExpectMsg<ActorMessage>();
        Learned(App1, 2);
        var flush = _there.ExpectMsg<ActorFlush>();
        Settled();
        Assert.False(pending.IsCompleted);

        if (fate == "exits")
            Observed(App2, Verdict.Dead);
        else if (fate == "is interrupted")
            _proxy.Tell(flush with { Result = FlushResult.Interrupted });
        else
            ((TestScheduler)Sys.Scheduler).Advance(Timeout);

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => pending.WaitAsync(RemainingOrDefault));
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public async Task A_term_that_ends_without_a_move_fails_the_pending_asks_of_every_node()
    {
        Learned(App1, 1);
        _ = Runs();
        var pending = _proxy.Ask<string>(new Bill(1));
        ExpectBills(1);

        _proxy.Tell(Lost);

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => pending.WaitAsync(RemainingOrDefault));
        _there.ExpectMsg(new ActorFlush(default, new(1), App1, FlushResult.Restarted));
    }

    [Fact]
    public async Task A_pending_ask_from_the_applications_own_system_fails_too()
    {
        using var application = ActorSystem.Create("shop");
        var bridge = Sys.ActorOf(Props.Create<SenderBridge>(_proxy));
        var caller = application.ActorOf(Props.Create(() => new Forwarder(bridge)));
        Learned(App2, 1);
        var pending = caller.Ask<string>(new Bill(1));
        _there.ExpectMsg<ActorMessage>();

        Observed(App2, Verdict.Dead);

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => pending.WaitAsync(RemainingOrDefault));
    }

    [Fact]
    public void What_another_node_sends_arrives_as_it_was_told_there()
    {
        var sent = SendToApp2();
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
        var sent = SendToApp2();

        _proxy.Tell(sent with { Epoch = new Epoch(2), Origin = null });
        Settled();
        _there.ExpectNoMsg(TimeSpan.Zero);
        Learned(App1, 2);
        Runs();

        ExpectBills(1);
    }

    [Fact]
    public void Too_many_messages_are_kept_through_a_failover_but_not_through_an_outage()
    {
        Learned(App1, 1);
        Bills([.. Enumerable.Range(1, ParcelQueue.Capacity + 2)]);
        Settled();
        _time.Advance(ParcelQueue.Grace);

        EventFilter
            .Warning(contains: "dropping the oldest")
            .ExpectOne(() =>
            {
                Bills(ParcelQueue.Capacity + 3, ParcelQueue.Capacity + 4);
                Settled();
            });
        Runs();

        ExpectBills([.. Enumerable.Range(5, ParcelQueue.Capacity)]);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public async Task An_actor_that_starts_during_a_drain_of_its_epoch_gets_no_message_unless_the_move_is_cancelled(
        long epoch,
        bool isPaused
    )
    {
        Learned(App1, 1);
        var drain = new DrainActor(default, HasSuccessor: true, new());
        _proxy.Tell(drain);
        var resume = await drain.Done.Task.WaitAsync(RemainingOrDefault);
        Learned(App1, epoch);
        _ = Runs();
        Bills(1);
        Settled();

        Sys.ActorSelection(_proxy.Path / "billing").Tell(new Bill(0));
        ExpectBills(isPaused ? 0 : 1);
        resume();

        ExpectBills(isPaused ? 1 : 0);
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
    public async Task The_messages_that_a_run_has_not_begun_go_to_the_next_one_and_its_own_do_not()
    {
        using var gate = new SemaphoreSlim(0);
        Learned(App1, 1);
        var run = Runs(gate);
        Bills(1, 2, 3);
        ExpectBills(1);
        Sys.ActorSelection(_proxy.Path / "billing").Tell(new Bill(0));
        _proxy.Tell(Lost);
        Bills(4);
        Settled();

        gate.Release(2);
        await run;
        ExpectBills(0);

        _ = Runs();
        ExpectBills(2, 3, 4);
    }

    [Fact]
    public async Task An_actor_that_cannot_start_fails_its_run_and_one_that_fails_later_goes_on()
    {
        Learned(App1, 1);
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

    private ActorMessage SendToApp2()
    {
        Learned(App2, 1);
        Bills(1);
        return _there.ExpectMsg<ActorMessage>();
    }

    private void Learned(NodeId primary, long epoch) => _proxy.Tell(ProxyInputs.Learned(primary, _epoch = epoch));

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
        var run = ProxyInputs.Run(props, _epoch);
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
