using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Node.Services;

namespace Failover.Node.Tests.Services;

public sealed class PrimaryActorProxyTests : PrimaryActorProxyFixture
{
    private static readonly PrimaryActorLost Lost = new(default(PartitionId));

    private sealed class Unwritable(string? text)
    {
        public int Length => text!.Length;
    }

    private sealed class Broken : ReceiveActor
    {
        public Broken() => throw new InvalidOperationException("no database");
    }

    [Fact]
    public void Messages_wait_for_the_actor_and_come_in_order_with_their_senders()
    {
        Bills(1, 2);
        Learned(App1, 1);
        Bills(3);

        Runs();

        ExpectBills(1, 2, 3);
        Actor.Reply("paid");
        ExpectMsg("paid");
    }

    [Fact]
    public void Messages_go_to_the_primarys_node_and_follow_the_primary()
    {
        Learned(App2, 1);
        Bills(1);
        Assert.Equal(new Epoch(1), There.ExpectMsg<ActorMessage>().Epoch);
        Assert.Equal(TestActor, There.Sender);

        Observed(App2, Verdict.Dead);
        Bills(2, 3);
        Learned(App1, 2);
        Runs();
        ExpectBills(2, 3);

        Proxy.Tell(Lost);
        Bills(4);
        Observed(App2, Verdict.Alive);
        Learned(App2, 3);
        Assert.Equal(new Epoch(3), There.FishForMessage<ActorMessage>(_ => true).Epoch);
    }

    [Fact]
    public void After_a_move_new_messages_wait_for_those_that_the_former_primary_returns()
    {
        var sent = SendToApp2();
        Learned(App1, 2);
        Runs();
        Bills(2);
        var flush = There.ExpectMsg<ActorFlush>();

        Proxy.Tell(sent with { Epoch = flush.Epoch, IsReturned = true });
        Proxy.Tell(flush with { Result = FlushResult.Returned });

        ExpectBills(1, 2);
    }

    [Fact]
    public async Task Neither_a_pause_of_the_primary_nor_its_exit_after_a_switchover_fails_an_ask()
    {
        Learned(App2, 1);
        var pending = Proxy.Ask<string>(new Bill(1));
        var (sent, asker) = (There.ExpectMsg<ActorMessage>(), There.Sender);
        Observed(App2, Verdict.Suspected);

        var state = ProxyInputs.Learned(App1, Epoch = 2).State;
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
        Proxy.Tell(new StateLearned(state with { History = [switchover] }));
        var flush = There.ExpectMsg<ActorFlush>();
        Observed(App2, Verdict.Dead);
        Proxy.Tell(sent with { Epoch = flush.Epoch, IsReturned = true }, asker);
        Proxy.Tell(flush with { Result = FlushResult.Returned });
        _ = Runs();

        ExpectBills(1);
        Actor.Reply("paid");
        Assert.Equal("paid", await pending);
    }

    [Fact]
    public void Messages_wait_for_the_next_view_if_the_former_primary_has_already_become_primary_again()
    {
        SendToApp2();
        Learned(App1, 2);
        Runs();
        Bills(2);

        Proxy.Tell(There.ExpectMsg<ActorFlush>() with { Result = FlushResult.Kept });
        Learned(App2, 3);

        Assert.Equal(new Epoch(3), There.ExpectMsg<ActorMessage>().Epoch);
    }

    [Fact]
    public void A_message_that_a_frozen_primary_returns_after_later_ones_is_dropped()
    {
        var sent = SendToApp2();
        Learned(App1, 2);
        Observed(App2, Verdict.Dead);
        Runs();
        Bills(2);

        Proxy.Tell(sent with { Epoch = new Epoch(2), IsReturned = true });
        Bills(3);

        ExpectBills(2, 3);
    }

