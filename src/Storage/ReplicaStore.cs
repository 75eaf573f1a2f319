using System.Diagnostics;
using System.Runtime.InteropServices;
using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>Called on the store's writer thread; they must return quickly.</summary>
internal sealed record StorageCallbacks
{
    /// <summary>
    /// Appends and truncations are durable, and the log ends at this position. Called once per group commit.
    /// </summary>
    public required Action<Position> Persisted { get; init; }

    /// <summary>An I/O error occurred. Called at most once; nothing is persisted or reported afterwards.</summary>
    public required Action<StorageException> Failed { get; init; }

    /// <summary>How long a group's write and sync took.</summary>
    public Action<TimeSpan>? Synced { get; init; }
}

/// <summary>
/// Persists one replica's log and snapshot with group commit: calls return immediately, and a writer thread syncs
/// everything that was queued during the previous <c>fdatasync</c> with the next one.
/// </summary>
/// <remarks>
/// Operations come from one thread at a time and take effect in order. <see cref="LogBytesSinceSnapshot"/> and
/// <see cref="SyncingFor"/> are thread-safe. After a failure, operations are ignored and never acknowledged.
/// </remarks>
internal sealed class ReplicaStore : IDisposable
{
    /// <summary>Also the lock for itself and for <see cref="_closing"/>.</summary>
    private readonly Queue<Operation> _queue = [];
    private readonly PartitionFiles _files;
    private readonly StorageCallbacks _callbacks;
    private readonly int _groupBytes;
    private readonly StoreTail _tail;
    private readonly Thread _writer;
    private CancellationTokenSource _superseded = new();
    private Task _checkpoint = Task.CompletedTask;

    /// <summary>The end of the log, including records that are not synced yet.</summary>
    private Position _pendingTail;
    private long _pendingCommitted;

    private bool _closing;

    /// <summary>When the group commit in flight started; 0 if there is none.</summary>
    private long _syncingSince;

    private ReplicaStore(
        PartitionFiles files,
        Recovered recovered,
        string name,
        int groupBytes,
        StorageCallbacks callbacks
    )
    {
        (_files, _groupBytes, _callbacks) = (files, groupBytes, callbacks);
        _tail = new StoreTail(recovered);
        _writer = new Thread(Run) { Name = $"log {name}", IsBackground = true };
        _writer.Start();
    }

    /// <summary>The end of the log after all queued operations.</summary>
    public Position Tail => _tail.Position;

    public long LogBytesSinceSnapshot => _files.BytesSinceSnapshot;

    /// <summary>The age of the group commit in flight. It reveals a hung disk, which reports no error.</summary>
    public TimeSpan SyncingFor =>
        Volatile.Read(ref _syncingSince) is var since and not 0 ? Stopwatch.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Recovers or creates a replica's directory and starts the writer thread.</summary>
    /// <exception cref="StorageException">
    /// An I/O error. Corruption is reported in <see cref="Recovered.Problems"/> instead.
    /// </exception>
    public static (ReplicaStore Store, Recovered Recovered) Open(
        string directory,
        StorageOptions options,
        StorageCallbacks callbacks,
        IDisk? disk = null
    )
    {
        try
        {
            var (files, recovered) = PartitionFiles.Open(disk ?? LocalDisk.Instance, directory, options);
            var name = Path.GetFileName(directory);
            return (new ReplicaStore(files, recovered, name, options.GroupBytes, callbacks), recovered);
        }
        catch (Exception e) when (StorageException.ShouldWrap(e))
        {
            throw new StorageException("open", directory, e.Message, e);
        }
    }

    /// <exception cref="ArgumentException">The entries are not contiguous with the log.</exception>
    /// <param name="committed">See <see cref="ReplicaEffect.Append.Committed"/>.</param>
    public void Append(ImmutableArray<LogEntry> entries, long committed = 0)
    {
        _tail.Append(entries);
        Enqueue(ImmutableCollectionsMarshal.AsArray(entries)!, committed);
    }

    /// <summary>Discards the entries after <paramref name="sequence"/>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The latest snapshot covers some of them.</exception>
    public void TruncateAfter(long sequence)
    {
        if (_tail.TruncateAfter(sequence))
            Enqueue(sequence);
    }

    /// <summary>Replaces all data with <paramref name="snapshot"/>, whose position becomes the tail.</summary>
    public void Install(Snapshot snapshot)
    {
        _tail.Install(snapshot.At);
        Enqueue(snapshot);
    }

