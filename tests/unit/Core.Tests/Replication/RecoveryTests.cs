namespace Failover.Core.Tests.Replication;

/// <summary>Process 7 of node a starts with three entries on its disk, none of them marked as committed.</summary>
public sealed class RecoveryTests : ReplicaStories
{
    public RecoveryTests()
    {
        Options = Options with { Run = new(7) };
        GivenStarted(Barrier(1, 1), Put(1, 2), Put(1, 3));
        Reads(ViewOf(1, ReplicaB, ReplicaA));
    }

    [Theory]
    [InlineData(7, 3, true)]
    [InlineData(6, 3, false)]
    [InlineData(7, 4, false)]
    public void A_primary_confirms_only_this_process_with_everything_committed(long run, long commit, bool confirms)
    {
        Receives(B, new ReplicaMessage.Replicate(new(1), Pos(1, 3), [], commit) { For = new(run) });

        Assert.Equal(confirms, !Replica.Status(Now).IsUnconfirmed);
    }

    [Theory]
    [InlineData(6, ReplicaRole.Candidate)]
    [InlineData(7, ReplicaRole.Promoting)]
    internal void A_promotion_holds_only_for_the_process_that_it_names(long run, ReplicaRole role)
    {
        Sees(ViewOf(2, ReplicaA, ReplicaB) with { PrimaryRun = new(run) });

        Assert.Equal(role, Replica.Role);
    }

    [Fact]
    public void Entries_cut_by_an_unclean_promotion_are_set_aside_first()
    {
        Sees(ViewOf(2, ReplicaC).AsUnclean());

        Spelled.Equal<ReplicaEffect>(
            [new ReplicaEffect.KeepTail(new DivergedTail(P0, 2, [], [Put(1, 3)])), new ReplicaEffect.TruncateAfter(2)],
            Receives(C, Replicate(2, Pos(1, 2), [Barrier(2, 3)], 0)).Take(2)
        );
    }

    [Fact]
    public void Entries_cut_by_a_clean_promotion_raise_no_alarm_even_after_a_later_unclean_one()
    {
        Sees(ViewOf(3, ReplicaC).AsUnclean());

        var effects = Receives(C, Replicate(3, Pos(1, 2), [Barrier(2, 3), Barrier(3, 4)], 0));

        Assert.Equal(new ReplicaEffect.TruncateAfter(2), effects[0]);
    }
}
