using System.Collections.Concurrent;
using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>Several replicas in one store. <c>Store</c> is that of partition 0.</summary>
public sealed class SharedLogTests : ReplicaStoreStories
{
    private static readonly PartitionId Other = new(1);

    private readonly BlockingCollection<PartitionId> _persisted = [];
    private readonly BlockingCollection<PartitionId> _due = [];

    [Fact]
    public void Operations_of_one_turn_share_one_sync_and_one_report()
    {
        var (turn, reports, syncs) = (new List<Action>(), new SemaphoreSlim(0), 0);
        Callbacks = new() { Defer = turn.Add, Reported = () => reports.Release() };
        Open();
        var stores = Enumerable.Range(1, 16).Select(p => Open(new PartitionId(p)).Store).ToArray();
        Turn(1);
        Disk.Before = (operation, _) => syncs += operation.EndsWith("sync", StringComparison.Ordinal) ? 1 : 0;

        Turn(2);

        Assert.Equal((1, 32, 0), (syncs, _persisted.Count, reports.CurrentCount));

        void Turn(int sequence)
        {
            Array.ForEach(stores, store => store.Append(Entries(1, sequence, sequence)));
            Assert.Single(turn)();
            turn.Clear();
            Assert.True(reports.Wait(Timeout));
        }
    }

    [Fact]
    public async Task A_group_waits_for_other_replicas_only_while_there_are_any()
    {
        var deferrals = new List<string>();
        Callbacks = new() { Defer = Noting("alone"), DeferShared = Noting("shared") };
        Open();

        Store.Append(Entries(1, 1, 1));
        Open(new PartitionId(1));
        Store.Append(Entries(1, 2, 2));
        await Node.Delete(new PartitionId(1));
        Store.Append(Entries(1, 3, 3));

        PersistedUntil(At(1, 3));
        Assert.Equal(["alone", "shared", "alone"], deferrals);

        Action<Action> Noting(string name) =>
            release =>
            {
                deferrals.Add(name);
                release();
            };
    }

    [Fact]
    public void Empty_replicas_have_no_files_and_keep_their_ids_through_a_power_failure()
    {
        Open();
        var syncs = 0;
        Disk.Before = (operation, _) => syncs += operation.EndsWith("sync", StringComparison.Ordinal) ? 1 : 0;
        var partitions = Enumerable.Range(0, 1_024).Select(p => new PartitionId(p)).ToArray();
        var crashed = Disk.AfterPowerFailure(new Random(0));

        var ids = partitions.Select(p => Open(p).Recovered.Data).ToArray();

        Assert.InRange(syncs, 0, 100);
        Reopen();
        Assert.Equal(["/data/store/catalog"], Disk.Files);
        Assert.Equal(partitions, Node.Stored.ToArray());
        Assert.Distinct(ids);
        using var files = NodeFiles.Open(crashed, "/data", Options);
        Assert.Equal(ids, partitions.Select(p => files.Load(p)().Data));
    }

    [Fact]
    public void Recovery_reads_each_segment_once()
    {
        Open();
        foreach (var partition in Enumerable.Range(1, 8))
            Open(new PartitionId(partition)).Store.Append(Entries(1, 1, 30, 1_000));
        Node.Dispose();
        var read = new List<string>();
        Disk.Read = read.Add;

        Open();

        Assert.All(Node.Stored.Skip(1), p => Same(Entries(1, 1, 30, 1_000), Open(p).Recovered.Entries));
        Assert.Distinct(read);
    }

    [Fact]
    public void Installing_a_snapshot_holds_back_only_its_own_replica()
    {
        Open();
        var other = Open(Other).Store;
        Hold("pwrite", ".snapshot");
        Store.Install(SnapshotAt(At(3, 10)));
        Store.Append(Entries(3, 11, 12));
        IsHeld();

        other.Append(Entries(1, 1, 1));

        Assert.Equal(Other, Next(_persisted));
        Assert.Empty(Reports);
        Release(2);
        PersistedUntil(At(3, 12));
    }

