using Akka.Actor;
using Failover.Core.Replication;
using Failover.Core.Store.Pages;
using Failover.Node.Metrics;
using Failover.Node.Replication;

namespace Failover.Node.Hosting;

/// <summary>Opens and deletes this node's replicas, and routes the storage's reports to their actors.</summary>
/// <remarks>Thread-safe. Calls for one partition take effect in order.</remarks>
internal sealed partial class ReplicaDisk : IDisposable
{
    private readonly NodeDirectory _disk;
    private readonly LocalRoutes _local;

    /// <summary>Null in memory mode.</summary>
    private readonly NodeStore? _store;

    /// <summary>The reports of one group commit. Only the writer thread uses it.</summary>
    private readonly List<(PartitionId Partition, IActorRef Actor, Position Through)> _persisted = [];

    /// <summary>Recovers all replicas on disk, and keeps each in memory until it is opened or deleted.</summary>
    /// <exception cref="StorageException">The files cannot be read.</exception>
    /// <exception cref="InsufficientMemoryException">The data does not fit into memory.</exception>
    public ReplicaDisk(
        NodeSettings settings,
        NodeDirectory disk,
        FailoverMetrics metrics,
        LocalRoutes local,
        PagePool? pages,
        LoadProgress loading,
        ILogger log
    )
    {
        (_disk, _local) = (disk, local);
        if (!settings.Replication.Durable || !settings.HasData)
            return;
        var callbacks = new NodeStoreCallbacks { Synced = metrics.LogFsync, Reported = Deliver };
        // After the sends: the writer may preempt the loop, and the standbys' syncs are on the longer path.
        if (local.Loop is { } loop)
            callbacks = callbacks with { Defer = loop.AfterSends, DeferShared = loop.WhenIdle };
        try
        {
            var options = new StorageOptions(LogBytes: settings.Replication.SnapshotAfter.PinnedLogBytes)
            {
                Pages = pages,
                Loading = loading,
                ExpectedEnd = disk.LogEnd,
            };
            _store = NodeStore.Open(disk.Root, options, callbacks);
        }
        catch (OutOfMemoryException)
        {
            throw new InsufficientMemoryException($"failover.data-dir = {disk.Root}: {loading.TooLarge}");
        }

        if (_store.Damage is { } damage)
            LogDataLost(log, damage);
        if (_store.Shortfall is { } shortfall)
        {
            LogShortfall(log, shortfall);
            disk.ForgetLogEnd();
        }
        else if (_store.TailCut is { } cut)
        {
            LogTailCut(log, cut);
        }
    }

    /// <inheritdoc cref="NodeStore.Stored"/>
    public ImmutableArray<PartitionId> Stored => _store?.Stored ?? [];

    /// <summary>
    /// Opens or creates a replica, and closes the partition's previous store. It may wait for the disk, so do not call it
    /// on an event loop.
    /// </summary>
    /// <returns>The store (null in memory mode), its content, and a callback that takes the replica's actor.</returns>
    public (ReplicaStore? Store, RecoveredReplica Recovered, Action<IActorRef> Attach) Open(PartitionId partition)
    {
        if (_store is null)
        {
            // The data is lost with the process, so each process's replica gets a new id.
            var empty = new RecoveredReplica(new DataId(Guid.NewGuid()), Snapshot.Empty, [], [], null);
            return (null, empty, _ => { });
        }

        // No callback runs before the actor exists, because only the actor writes.
        IActorRef actor = ActorRefs.Nobody;
        var callbacks = new StorageCallbacks
        {
            Persisted = through => _persisted.Add((partition, Volatile.Read(ref actor), through)),
            Failed = failed => Tell(new ReplicaInput.StorageFailed(failed.Message)),
            CheckpointDue = () => Tell(new CheckpointDue()),
        };
        var (store, recovered) = _store.Open(partition, callbacks);
        return (store, recovered, started => Volatile.Write(ref actor, started));

        void Tell(object message) => Volatile.Read(ref actor).Tell(message, ActorRefs.NoSender);
    }

    /// <summary>
    /// Durably deletes a replica, if there is one, without blocking the caller. Its store is closed and ignores further
    /// operations. A crash leaves the whole replica or none; the next <see cref="Open"/> creates one with a new id.
    /// </summary>
    public Task Delete(PartitionId partition) => _store?.Delete(partition) ?? Task.CompletedTask;

    public void Dispose()
    {
        if (_store is null)
            return;
        _store.Dispose();
        _disk.NoteLogEnd(_store.End);
    }

    /// <summary>Wakes the event loop once for the whole group.</summary>
    private void Deliver()
    {
        var group = _persisted.ToArray();
        _persisted.Clear();
        if (_local.Loop is { } loop)
            loop.Post(TellAll);
        else
            TellAll();

        void TellAll()
        {
            foreach (var (partition, actor, through) in group)
            {
                var input = new ReplicaInput.Persisted(through);
                if (
                    _local.Loop is { IsCurrent: true }
                    && _local.Replicas[partition.Value] is { } replica
                    && replica.Is(actor)
                )
                    replica.AtEndOfTurn(input);
                else
                    actor.Tell(input, ActorRefs.NoSender);
            }
        }
    }

    [LoggerMessage(
        EventId = 60,
        Level = LogLevel.Error,
        Message = "this node's log is corrupt and was moved aside ({Problem}); its replicas start empty and resynchronize"
    )]
    private static partial void LogDataLost(ILogger log, StorageProblem problem);

    [LoggerMessage(
        EventId = 61,
        Level = LogLevel.Information,
        Message = "the last write in the log is incomplete and was set aside ({Cut})"
    )]
    private static partial void LogTailCut(ILogger log, StorageProblem cut);

    [LoggerMessage(
        EventId = 62,
        Level = LogLevel.Error,
        Message = "this node's log has lost writes since its graceful shutdown ({Problem}); its replicas are out of sync until they catch up"
    )]
    private static partial void LogShortfall(ILogger log, StorageProblem problem);
}
