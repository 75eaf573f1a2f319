using Failover.Core.Store;

namespace Failover.Core.Tests.Replication;

/// <summary>When a client gets its reply, and what it says. These tests ignore the messages between replicas.</summary>
public sealed class ReplyTests : ReplicaStories
{
    [Fact]
    public void A_write_is_acknowledged_only_when_the_last_in_sync_replica_holds_it()
    {
        GivenPrimary(ReplicaB, ReplicaC);

        Replies([], [.. Writes(7), .. Flushes(), .. Persisted(1, 2), .. Acks(ReplicaB, 2)]);

        Replies([Created(7, 2)], Acks(ReplicaC, 2));
    }

    [Fact]
    public void A_write_waits_for_a_silent_replica_until_its_removal_is_committed()
    {
        GivenPrimary(ReplicaB);
        Writes(7);
        Flushes();
        Persisted(1, 2);
        Holds(lease: 60_000);

        var timedOut = After(500);

        Replies([], timedOut);
        var removal = Assert.Single(timedOut.OfType<ReplicaEffect.Propose>()).Change;
        Replies([Created(7, 2)], Ended(removal, DoneWith(ViewOf(1, ReplicaA))));
    }

    [Fact]
    public void A_new_primary_answers_no_read_before_its_barrier_is_committed()
    {
        // The former primary may have acknowledged entry 2.
        GivenStandby();
        Receives(B, Replicate(1, Pos(1, 1), [Put(1, 2)], commit: 1));
        Persisted(1, 2);
        Sees(ViewOf(2, ReplicaA, ReplicaC));
        Holds(lease: 300);

        Replies([], [.. ReadsKey(7), .. Persisted(2, 3)]);

        Replies([Found(7, 2)], Acks(ReplicaC, 3, epoch: 2));
    }

    [Fact]
    public void A_TTL_counts_from_the_write()
    {
        GivenPrimary();
        Holds(lease: 60_000);
        Writes(6, "starts-the-clock");
        Flushes();
        Persisted(1, 2);
        After(1_000);
        Step(new ReplicaInput.Write(new(7), new Command.Put("k", "1", Ttl: Ms(250)), null));
        Flushes();
        Persisted(1, 3);

        Assert.NotNull(ValueAfter(250));
        Assert.Null(ValueAfter(1));
    }

    private StoredValue? ValueAfter(double milliseconds)
    {
        After(milliseconds);
        Persisted(1, Replica.Last.Sequence);
        var reply = Assert.Single(ReadsKey(8).OfType<ReplicaEffect.Response>());
        return Assert.IsType<RequestOutcome.ReadOne>(reply.Outcome).Value;
    }

    private static void Replies(ReplicaEffect[] expected, ImmutableArray<ReplicaEffect> effects) =>
        Spelled.Equal(expected, effects.OfType<ReplicaEffect.Response>());
}
