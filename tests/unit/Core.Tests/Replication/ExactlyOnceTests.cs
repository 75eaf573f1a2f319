using Failover.Core.Leases;
using Failover.Core.Store;

namespace Failover.Core.Tests.Replication;

/// <summary>A client's retry gets the first answer and changes nothing, also across failovers and restarts.</summary>
public sealed class ExactlyOnceTests : ReplicaStories
{
    [Fact]
    public void A_retry_gets_the_first_answer_and_changes_nothing()
    {
        GivenPrimary();
        Writes(7, "k", Session(1));
        Flushes();
        Persisted(1, 2);
        Writes(8, "k", Session(1));

        Spelled.Equal([Created(8, 2)], Flushes());
        Assert.Equal(2, Replica.Committed["k"].Version);
    }

    [Fact]
    public void A_retry_in_the_same_batch_counts_as_one_too()
    {
        GivenPrimary();
        Writes(7, "k", Session(1));
        Writes(8, "k", Session(1));
        Flushes();

        Spelled.Equal([Created(7, 2), Created(8, 2)], Persisted(1, 2));
    }

    [Fact]
    public void A_number_used_again_for_another_command_is_refused_and_changes_nothing()
    {
        GivenPrimary();
        Writes(7, "k", Session(1));
        Writes(8, "other", Session(1));
        Flushes();

        Spelled.Equal(
            [Created(7, 2), Answer(8, new RequestOutcome.Written(CommandResult.RequestReused.Instance, new(1)))],
            Persisted(1, 2)
        );
        Assert.DoesNotContain("other", Replica.Committed.Keys);
    }

    [Fact]
    public void A_retry_at_the_next_primary_gets_the_first_answer()
    {
        GivenStandby();
        Receives(B, Replicate(1, Pos(1, 1), [Put(1, 2, "k", Session(1))], 1));
        Persisted(1, 2);
        Sees(ViewOf(2, ReplicaA));
        Persisted(2, 3);
        Holds(lease: 300);

        Writes(8, "k", Session(1));

        Spelled.Equal([Created(8, 2, epoch: 2)], Flushes());
        Assert.Equal(2, Replica.Committed["k"].Version);
    }

    [Fact]
    public void A_write_that_never_reached_the_next_primary_is_carried_out_there()
    {
        GivenStandby();
        Sees(ViewOf(2, ReplicaA));
        Persisted(2, 2);
        Holds(lease: 300);

        Writes(8, "k", Session(1));
        Flushes();

        Spelled.Equal([Created(8, 3, epoch: 2)], Persisted(2, 3));
    }

    [Fact]
    public void A_retry_after_a_restart_from_a_snapshot_gets_the_first_answer()
    {
        GivenPrimary();
        Writes(7, "k", Session(1));
        Flushes();
        Persisted(1, 2);
        var lease = new PublishedLease();
        var restarted = new Replica(Options, Replica.TakeSnapshot(), [], lease);
        List<ReplicaEffect> effects = [];

        restarted.Step(new ReplicaInput.FormationRead(ViewOf(1, ReplicaA), 5), Now, effects);
        restarted.Step(Committed(ViewOf(2, ReplicaA), 6), Now, effects);
        restarted.Step(new ReplicaInput.Persisted(Pos(2, 3)), Now, effects);
        lease.Publish(new Lease(new(2), Now + Ms(300)));
        restarted.Step(new ReplicaInput.Write(new(8), new Command.Put("k", "1"), Session(1)), Now, effects);
        effects.Clear();
        restarted.Step(ReplicaInput.Flush.Instance, Now, effects);

        Spelled.Equal([Created(8, 2, epoch: 2)], effects);
        Assert.Equal(2, restarted.Committed["k"].Version);
    }

    [Fact]
    public void A_retry_of_a_refused_compare_and_set_is_refused_again_though_it_would_fit_now()
    {
        GivenPrimary();
        CompareAndSet(7, expected: 3, request: 1);
        Flushes();
        Spelled.Equal([Mismatch(7)], Persisted(1, 2));
        Writes(8, "k", Session(2));
        Flushes();
        Persisted(1, 3);

        CompareAndSet(9, expected: 3, request: 1);

        Spelled.Equal([Mismatch(9)], Flushes());
        Assert.Equal(3, Replica.Committed["k"].Version);
    }

    [Fact]
    public void A_request_the_client_called_complete_is_refused_and_not_carried_out_again()
    {
        GivenPrimary();
        Writes(7, "k", new SessionStamp("x", 5, CompletedBelow: 5));
        Flushes();
        Persisted(1, 2);
        Writes(8, "other", Session(4));

        Spelled.Equal(
            [Answer(8, new RequestOutcome.Written(CommandResult.SessionExpired.Instance, new(1)))],
            Flushes()
        );
        Assert.DoesNotContain("other", Replica.Committed.Keys);
    }

    [Fact]
    public void Every_replica_forgets_the_same_client_first()
    {
        Options = Options with { SessionCapacity = 2 };
        GivenPrimary();
        foreach (var session in (SessionStamp[])[Session(1, "x"), Session(1, "y"), Session(2, "x"), Session(1, "z")])
            Writes(7, "k", session);
        var entries = Assert.Single(Flushes().OfType<ReplicaEffect.Append>()).Entries;
        Persisted(1, 5);
        var primarys = Replica.TakeSnapshot();

        GivenStandby();
        Receives(B, Replicate(1, Pos(1, 1), [.. entries], 5));
        Flushes();

        Spelled.Same(primarys, Replica.TakeSnapshot());
        Assert.Equal(["x", "z"], primarys.Sessions.Select(s => s.Client));
    }

    [Fact]
    public void A_retry_of_a_client_that_was_forgotten_is_refused_and_not_carried_out_again()
    {
        Options = Options with { SessionCapacity = 2 };
        GivenPrimary();
        var first = new SessionStamp("x", 1, 0, Since: Pos(1, 1));
        Writes(7, "k", first);
        Writes(8, "k", new SessionStamp("y", 1, 0, Since: Pos(1, 1)));
        Writes(9, "k", new SessionStamp("z", 1, 0, Since: Pos(1, 3)));
        Flushes();
        Persisted(1, 4);

        Writes(10, "k", first);
        Writes(11, "new", new SessionStamp("new", 17, 0, Since: Pos(1, 4)));

        Spelled.Equal(
            [Answer(10, new RequestOutcome.Written(CommandResult.SessionExpired.Instance, new(1))), Created(11, 5)],
            Flushes().Concat(Persisted(1, 5)).OfType<ReplicaEffect.Response>()
        );
        Assert.Equal(4, Replica.Committed["k"].Version);
    }

    private void CompareAndSet(long token, long expected, long request) =>
        Step(new ReplicaInput.Write(new(token), new Command.Put("k", "2", expected), Session(request)));

    private static ReplicaEffect Mismatch(long token) =>
        Answer(token, new RequestOutcome.Written(new CommandResult.VersionMismatch(0), new(1)));
}
