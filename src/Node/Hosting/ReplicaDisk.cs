using System.Globalization;
using Akka.Actor;
using Failover.Core.Replication;
using Failover.Node.Metrics;

namespace Failover.Node.Hosting;

/// <summary>Opens and deletes this node's replicas, and routes the storage's reports to their actors.</summary>
/// <remarks>Thread-safe. Calls for one partition take effect in order.</remarks>
internal sealed class ReplicaDisk(NodeSettings settings, NodeDirectory disk, FailoverMetrics metrics)
{
    private readonly Dictionary<PartitionId, ReplicaStore> _open = [];
    private Task _deletions = Task.CompletedTask;

    /// <summary>The partitions that have a replica on disk, in order; none in memory mode.</summary>
    public ImmutableArray<PartitionId> Stored =>
        settings.Replication.Durable
            ?
            [
                .. Directory
                    .GetDirectories(disk.Root, "partition-*")
                    .Select(path => Path.GetFileName(path)["partition-".Length..])
                    .Where(number => number.All(char.IsAsciiDigit))
                    .Select(number => int.Parse(number, CultureInfo.InvariantCulture))
                    .Order()
                    .Select(number => new PartitionId(number)),
            ]
            : [];

    /// <summary>
    /// Recovers or creates a replica, and closes the partition's previous store. It may wait for the disk, so do not call
    /// it on an event loop.
    /// </summary>
    /// <returns>The store (null in memory mode), its content, and a callback that takes the replica's actor.</returns>
    public (ReplicaStore? Store, Recovered Recovered, Action<IActorRef> Attach) Open(PartitionId partition)
    {
        if (!settings.Replication.Durable)
        {
            // Memory is lost with the process: each process's replica is another one.
            var empty = new Recovered(new DataId(Guid.NewGuid()), Snapshot.Empty, [], [], null);
            return (null, empty, _ => { });
        }

        // Nothing is written, so nothing is answered, before the actor exists.
        IActorRef actor = ActorRefs.Nobody;
        var callbacks = new StorageCallbacks
        {
            Persisted = through =>
                Volatile.Read(ref actor).Tell(new ReplicaInput.Persisted(through), ActorRefs.NoSender),
            Failed = failed =>
                Volatile.Read(ref actor).Tell(new ReplicaInput.StorageFailed(failed.Message), ActorRefs.NoSender),
            Synced = metrics.LogFsync,
        };
        Task.WhenAny(Volatile.Read(ref _deletions)).Wait();
        lock (_open)
        {
            _open.GetValueOrDefault(partition)?.Dispose();
            var (store, recovered) = ReplicaStore.Open(disk.Partition(partition), new StorageOptions(), callbacks);
            _open[partition] = store;
            return (store, recovered, started => Volatile.Write(ref actor, started));
        }
    }

    /// <summary>
    /// Durably deletes a replica, if there is one, without blocking the caller. Its store is closed and ignores further
    /// operations. A crash leaves the whole replica or none; the next <see cref="Open"/> creates one with a new id.
    /// </summary>
    public Task Delete(PartitionId partition)
    {
        lock (_open)
        {
            _open.Remove(partition, out var store);
            return _deletions = _deletions.ContinueWith(
                _ =>
                {
                    store?.Dispose();
                    var path = disk.Partition(partition);
                    if (!Directory.Exists(path))
                        return;
                    var trash = $"{path}.deleted-{Guid.NewGuid():N}";
                    Directory.Move(path, trash);
                    LocalDisk.Instance.SyncDirectory(disk.Root);
                    Directory.Delete(trash, recursive: true);
                },
                TaskScheduler.Default
            );
        }
    }
}
