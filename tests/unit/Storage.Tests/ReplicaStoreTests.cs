using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

public sealed class ReplicaStoreTests : ReplicaStoreStories
{
    [Fact]
    public void Appended_entries_are_reported_once_they_are_on_disk_and_found_again()
    {
        var recovered = Open();
        Assert.Equal(Position.Zero, recovered.Tail);

        Store.Append(Entries(1, 1, 1));
        Assert.Equal(At(1, 1), Persisted());
        Store.Append(Entries(1, 2, 1_000));

        var again = Reopen();
        PersistedUntil(At(1, 1_000));
        Assert.Equal(recovered.Data, again.Data);
        Same(Entries(1, 1, 1_000), again.Entries);
        Assert.Equal(At(1, 1_000), Store.Tail);
    }

    [Fact]
    public void Entries_known_to_be_committed_are_found_as_one_snapshot()
    {
        Open();
        Store.Append(Entries(1, 1, 3));
        Store.Append(Entries(1, 4, 5), committed: 4);

        var found = Reopen();

        Assert.Equal(At(1, 4), found.Snapshot.At);
        Assert.Equal(At(1, 5), found.Tail);
        Store.TruncateAfter(4);
        Store.Append(Entries(2, 5, 6));
        Assert.Equal(At(2, 6), Reopen().Tail);
    }

    [Fact]
    public void A_commit_before_a_snapshot_was_installed_says_nothing_of_the_entries_behind_it()
    {
        Open();
        Store.Append(Entries(1, 1, 9), committed: 9);
        Store.Install(Snapshot.Empty);
        Store.Append(Entries(2, 1, 2));

        var found = Reopen();

        Assert.Empty(found.Problems);
        Assert.Equal((Position.Zero, At(2, 2)), (found.Snapshot.At, found.Tail));
    }

    [Fact]
    public void Entries_that_queue_during_a_sync_are_one_group()
    {
        Open();
        Hold("fdatasync", ".segment");
        Store.Append(Entries(1, 1, 1));
        IsHeld();
        for (var sequence = 2; sequence <= 50; sequence++)
            Store.Append(Entries(1, sequence, sequence));
        Assert.True(Store.SyncingFor > TimeSpan.Zero);
        Assert.Empty(Reports);

        Release(2);

        Assert.Equal(At(1, 1), Persisted());
        Assert.Equal(At(1, 50), Persisted());
        Assert.Equal(TimeSpan.Zero, Store.SyncingFor);
    }

    [Fact]
    public void A_group_beyond_its_limit_is_synced_in_parts()
    {
        Options = Options with { GroupBytes = 4 << 10 };
        Open();

        Store.Append(Entries(1, 1, 10, 3_000));

        Assert.Equal([2L, 4, 6, 8, 10], Enumerable.Range(0, 5).Select(_ => Persisted().Sequence));
    }

    [Fact]
    public void A_gap_or_an_older_epoch_is_the_callers_mistake()
    {
        Open();
        Store.Append(Entries(2, 1, 3));

        Assert.Throws<ArgumentException>(() => Store.Append(Entries(2, 5, 5)));
        Assert.Throws<ArgumentException>(() => Store.Append(Entries(1, 4, 4)));
        Assert.Throws<ArgumentException>(() => Store.Append([Entry(2, 4), Entry(2, 6)]));

        Store.Append(Entries(2, 4, 4));
        PersistedUntil(At(2, 4));
    }

    [Fact]
    public void Truncations_and_appends_of_one_group_keep_their_order()
    {
        Open();
        Hold("fdatasync", ".segment");
        Store.Append(Entries(1, 1, 3));
        IsHeld();
        Store.Append(Entries(1, 4, 9));
        Store.TruncateAfter(5);
        Store.Append(Entries(2, 6, 7));
        Store.TruncateAfter(6);
        Store.Append(Entries(3, 7, 8));
        Release(2);
        PersistedUntil(At(3, 8));

        Same([.. Entries(1, 1, 5), .. Entries(2, 6, 6), .. Entries(3, 7, 8)], Reopen().Entries);
    }

    [Fact]
    public void A_truncation_is_reported_as_the_new_end_and_one_behind_the_end_changes_nothing()
    {
        Open();
        Store.Append(Entries(1, 1, 3));
        Store.Append(Entries(2, 4, 6));
        Store.TruncateAfter(6);
        PersistedUntil(At(2, 6));

        Store.TruncateAfter(2);

        Assert.Equal(At(1, 2), Persisted());
        Assert.Equal(At(1, 2), Store.Tail);
        Same(Entries(1, 1, 2), Reopen().Entries);
    }

    [Theory]
    [InlineData("fdatasync")]
    [InlineData("pwrite")]
    public async Task After_a_failure_nothing_is_acknowledged_any_more(string operation)
    {
        Open();
        Store.Append(Entries(1, 1, 1));
        Assert.Equal(At(1, 1), Persisted());
        FailAt(operation, ".segment", "the disk is gone");

        Store.Append(Entries(1, 2, 2));
        Assert.True(Failures.TryTake(out var failure, Timeout));
        Disk.Before = null;
        Store.Append(Entries(1, 3, 3));
        Store.TruncateAfter(1);
        await Assert.ThrowsAsync<StorageException>(() => Store.Checkpoint(SnapshotAt(At(1, 1))));
        Node.Dispose();

        Assert.Contains("the disk is gone", failure!.Message, StringComparison.Ordinal);
        Assert.Empty(Reports);
        Assert.Empty(Failures);
    }

    [Fact]
    public void A_disk_without_room_for_another_segment_loses_nothing_that_was_reported()
    {
        Open();
        FailAt("open", ".segment", "no space left");

        for (var sequence = 1; sequence <= 40; sequence++)
            Store.Append(Entries(1, sequence, sequence, 2_000));

        Assert.True(Failures.TryTake(out _, Timeout));
        var reported = Reports.LastOrDefault();
        Assert.True(Reopen().Tail.Sequence >= reported.Sequence);
    }
}