    [Fact]
    public void A_former_primary_sends_on_what_no_node_asks_for()
    {
        var sent = SendToApp2();

        Proxy.Tell(sent with { Origin = null });
        There.ExpectMsg<ActorMessage>();
        Proxy.Tell(sent with { Origin = App2 });
        Settled();
        There.ExpectNoMsg(TimeSpan.Zero);
        ((TestScheduler)Sys.Scheduler).Advance(Timeout);

        Assert.Equal(App1, There.ExpectMsg<ActorMessage>().Origin);
    }

    [Theory]
    [InlineData("exits")]
    [InlineData("is interrupted")]
    [InlineData("does not hand over")]
    public async Task A_pending_ask_fails_when_its_primary(string fate)
    {
        SendToApp2();
        var pending = Proxy.Ask<object>(new Bill(2));
        There.ExpectMsg<ActorMessage>();
        Learned(App1, 2);
        var flush = There.ExpectMsg<ActorFlush>();
        Settled();
        Assert.False(pending.IsCompleted);

        if (fate == "exits")
            Observed(App2, Verdict.Dead);
        else if (fate == "is interrupted")
            Proxy.Tell(flush with { Result = FlushResult.Interrupted });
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
        var pending = Proxy.Ask<string>(new Bill(1));
        ExpectBills(1);

        Proxy.Tell(Lost);

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => pending.WaitAsync(RemainingOrDefault));
        There.ExpectMsg(new ActorFlush(default, new(1), App1, FlushResult.Restarted));
    }

    [Fact]
    public async Task A_pending_ask_from_the_applications_own_system_fails_too()
    {
        using var application = ActorSystem.Create("shop");
        var bridge = Sys.ActorOf(Props.Create<SenderBridge>(Proxy));
        var caller = application.ActorOf(Props.Create(() => new Forwarder(bridge)));
        Learned(App2, 1);
        var pending = caller.Ask<string>(new Bill(1));
        There.ExpectMsg<ActorMessage>();

        Observed(App2, Verdict.Dead);

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => pending.WaitAsync(RemainingOrDefault));
    }

    [Fact]
    public void What_another_node_sends_arrives_as_it_was_told_there()
    {
        var sent = SendToApp2();
        Learned(App1, 2);
        Runs();

        Proxy.Tell(new UnauthenticatedMessage(sent));
        Proxy.Tell(sent with { Manifest = "no type" });
        Proxy.Tell(sent);

        ExpectBills(1);
        Assert.Equal(TestActor, Actor.Sender);
        Actor.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_message_from_a_node_that_knows_a_newer_primary_is_not_sent_back_to_the_former_one()
    {
        var sent = SendToApp2();

        Proxy.Tell(sent with { Epoch = new Epoch(2), Origin = null });
        Settled();
        There.ExpectNoMsg(TimeSpan.Zero);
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
        Time.Advance(ParcelQueue.Grace);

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
        Proxy.Tell(drain);
        var resume = await drain.Done.Task.WaitAsync(RemainingOrDefault);
        Learned(App1, epoch);
        _ = Runs();
        Bills(1);
        Settled();

        Sys.ActorSelection(Proxy.Path / "billing").Tell(new Bill(0));
        ExpectBills(isPaused ? 0 : 1);
        resume();

        ExpectBills(isPaused ? 1 : 0);
    }

    [Fact]
    public void A_message_that_cannot_be_written_is_lost_alone()
    {
        Learned(App2, 1);

        EventFilter.Error(contains: "cannot be serialized").ExpectOne(() => Proxy.Tell(new Unwritable(null)));
        Bills(1);

        There.ExpectMsg<ActorMessage>();
    }

    [Fact]
    public async Task The_messages_that_a_run_has_not_begun_go_to_the_next_one_and_its_own_do_not()
    {
        using var gate = new SemaphoreSlim(0);
        Learned(App1, 1);
        var run = Runs(gate);
        Bills(1, 2, 3);
        ExpectBills(1);
        Sys.ActorSelection(Proxy.Path / "billing").Tell(new Bill(0));
        Proxy.Tell(Lost);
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
        Proxy.Tell("fail");
        Bills(1);

        ExpectBills(1);
        Assert.False(second.IsCompleted);
    }
}
