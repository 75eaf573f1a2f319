using Failover.Core.Store;

namespace Failover.Core.Tests.Replication;

/// <summary>A replica reports when it may have lost entries, or is about to.</summary>
public sealed class LostEntriesTests : ReplicaStories
{
    [Fact]
    public void A_log_that_was_read_from_disk_is_reported_as_unconfirmed()
    {
        GivenStarted(Barrier(1, 1), Put(1, 2));
        Reads(ViewOf(1, ReplicaB, ReplicaA));

        Assert.True(Replica.Status(Now).IsUnconfirmed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_entry_beyond_the_commit_mark_is_preserved_if_the_new_primary_may_have_lost_it(bool hasRestarted)
    {
        GivenStandby();
        Receives(B, Replicate(1, Pos(1, 1), [Put(1, 2)], commit: 1));
        Persisted(1, 2);
        var state = State(5, ViewOf(1, ReplicaB, ReplicaA, ReplicaC));
        var promotion = new Change.Promote(P0, new(1), ReplicaC, DecisionKind.Failover, [ReplicaB], "b is down", [])
        {
            UnconfirmedAmong = hasRestarted ? state.Views[P0].InSync : null,
        };
        Sees(Assert.IsType<ChangeResult.Next>(promotion.ApplyTo(state, SignedByM)).State.Views[P0]);

        var effects = Receives(C, Replicate(2, Pos(1, 1), [Barrier(2, 2)], commit: 1));

        Spelled.Equal(
            hasRestarted ? [Put(1, 2)] : [],
            effects.OfType<ReplicaEffect.KeepTail>().SelectMany(keep => keep.Tail.Entries)
        );
    }

    [Fact]
    public void The_change_feed_is_told_of_the_gap_that_a_snapshot_leaves()
    {
        var feed = new Feed();
        GivenStandby();
        Replica.Changes = feed;

        Receives(B, new ReplicaMessage.SnapshotPart(new(1), Pos(1, 9), 0, true, [], [Starts(1, 1)], []));

        Assert.Equal(9, Replica.Commit);
        Assert.Equal([Pos(1, 9)], feed.Resets);
    }

    private sealed class Feed : IChangeSink
    {
        public List<Position> Resets { get; } = [];

        public void Changed(ChangeKind kind, in Item item) { }

        public void Applied(Position entry) { }

        public void Reset(Position at) => Resets.Add(at);
    }
}
