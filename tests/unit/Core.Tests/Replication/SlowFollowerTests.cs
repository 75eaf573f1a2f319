using Failover.Core.Detection;

namespace Failover.Core.Tests.Replication;

public sealed class SlowFollowerTests : ReplicaStories
{
    [Fact]
    public void A_slow_standby_leaves_the_in_sync_set_and_rejoins_when_it_is_no_longer_slow()
    {
        GivenPrimary(ReplicaB, ReplicaC);

        Spelled.Equal([Propose(Remove(ReplicaC, "c is slow: evidence"))], AreSlow(C));
        Sees(ViewOf(1, ReplicaA, ReplicaB));
        Assert.Empty(Acks(ReplicaC, 1));

        AreSlow();
        Spelled.Equal([Propose(Add(ReplicaC))], Acks(ReplicaC, 1));
    }

    [Fact]
    public void A_slow_standby_stays_if_too_few_copies_would_remain()
    {
        GivenPrimary(ReplicaB);
        Assert.Empty(AreSlow(B));

        Options = Options with { MinInSync = 3 };
        GivenPrimary(ReplicaB, ReplicaC);
        Assert.Empty(AreSlow(C));
    }

    [Fact]
    public void A_slow_standby_rejoins_when_it_is_the_only_spare_copy()
    {
        GivenPrimary(ReplicaB, ReplicaC);
        AreSlow(C);
        Sees(ViewOf(1, ReplicaA));

        Spelled.Equal([Propose(Add(ReplicaC))], Acks(ReplicaC, 1));
    }

    [Fact]
    public void A_switchover_without_a_target_avoids_a_slow_standby()
    {
        Options = Options with { MinInSync = 3 };
        GivenPrimary(ReplicaB, ReplicaC);
        AreSlow(B);

        var proposal = Assert.Single(SwitchesOver(1).OfType<ReplicaEffect.Propose>());

        Assert.Equal(ReplicaC, Assert.IsType<Change.Promote>(proposal.Change).Target);
    }

    [Fact]
    public void Commits_do_not_wait_for_a_replica_that_has_timed_out_until_it_keeps_up()
    {
        GivenPrimary(ReplicaB);
        Holds(1e9);
        Appends(1);
        After(500);
        Sees(ViewOf(1, ReplicaA));
        Assert.True(Appends(2));

        // Its late acknowledgement leaves it one entry behind.
        Acks(ReplicaB, 2);
        Assert.True(Appends(3));

        Acks(ReplicaB, 3);
        Assert.False(Appends(4));
    }

    [Fact]
    public void Commits_do_not_wait_for_a_replica_that_lacks_more_than_one_message()
    {
        Options = Options with { BatchBytes = 1 };
        GivenPrimary();
        for (var token = 1; token <= 3; token++)
            Appends(token);
        Attaches(ReplicaB, Pos(1, 1), Starts(1, 1));

        Acks(ReplicaB, 2);

        Assert.True(Appends(4));
    }

    /// <returns>Whether the write commits as soon as the primary has stored it.</returns>
    private bool Appends(long token)
    {
        Writes(token, $"k{token}");
        Flushes();
        Persisted(1, Replica.Last.Sequence);
        return Replica.Commit == Replica.Last.Sequence;
    }

    private ImmutableArray<ReplicaEffect> AreSlow(params NodeId[] nodes)
    {
        Replica.SlowNodes = nodes.ToImmutableDictionary(node => node, _ => new Slowness("evidence", IsOutlier: true));
        return Flushes();
    }
}
