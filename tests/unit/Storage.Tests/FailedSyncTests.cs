using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>A sync fails, the process restarts and reads the page cache, and later the power fails.</summary>
public sealed class FailedSyncTests
{
    private static readonly StorageOptions Options = new(SegmentBytes: 16 << 10);
    private static readonly PartitionId Partition = new(0);

    private readonly Random _random = new(1);
    private readonly SimulatedDisk _disk = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_frame_that_a_restart_finds_is_on_disk(int failures)
    {
        var (files, _) = Open(_disk);
        files.Add(Partition, Entry(1, 1));
        files.Commit();
        _disk.FailsSync = _ => _random;
        files.Add(Partition, Entry(1, 2, valueLength: 8_000));
        Assert.Throws<SyncFailureException>(() => files.Commit());
        for (var restart = 1; restart < failures; restart++)
            Assert.Throws<SyncFailureException>(() => Open(_disk));
        _disk.FailsSync = null;

        Assert.Equal(At(1, 2), Open(_disk).Replica.Tail);

        Assert.Equal(At(1, 2), Open(_disk.AfterPowerFailure(_random)).Replica.Tail);
    }

    [Fact]
    public void A_vote_whose_sync_failed_is_not_found_by_a_restart()
    {
        const string path = "/data/acceptor";
        new DurableFile(path, _disk).Save([1]);
        _disk.FailsSync = _ => _random;
        Assert.Throws<StorageException>(() => new DurableFile(path, _disk).Save([2]));
        _disk.FailsSync = null;

        Assert.Equal([1], new DurableFile(path, _disk).Load());
        Assert.Equal([1], new DurableFile(path, _disk.AfterPowerFailure(_random)).Load());
    }

    private static (NodeFiles Files, RecoveredReplica Replica) Open(SimulatedDisk disk)
    {
        var files = NodeFiles.Open(disk, "/data", Options);
        return (files, files.Load(Partition)());
    }
}
