using Failover.Core.Store;

namespace Failover.Core.Tests.Replication;

/// <summary>A primary and its followers that do not answer.</summary>
public sealed class TimeoutTests : ReplicaStories
{
    [Fact]
    public void A_follower_that_does_not_answer_is_asked_what_it_holds_and_sent_what_it_lacks()
    {
        GivenPrimary(ReplicaB);
        Writes(7);
        Flushes();
        Assert.Equal(Now + Ms(100), Replica.NextDeadline);

        Spelled.Equal([], After(99));
        Spelled.Equal([Send(B, Replicate(1, Pos(1, 1), [], 1, confirm: true))], After(1));
        Spelled.Equal([Send(B, Replicate(1, Pos(1, 1), [], 1, confirm: true))], After(100));
        Spelled.Equal([Send(B, Replicate(1, Pos(1, 1), [Put(1, 2)], 1))], Acks(ReplicaB, 1));
        // The answer to the other question: what it lacks is under way again.
        Spelled.Equal([], Acks(ReplicaB, 1));
    }

    [Fact]
    public void Asking_again_does_not_make_a_silent_replica_look_alive()
    {
        GivenPrimary(ReplicaB);
        Writes(7);
        Flushes();
        for (var i = 0; i < 4; i++)
            After(100);

        Spelled.Equal([Propose(Remove(ReplicaB, "b did not respond for 500 ms"))], After(100));
    }

    [Fact]
    public void Any_answer_starts_the_patience_anew()
    {
        GivenPrimary(ReplicaB);
        Writes(7);
        Writes(8);
        Flushes();
        Now += Ms(450);
        Acks(ReplicaB, 2);

        Spelled.Equal([Send(B, Replicate(1, Pos(1, 2), [], 1, confirm: true))], After(99));
        Assert.DoesNotContain(Propose(Remove(ReplicaB, "b did not respond for 500 ms")), After(400));
        Assert.Contains(Propose(Remove(ReplicaB, "b did not respond for 500 ms")), After(1));
    }

    [Fact]
    public void An_idle_follower_is_asked_for_a_sign_of_life()
    {
        GivenPrimary(ReplicaB);
        Assert.Equal(Now + Ms(1_000), Replica.NextDeadline);

        Spelled.Equal([Send(B, Replicate(1, Pos(1, 1), [], 1, confirm: true))], After(1_000));

        Acks(ReplicaB, 1);
        Assert.Equal(Now + Ms(1_000), Replica.NextDeadline);
    }

    [Fact]
    public void An_idle_follower_without_a_sign_of_life_is_removed()
    {
        GivenPrimary(ReplicaB);
        After(1_000);

        Spelled.Equal([Propose(Remove(ReplicaB, "b did not respond for 500 ms"))], After(500));
        Assert.Null(Replica.NextDeadline);
    }

    [Fact]
    public void A_follower_whose_process_is_gone_is_given_up_at_once()
    {
        GivenPrimary(ReplicaB, ReplicaC);

        Spelled.Equal([Propose(Remove(ReplicaB, "the process of b is gone"))], Step(new ReplicaInput.ProcessGone(B)));
        Spelled.Equal([], Step(new ReplicaInput.ProcessGone(B)));
    }

    [Fact]
    public void A_joining_replica_that_falls_silent_is_forgotten_without_the_register()
    {
        GivenPrimary();
        Attaches(ReplicaC, Position.Zero);

        Spelled.Equal([], After(500));
        Spelled.Equal([], Acks(ReplicaC, 1));
        Assert.Null(Replica.NextDeadline);
    }

    [Fact]
    public void A_standby_does_not_care_whose_process_is_gone()
    {
        GivenStandby();

        Spelled.Equal([], Step(new ReplicaInput.ProcessGone(B)));
    }

    [Fact]
    public void A_second_answer_to_the_same_entries_starts_no_second_conversation()
    {
        GivenPrimary(ReplicaB);
        Writes(7);
        Flushes();
        Writes(8);
        Persisted(1, 2);
        var sent = Assert.Single(Acks(ReplicaB, 2).OfType<ReplicaEffect.Send>());
        Spelled.Same(Send(B, Replicate(1, Pos(1, 2), [Put(1, 3)], 2)), sent);

        // The first copy was slow, so it was sent again; this answers the other copy.
        Spelled.Equal([], Acks(ReplicaB, 2));
    }

    [Fact]
    public void A_follower_that_answers_and_takes_nothing_is_given_up_as_a_silent_one_is()
    {
        GivenPrimary(ReplicaB);
        Writes(7);
        Flushes();
        for (var i = 0; i < 4; i++)
        {
            After(100);
            Acks(ReplicaB, 1);
        }

        Assert.Contains(Propose(Remove(ReplicaB, "b is not accepting entries after 1")), After(100));
    }

    [Fact]
    public void A_follower_that_asks_for_the_same_again_and_again_is_given_up()
    {
        GivenPrimary(ReplicaB);
        Writes(7);
        Flushes();
        for (var i = 0; i < 4; i++)
        {
            After(100);
            Attaches(ReplicaB, Pos(1, 1), Starts(1, 1));
        }

        Assert.Contains(Propose(Remove(ReplicaB, "b is not accepting entries after 1")), After(100));
    }

    [Fact]
    public void Writes_do_not_wait_for_it_again_before_it_holds_more()
    {
        A_follower_that_asks_for_the_same_again_and_again_is_given_up();
        Holds(lease: 300);
        Sees(ViewOf(1, ReplicaA));
        Persisted(1, 2);
        Assert.Equal(2, Replica.Commit);

        Attaches(ReplicaB, Pos(1, 1), Starts(1, 1));
        Writes(8);
        Flushes();
        Persisted(1, 3);

        Assert.Equal(3, Replica.Commit);
        Acks(ReplicaB, 2);
        Assert.Contains(Propose(Add(ReplicaB)), Acks(ReplicaB, 3));
    }

    [Fact]
    public void Entries_that_travel_for_long_are_not_sent_again_and_their_follower_is_not_given_up()
    {
        Options = Options with { PartBytes = 8 << 20 };
        GivenPrimary(ReplicaB);
        Step(new ReplicaInput.Write(new RequestToken(7), new Command.Put("k", new string('x', 8 << 20)), Session(7)));
        Flushes();

        for (var asked = 0; asked < 24; asked++)
            Spelled.Equal([Send(B, Replicate(1, Pos(1, 1), [], 1, confirm: true))], After(100));
        Assert.Contains(Propose(Remove(ReplicaB, "b did not respond for 2500 ms")), After(100));
    }

    [Fact]
    public void An_impatient_follower_is_not_sent_again_what_may_be_under_way()
    {
        GivenPrimary(ReplicaB);
        Writes(7);
        Flushes();

        Spelled.Equal(
            [Send(B, Replicate(1, Pos(1, 1), [], 1, confirm: true))],
            Attaches(ReplicaB, Pos(1, 1), Starts(1, 1))
        );
        Spelled.Equal([Send(B, Replicate(1, Pos(1, 1), [Put(1, 2)], 1))], Acks(ReplicaB, 1));
    }
}
