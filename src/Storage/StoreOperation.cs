using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>One opening of a replica. Only the writer thread changes it.</summary>
/// <param name="callbacks">Null if the store acts on its own behalf.</param>
internal sealed class StoreSession(PartitionId partition, StorageCallbacks? callbacks)
{
    private long _bytesSinceSnapshot;

    public PartitionId Partition => partition;

    public StorageCallbacks? Callbacks => callbacks;

    public StorageException? Failure { get; set; }

    /// <summary>Set once, before the replica's store exists.</summary>
    public long InitialSnapshotBytes { get; set; }

    /// <summary>Thread-safe.</summary>
    public long BytesSinceSnapshot
    {
        get => Volatile.Read(ref _bytesSinceSnapshot);
        set => Volatile.Write(ref _bytesSinceSnapshot, value);
    }
}

/// <summary>Work for the writer thread.</summary>
/// <param name="What">
/// Entries to append, a <see cref="LogMark"/> that truncates, a snapshot to install, or one of the nested records.
/// </param>
/// <param name="Tail">The end of the log after this operation.</param>
/// <param name="Committed">The commit position after this operation; 0 if unchanged.</param>
internal readonly record struct StoreOperation(
    StoreSession Session,
    object What,
    Position Tail = default,
    long Committed = 0
)
{
    /// <summary>An operation that somebody waits for.</summary>
    public abstract record Request
    {
        public TaskCompletionSource<bool> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public sealed record Open : Request
    {
        /// <summary>Set before <see cref="Request.Done"/> completes.</summary>
        public Func<RecoveredReplica>? Load { get; set; }
    }

    public sealed record Close;

    public sealed record Delete : Request;

    /// <param name="Tail">The entries after the snapshot.</param>
    public sealed record Checkpoint(Snapshot Snapshot, LogEntry[] Tail) : Request;

    /// <summary>A worker has written a checkpoint.</summary>
    public sealed record Written(SnapshotJob Job, Checkpoint Checkpoint);

    /// <summary>A worker has written an installed snapshot, or failed to.</summary>
    public sealed record Installed(SnapshotJob Job, Exception? Failure);
}
