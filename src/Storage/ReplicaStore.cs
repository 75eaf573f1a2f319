using System.Runtime.InteropServices;
using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>Called on the node's writer thread; they must return quickly.</summary>
internal sealed record StorageCallbacks
{
    /// <summary>
    /// Appends and truncations are durable, and the log ends at this position. Called once per group commit.
    /// </summary>
    public required Action<Position> Persisted { get; init; }

    /// <summary>An I/O error occurred. Called at most once; nothing is persisted or reported afterwards.</summary>
    public required Action<StorageException> Failed { get; init; }

    /// <summary>The replica keeps old segments of the shared log alive, and should take a checkpoint.</summary>
    public Action? CheckpointDue { get; init; }
}

/// <summary>One replica's access to the <see cref="NodeStore"/>. Calls queue an operation and return immediately.</summary>
/// <remarks>
/// Operations come from one thread at a time and take effect in order. <see cref="LogBytesSinceSnapshot"/> and
/// <see cref="SyncingFor"/> are thread-safe. After a failure or once the store is closed, operations are ignored and never
/// acknowledged.
/// </remarks>
internal sealed class ReplicaStore(NodeStore node, StoreSession session, RecoveredReplica recovered) : IDisposable
{
    private readonly StoreTail _tail = new(recovered);

    /// <summary>The end of the log after all queued operations.</summary>
    public Position Tail => _tail.Position;

    public long LogBytesSinceSnapshot => session.BytesSinceSnapshot;

    /// <summary><see cref="NodeFiles.SnapshotBytes"/> when the store was opened.</summary>
    public long InitialSnapshotBytes => session.InitialSnapshotBytes;

    /// <inheritdoc cref="NodeStore.SyncingFor"/>
    public TimeSpan SyncingFor => node.SyncingFor;

    /// <inheritdoc cref="NodeStore.LastSyncTime"/>
    public TimeSpan LastSyncTime => node.LastSyncTime;

    /// <exception cref="ArgumentException">The entries are not contiguous with the log.</exception>
    /// <param name="committed">See <see cref="ReplicaEffect.Append.Committed"/>.</param>
    public void Append(ImmutableArray<LogEntry> entries, long committed = 0)
    {
        _tail.Append(entries, committed);
        node.Enqueue(new(session, ImmutableCollectionsMarshal.AsArray(entries)!, Tail, committed));
    }

    /// <summary>Releases the memory of committed entries, which the next append would do otherwise.</summary>
    public void Commit(long sequence) => _tail.Commit(sequence);

    /// <summary>Discards the entries after <paramref name="sequence"/>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">Some of them are committed.</exception>
    public void TruncateAfter(long sequence)
    {
        if (_tail.TruncateAfter(sequence))
            node.Enqueue(new(session, new LogMark(IsTruncation: true, sequence), Tail));
    }

    /// <summary>Replaces all data with <paramref name="snapshot"/>, whose position becomes the tail.</summary>
    public void Install(Snapshot snapshot)
    {
        _tail.Install(snapshot.At);
        node.Enqueue(new(session, snapshot));
    }

    /// <summary>Writes a snapshot in the background, then deletes the log segments that no replica needs any more.</summary>
    /// <returns>
    /// False if <see cref="Install"/> superseded it, or the store is closed. A failure does not affect the log, and the
    /// caller may retry.
    /// </returns>
    /// <exception cref="ArgumentOutOfRangeException">The snapshot is ahead of the log or behind the commit position.</exception>
    public Task<bool> Checkpoint(Snapshot snapshot)
    {
        var request = new StoreOperation.Checkpoint(snapshot, _tail.Checkpoint(snapshot.At));
        node.Enqueue(new(session, request));
        return request.Done.Task;
    }

    /// <summary>Closes the store after the queued operations, without waiting for them. The replica stays on disk.</summary>
    public void Dispose() => node.Enqueue(new(session, new StoreOperation.Close()));
}
