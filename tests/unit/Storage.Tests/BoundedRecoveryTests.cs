using Failover.Core.Memory;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Storage;
using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

public sealed class BoundedRecoveryTests
{
    private static readonly PartitionId[] Partitions = [.. Enumerable.Range(0, 16).Select(p => new PartitionId(p))];

    private readonly SimulatedDisk _disk = new();

    [Fact]
    public void All_replicas_together_keep_no_more_of_the_log_than_the_budget_allows()
    {
        using (var files = Create())
        {
            foreach (var partition in Partitions)
                Write(files, partition, last: 200);
        }

        var loading = new LoadProgress(new MemoryBudget(3_200_000));
        using var recovered = NodeFiles.Open(_disk, "/data", new() { Loading = loading });

        var replicas = Array.ConvertAll(Partitions, partition => recovered.Load(partition)());
        Assert.All(replicas, replica => Assert.Equal(At(1, 200), replica.Snapshot.At));
        Assert.InRange(replicas.Sum(r => r.Entries.Sum(e => e.Size)), 50_000, 2 * loading.Memory.Budget[MemoryUse.Log]);
        Assert.InRange(loading.Fraction, 0.1, 1);
    }

    /// <summary>Each partition may have had all of the node's memory when its snapshot was taken.</summary>
    [Fact]
    public void Snapshots_are_read_in_the_order_in_which_the_log_reaches_them()
    {
        using (var files = Create())
        {
            foreach (var partition in Partitions.Reverse())
            {
                var install = files.Install(partition, SnapshotAt(At(1, 10)));
                install.Write();
                install.Finish();
                Write(files, partition, last: 11, first: 11);
            }
        }

        var read = new List<string>();
        _disk.Read = read.Add;
        NodeFiles.Open(_disk, "/data", new()).Dispose();

        Assert.Equal(
            Partitions.Reverse().Select(partition => $"partition-{partition}"),
            read.Where(path => path.EndsWith(".snapshot", StringComparison.Ordinal))
                .Select(path => Path.GetFileName(path).Split('.')[0])
                .Distinct()
        );
    }

    [Fact]
    public void A_snapshot_remembers_that_sessions_were_evicted()
    {
        var snapshot = TypedSnapshot() with
        {
            Sessions = [EvictedSessions.Marker(At(1, 2)), new("c", 0, At(1, 3), [], default)],
        };
        new SnapshotFile(default, 1, snapshot).Write(_disk, "/snapshot");

        var table = new SessionTable(
            ReplicaOptions.DefaultSessionCapacity,
            SnapshotFile.Read(_disk, "/snapshot").Snapshot.Sessions
        );

        Assert.Equal(2, table.Snapshot().Length);
        Assert.Equal(CommandResult.SessionExpired.Instance, table.Find(new("gone", 1, 0, Since: At(1, 1)), 0));
        Assert.Null(table.Find(new("new", 1, 0, Since: At(1, 3)), 0));
    }

    private NodeFiles Create()
    {
        var files = NodeFiles.Open(_disk, "/data", new());
        Array.ForEach(Partitions, partition => files.Load(partition)());
        return files;
    }

    private static void Write(NodeFiles files, PartitionId partition, int last, int first = 1)
    {
        foreach (var entry in Entries(1, first, last, valueLength: 1_000))
            files.Add(partition, entry);
        files.Add(partition, new LogMark(IsTruncation: false, last));
        files.Commit();
    }
}
