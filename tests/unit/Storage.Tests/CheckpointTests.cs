using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>Snapshots: of the replica's own state, beside the appends, and installed from elsewhere.</summary>
public sealed class CheckpointTests : ReplicaStoreStories
{
    [Fact]
    public void An_installed_snapshot_replaces_everything()
    {
        Open();
        Store.Append(Entries(1, 1, 20));
        Store.Install(SnapshotAt(At(3, 10)));
        PersistedUntil(At(3, 10));
        Store.Append(Entries(3, 11, 12));

        var recovered = Reopen();

        Assert.Equal(Describe(SnapshotAt(At(3, 10))), Describe(recovered.Snapshot));
        Same(Entries(3, 11, 12), recovered.Entries);
    }

    [Fact]
    public async Task A_checkpoint_drops_the_log_it_covers_while_appends_go_on()
    {
        Options = Options with { GroupBytes = 4 << 10 };
        Open();
        Store.Append(Entries(1, 1, 200, 2_000));
        PersistedUntil(At(1, 200));
        Assert.True(Store.LogBytesSinceSnapshot > 400_000);

        Hold("pwrite", ".snapshot");
        var done = Store.Checkpoint(SnapshotAt(At(1, 190)));
        IsHeld();
        Store.Append(Entries(1, 201, 201));
        PersistedUntil(At(1, 201));
        Assert.False(done.IsCompleted);
        Release(2);

        Assert.True(await done);
        Assert.InRange(Catalog.Load(Disk, "/data/store")!.FirstSegment, 2, long.MaxValue);
        Assert.True(Store.LogBytesSinceSnapshot < 1_000);
        var recovered = Reopen();
        Assert.Equal(At(1, 190), recovered.Snapshot.At);
        Same([.. Entries(1, 191, 200, 2_000), .. Entries(1, 201, 201)], recovered.Entries);
    }

    [Fact]
    public async Task A_snapshot_that_is_installed_during_a_checkpoint_has_the_last_word()
    {
        Open();
        Store.Append(Entries(1, 1, 5));
        PersistedUntil(At(1, 5));
        Hold("open", ".snapshot");
        var done = Store.Checkpoint(SnapshotAt(At(1, 5)));
        IsHeld();
        Store.Install(SnapshotAt(At(4, 3)));
        Release(2);
        PersistedUntil(At(4, 3));

        await done;
        Assert.Equal(At(4, 3), Reopen().Tail);
    }

    [Fact]
    public async Task A_checkpoint_that_fails_leaves_the_log_as_it_is_and_a_later_one_succeeds()
    {
        Open();
        Store.Append(Entries(1, 1, 5));
        FailAt("pwrite", ".snapshot", "no space left");

        await Assert.ThrowsAsync<IOException>(() => Store.Checkpoint(SnapshotAt(At(1, 3))));

        Assert.DoesNotContain(Disk.Files, f => f.EndsWith(DiskExtensions.Unfinished, StringComparison.Ordinal));
        Disk.Before = null;
        Store.Append(Entries(1, 6, 6));
        Assert.True(await Store.Checkpoint(SnapshotAt(At(1, 6))));
        Assert.Empty(Failures);
        Assert.Equal(At(1, 6), Reopen().Snapshot.At);
    }

    [Fact]
    public async Task Entries_in_a_snapshot_cannot_be_taken_back()
    {
        Open();
        Store.Append(Entries(1, 1, 5));
        Assert.True(await Store.Checkpoint(SnapshotAt(At(1, 4))));

        Assert.Throws<ArgumentOutOfRangeException>(() => Store.TruncateAfter(3));
        Store.TruncateAfter(4);

        PersistedUntil(At(1, 4));
    }
}