    /// <summary>Writes a snapshot in the background, then deletes the log segments that it covers.</summary>
    /// <returns>
    /// False if <see cref="Install"/> superseded it. A failure does not affect the log, and the caller may retry.
    /// </returns>
    /// <exception cref="ArgumentOutOfRangeException">The snapshot is ahead of the log or older than the last one.</exception>
    public Task<bool> Checkpoint(Snapshot snapshot)
    {
        _tail.Checkpoint(snapshot.At);
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Enqueue(new CheckpointRequest(snapshot, done));
        return done.Task;
    }

    /// <summary>Drains the queue, cancels a running checkpoint and closes the files.</summary>
    public void Dispose()
    {
        lock (_queue)
        {
            _closing = true;
            System.Threading.Monitor.Pulse(_queue);
        }

        _writer.Join();
        StopCheckpoint();
        _files.Dispose();
    }

    /// <param name="Tail">The end of the log after this operation.</param>
    /// <param name="What">Entries to append, a sequence to truncate after, a snapshot to install, or a checkpoint.</param>
    /// <param name="Committed">The commit position after this operation; 0 if unchanged.</param>
    private readonly record struct Operation(Position Tail, object What, long Committed);

    private sealed record CheckpointRequest(Snapshot Snapshot, TaskCompletionSource<bool> Done);

    private void Enqueue(object what, long committed = 0)
    {
        lock (_queue)
        {
            _queue.Enqueue(new Operation(_tail.Position, what, committed));
            System.Threading.Monitor.Pulse(_queue);
        }
    }

    /// <summary>Waits for the next operation without spinning, which a BlockingCollection would do.</summary>
    /// <param name="more">Whether another operation is queued.</param>
    /// <returns>False once the store is closed and everything is done.</returns>
    private bool TryTake(out Operation operation, out bool more)
    {
        lock (_queue)
        {
            while (_queue.Count == 0 && !_closing)
                System.Threading.Monitor.Wait(_queue);
            var any = _queue.TryDequeue(out operation);
            more = _queue.Count > 0;
            return any;
        }
    }

    /// <summary>The writer thread.</summary>
    private void Run()
    {
        Operation current = default;
        try
        {
            while (TryTake(out current, out var more))
            {
                Perform(current);
                if (!more || _files.PendingBytes >= _groupBytes)
                    Commit();
            }
        }
        // The owner must learn of any failure. An unhandled exception would take down the healthy partitions too.
        catch (Exception e)
        {
            _callbacks.Failed(e as StorageException ?? new StorageException("write", "the log", e.Message, e));
            (current.What as CheckpointRequest)?.Done.TrySetException(e);
            while (TryTake(out var ignored, out _))
                (ignored.What as CheckpointRequest)?.Done.SetException(e);
        }
    }

    private void Perform(Operation operation)
    {
        switch (operation.What)
        {
            case LogEntry[] entries:
                foreach (var entry in entries)
                {
                    _files.Add(entry);
                    _pendingTail = entry.Position;
                    if (_files.PendingBytes >= _groupBytes)
                        Commit();
                }
                _pendingCommitted = operation.Committed;
                break;
            case long truncateAfter:
                _files.AddTruncation(truncateAfter);
                _pendingTail = operation.Tail;
                break;
            case Snapshot snapshot:
                Commit();
                StopCheckpoint();
                _files.Install(snapshot);
                _pendingCommitted = 0;
                _callbacks.Persisted(operation.Tail);
                break;
            case CheckpointRequest order:
                Commit();
                StartCheckpoint(order);
                break;
            default:
                throw new UnreachableException($"Unhandled operation: {operation}");
        }
    }

    private void Commit()
    {
        if (_files.PendingBytes == 0)
            return;
        if (_pendingCommitted > 0)
            _files.AddCommitted(_pendingCommitted);
        _pendingCommitted = 0;
        var started = Stopwatch.GetTimestamp();
        Volatile.Write(ref _syncingSince, started);
        _files.Commit();
        Volatile.Write(ref _syncingSince, 0);
        _callbacks.Synced?.Invoke(Stopwatch.GetElapsedTime(started));
        _callbacks.Persisted(_pendingTail);
    }

    private void StartCheckpoint(CheckpointRequest order)
    {
        var write = _files.Checkpoint(order.Snapshot);
        var superseded = _superseded.Token;
        _checkpoint = _checkpoint.ContinueWith(
            _ =>
            {
                try
                {
                    write(superseded);
                    order.Done.SetResult(true);
                }
                catch (OperationCanceledException)
                {
                    order.Done.SetResult(false);
                }
                catch (Exception e)
                {
                    order.Done.SetException(e);
                }
            },
            CancellationToken.None,
            TaskContinuationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Cancels an obsolete checkpoint and waits for it.</summary>
    private void StopCheckpoint()
    {
        _superseded.Cancel();
        _checkpoint.Wait();
        _superseded = new CancellationTokenSource();
    }
}
