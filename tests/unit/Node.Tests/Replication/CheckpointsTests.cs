using Akka.Actor;
using Failover.Core.Store;
using Failover.Node.Configuration;
using Failover.Node.Replication;
using static Failover.Fixtures.StorageSamples;

namespace Failover.Node.Tests.Replication;

public sealed class CheckpointsTests : ReplicaStoreStories
{
    private long SnapshotBytes => Disk.List("/data/store", SnapshotFile.Extension).Sum(Disk.LengthOf);

    [Fact]
    public async Task A_snapshot_of_data_that_was_deleted_before_a_restart_is_replaced()
    {
        Open();
        Store.Append(Entries(1, 1, 1), committed: 1);
        Assert.True(await Store.Checkpoint(SnapshotAt(At(1, 1), keys: 100_000)));
        var recovered = Reopen();
        Assert.InRange(SnapshotBytes, 2 << 20, long.MaxValue);
        var options = new ReplicaOptions { Self = new(new NodeId("app1"), recovered.Data), Partition = new(0) };
        var emptied = new Replica(options, recovered.Snapshot with { Entries = StoredMap.Empty }, []);
        using var system = ActorSystem.Create("checkpoints");
        using var owner = Inbox.Create(system);

        new Checkpoints(emptied, Store, new CheckpointPolicy(null), owner.Receiver).StartIfDue();

        Assert.Equal(new Checkpoints.Ended(null), await owner.ReceiveAsync(TimeSpan.FromSeconds(30)));
        Assert.InRange(SnapshotBytes, 1, 1 << 10);
    }
}