    [Fact]
    public void A_snapshot_that_cannot_be_installed_fails_only_its_own_replica()
    {
        Open();
        var other = Open(Other).Store;
        Store.Append(Entries(1, 1, 2));
        FailAt("pwrite", ".snapshot", "no space left");

        Store.Install(SnapshotAt(At(3, 10)));
        Store.Append(Entries(3, 11, 12));

        Assert.Contains("no space left", Next(Failures).Message, StringComparison.Ordinal);
        other.Append(Entries(1, 1, 1));
        Assert.Equal(Other, Next(_persisted));
        Same(Entries(1, 1, 2), Reopen().Entries);
    }

    [Fact]
    public async Task An_idle_replica_is_asked_for_a_checkpoint_which_frees_the_log_even_if_entries_are_uncommitted()
    {
        Options = Options with { GroupBytes = 4 << 10, LogBytes = 128 << 10 };
        Open();
        var idle = Open(Other).Store;
        idle.Append(Entries(1, 1, 5), committed: 3);
        await FillAndCheckpoint(1);
        Assert.Equal(Other, Next(_due));
        Assert.Contains(FirstSegment, Disk.Files);

        Assert.True(await idle.Checkpoint(SnapshotAt(At(1, 3))));

        var catalog = Catalog.Load(Disk, "/data/store")!;
        Assert.Equal(catalog.LastSegment, catalog.FirstSegment);
        Reopen();
        Same(Entries(1, 4, 5), Open(Other).Recovered.Entries);
    }

    [Fact]
    public async Task A_replica_that_nobody_has_open_does_not_keep_the_log_alive()
    {
        Options = Options with { GroupBytes = 4 << 10, LogBytes = 128 << 10 };
        Open();
        using (var closed = Open(Other).Store)
            closed.Append(Entries(1, 1, 5), committed: 3);

        for (var round = 0; Disk.Files.Contains(FirstSegment); round++)
        {
            Assert.InRange(round, 0, 10);
            await FillAndCheckpoint((round * 200) + 1);
        }

        var recovered = Open(Other).Recovered;
        Assert.Equal((At(1, 3), At(1, 5)), (recovered.Snapshot.At, recovered.Tail));
    }

    [Fact]
    public async Task A_deleted_replica_leaves_no_files_and_its_successor_is_empty_with_a_new_id()
    {
        var before = Open();
        Store.Append(Entries(1, 1, 5));
        Assert.True(await Store.Checkpoint(SnapshotAt(At(1, 3))));
        Open(Other).Store.Append(Entries(1, 1, 2));

        await Node.Delete(new PartitionId(0));
        Store.Append(Entries(1, 6, 6));

        Assert.Equal([Other], Node.Stored.ToArray());
        Assert.DoesNotContain(Disk.Files, f => f.Contains("partition-0", StringComparison.Ordinal));
        var successor = Open(new PartitionId(0)).Recovered;
        Assert.NotEqual(before.Data, successor.Data);
        var again = Reopen();
        Assert.Equal((successor.Data, Position.Zero), (again.Data, again.Tail));
        Same(Entries(1, 1, 2), Open(Other).Recovered.Entries);
    }

    private static string FirstSegment => LogSegment.PathIn("/data/store", 1);

    private static T Next<T>(BlockingCollection<T> reports) =>
        reports.TryTake(out var next, Timeout) ? next : throw new TimeoutException("nothing was reported");

    private async Task FillAndCheckpoint(int first)
    {
        Store.Append(Entries(1, first, first + 199, 2_000));
        Assert.True(await Store.Checkpoint(SnapshotAt(Store.Tail)));
    }

    private (ReplicaStore Store, RecoveredReplica Recovered) Open(PartitionId partition) =>
        Node.Open(
            partition,
            new StorageCallbacks
            {
                Persisted = _ => _persisted.Add(partition),
                Failed = Failures.Add,
                CheckpointDue = () => _due.Add(partition),
            }
        );
}
