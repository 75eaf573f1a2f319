using System.Diagnostics;
using System.Runtime.InteropServices;
using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>A store's news for its owner. All are called on the store's own thread and must return quickly.</summary>
internal sealed record StorageCallbacks
{
    /// <summary>
    /// The log on disk now ends at this position: everything up to it survives a power failure, and what a truncation
    /// took back is gone for good. Called once for each group.
    /// </summary>
    public required Action<Position> Persisted { get; init; }

    /// <summary>The disk refused. Called at most once; nothing is persisted or reported after it.</summary>
    public required Action<StorageException> Failed { get; init; }

    /// <summary>How long a group's write and sync took.</summary>
    public Action<TimeSpan>? Synced { get; init; }
}

/// <summary>
/// Keeps one replica's log and snapshot on disk. Calls return at once; a thread of its own writes what has gathered
/// while the last group was synced as the next group, with one <c>fdatasync</c>.
/// </summary>
/// <remarks>
/// One owner calls, one call at a time; the effects come in the order of the calls. Any thread may read
/// <see cref="LogBytesSinceSnapshot"/> and <see cref="SyncingFor"/>. After a failure calls are ignored: what they asked
/// for is never acknowledged.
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
    private CancellationTokenSource _overtaken = new();
    private Task _checkpoint = Task.CompletedTask;

    /// <summary>Where the log ends with what was written last, committed or not.</summary>
    private Position _pendingTail;
    private long _pendingCommitted;

    private bool _closing;

    /// <summary>Since when a group has been written and synced; 0 while none is.</summary>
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

    /// <summary>Where the log ends once everything asked for is done.</summary>
    public Position Tail => _tail.Position;

    /// <summary>How far the log has outgrown its snapshot.</summary>
    public long LogBytesSinceSnapshot => _files.BytesSinceSnapshot;

    /// <summary>For how long the disk has owed the answer to one group. A disk that hangs gives no error.</summary>
    public TimeSpan SyncingFor =>
        Volatile.Read(ref _syncingSince) is var since and not 0 ? Stopwatch.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Reads a replica's directory, or creates it, and gets ready to write.</summary>
    /// <exception cref="StorageException">The disk refused. Damage is no exception: see <see cref="Recovered.Problems"/>.</exception>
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
        catch (Exception e) when (StorageException.IsMissingFor(e))
        {
            throw new StorageException("open", directory, e.Message, e);
        }
    }

    /// <exception cref="ArgumentException">The entries do not follow the log's tail and each other.</exception>
    /// <param name="committed">See <see cref="ReplicaEffect.Append.Committed"/>.</param>
    public void Append(ImmutableArray<LogEntry> entries, long committed = 0)
    {
        _tail.Append(entries);
        Enqueue(ImmutableCollectionsMarshal.AsArray(entries)!, committed);
    }

    /// <summary>Takes back all entries behind <paramref name="sequence"/>; none is ever read again once this is persisted.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The newest snapshot already contains what is to be taken back.</exception>
    public void TruncateAfter(long sequence)
    {
        if (_tail.TruncateAfter(sequence))
            Enqueue(sequence);
    }

    /// <summary>Replaces everything held by <paramref name="snapshot"/>: its position is the new tail.</summary>
    public void Install(Snapshot snapshot)
    {
        _tail.Install(snapshot.At);
        Enqueue(snapshot);
    }

    /// <summary>Writes the state at a position already appended, beside the appends, then drops the log it covers.</summary>
    /// <returns>
    /// Whether it took effect: not when an installed snapshot overtook it. When it fails the log goes on, and a later
    /// checkpoint may succeed.
    /// </returns>
    /// <exception cref="ArgumentOutOfRangeException">The snapshot is ahead of the log or older than the last one.</exception>
    public Task<bool> Checkpoint(Snapshot snapshot)
    {
        _tail.Checkpoint(snapshot.At);
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Enqueue(new CheckpointOrder(snapshot, done));
        return done.Task;
    }

    /// <summary>Finishes what was asked for, but for a checkpoint, and closes the files.</summary>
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

    /// <param name="Tail">Where the log ends once it is done.</param>
    /// <param name="What">Entries to append, a sequence to truncate after, a snapshot to install, or a checkpoint.</param>
    /// <param name="Committed">Entries up to here are committed once it is done; 0: nothing new is known.</param>
    private readonly record struct Operation(Position Tail, object What, long Committed);

    private sealed record CheckpointOrder(Snapshot Snapshot, TaskCompletionSource<bool> Done);

    private void Enqueue(object what, long committed = 0)
    {
        lock (_queue)
        {
            _queue.Enqueue(new Operation(_tail.Position, what, committed));
            System.Threading.Monitor.Pulse(_queue);
        }
    }

    /// <summary>Waits for the next operation. It sleeps at once: a blocking collection would look again many times first.</summary>
    /// <param name="more">Whether another one waits behind it.</param>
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
        // Whatever it is, the owner must learn that nothing will be acknowledged any more. An escaped exception would end
        // the process and with it the partitions that are well.
        catch (Exception e)
        {
            _callbacks.Failed(e as StorageException ?? new StorageException("write", "the log", e.Message, e));
            (current.What as CheckpointOrder)?.Done.TrySetException(e);
            while (TryTake(out var ignored, out _))
                (ignored.What as CheckpointOrder)?.Done.SetException(e);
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
            case CheckpointOrder order:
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

    private void StartCheckpoint(CheckpointOrder order)
    {
        var write = _files.Checkpoint(order.Snapshot);
        var overtaken = _overtaken.Token;
        _checkpoint = _checkpoint.ContinueWith(
            _ =>
            {
                try
                {
                    write(overtaken);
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

    /// <summary>It is of no use any more, and must not compete for the disk.</summary>
    private void StopCheckpoint()
    {
        _overtaken.Cancel();
        _checkpoint.Wait();
        _overtaken = new CancellationTokenSource();
    }
}
