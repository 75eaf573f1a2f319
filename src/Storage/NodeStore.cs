namespace Failover.Storage;

/// <summary>Connects a <see cref="NodeStore"/> to its node. All must return quickly.</summary>
internal sealed record NodeStoreCallbacks
{
    /// <summary>
    /// Runs an action once the caller has queued all operations that belong together, so that they form one group.
    /// </summary>
    public Action<Action> Defer { get; init; } = action => action();

    /// <summary>Replaces <see cref="Defer"/> while there are several replicas. It may wait briefly for their operations.</summary>
    public Action<Action> DeferShared
    {
        get => field ?? Defer;
        init;
    }

    /// <summary>How long a group's write and sync took. Called on the writer thread.</summary>
    public Action<TimeSpan>? Synced { get; init; }

    /// <summary>Called on the writer thread after a group's <see cref="StorageCallbacks.Persisted"/> calls.</summary>
    public Action? Reported { get; init; }
}

/// <summary>
/// Persists all of a node's replicas with group commit: one writer thread syncs everything that was queued during the
/// previous <c>fdatasync</c> with the next one. One more thread writes checkpoints, and one writes installed snapshots.
/// </summary>
/// <remarks>Thread-safe. Operations on one partition take effect in order. A failed log write fails all replicas.</remarks>
internal sealed partial class NodeStore : IDisposable
{
    /// <summary>How long the writer waits for more new replicas before it lists them in the catalog, and between idle erase steps.</summary>
    private static readonly TimeSpan IdleAfter = TimeSpan.FromMilliseconds(200);

    /// <summary>Guards the queue and the fields up to <see cref="_closing"/>.</summary>
    private readonly Lock _lock = new();
    private readonly SortedSet<int> _stored;
    private List<StoreOperation> _queue = [];
    private bool _isReleased;
    private bool _isDeferred;
    private bool _closing;

    /// <summary>
    /// Wakes the writer. Unlike a monitor, it can be set outside the lock, so the writer does not wake only to wait for
    /// that. It is not disposed, because replicas may still call a closed store.
    /// </summary>
    private readonly AutoResetEvent _wake = new(false);
    private readonly TimedDisk _disk;
    private readonly NodeFiles _files;
    private readonly NodeStoreCallbacks _callbacks;
    private readonly int _groupBytes;
    private readonly Action _release;
    private readonly Thread _writer;
    private readonly Worker _checkpoints = new("failover-checkpoints");
    private readonly Worker _installs = new("failover-installs");

    private NodeStore(TimedDisk disk, NodeFiles files, StorageOptions options, NodeStoreCallbacks callbacks)
    {
        (_disk, _files, _groupBytes, _callbacks) = (disk, files, options.GroupBytes, callbacks);
        _stored = [.. files.Stored.Select(p => p.Value)];
        _release = Release;
        _writer = new Thread(Run) { Name = "failover-log", IsBackground = true };
        _writer.Start();
    }

    /// <inheritdoc cref="NodeFiles.Damage"/>
    public StorageProblem? Damage => _files.Damage;

    /// <inheritdoc cref="NodeFiles.Shortfall"/>
    public StorageProblem? Shortfall => _files.Shortfall;

    /// <summary>The end of the shared log. Read it only after <see cref="Dispose"/>.</summary>
    public LogEnd End => _files.End;

    /// <inheritdoc cref="NodeFiles.TailCut"/>
    public StorageProblem? TailCut => _files.TailCut;

    /// <summary>
    /// The partitions that have a replica, in order. A crash may omit one that was just created and has written nothing;
    /// opening it yields the same id.
    /// </summary>
    public ImmutableArray<PartitionId> Stored
    {
        get
        {
            lock (_lock)
                return [.. _stored.Select(number => new PartitionId(number))];
        }
    }

    /// <summary>The age of the log's sync in flight. It reveals a hung disk, which reports no error.</summary>
    public TimeSpan SyncingFor => _disk.SilentFor;

    /// <inheritdoc cref="TimedDisk.LastSyncTime"/>
    public TimeSpan LastSyncTime => _disk.LastSyncTime;

    /// <summary>Recovers all replicas in a data directory and starts the threads.</summary>
    /// <exception cref="StorageException">
    /// An I/O error. Corruption is reported in <see cref="Damage"/> and <see cref="RecoveredReplica.Problems"/> instead.
    /// </exception>
    public static NodeStore Open(string root, StorageOptions options, NodeStoreCallbacks callbacks, IDisk? disk = null)
    {
        var timed = new TimedDisk(disk ?? LocalDisk.Instance, TimeProvider.System);
        try
        {
            return new NodeStore(timed, NodeFiles.Open(timed, root, options), options, callbacks);
        }
        catch (Exception e) when (StorageException.ShouldWrap(e))
        {
            throw new StorageException("open", root, e.Message, e);
        }
    }

    /// <summary>Opens or creates a replica, and closes the partition's previous store. It waits for the writer thread.</summary>
    /// <exception cref="StorageException">An I/O error, now or earlier.</exception>
    public (ReplicaStore Store, RecoveredReplica Recovered) Open(PartitionId partition, StorageCallbacks callbacks)
    {
        var (session, request) = (new StoreSession(partition, callbacks), new StoreOperation.Open());
        lock (_lock)
        {
            _stored.Add(partition.Value);
            Post(new(session, request));
        }

        try
        {
            ObjectDisposedException.ThrowIf(!request.Done.Task.GetAwaiter().GetResult(), this);
            var recovered = request.Load!();
            return (new ReplicaStore(this, session, recovered), recovered);
        }
        catch (Exception e) when (StorageException.ShouldWrap(e))
        {
            throw new StorageException("open", $"partition {partition}", e.Message, e);
        }
    }

    /// <summary>
    /// Durably deletes a replica, if there is one, and closes its store. A crash leaves the whole replica or none; the next
    /// one gets a new id.
    /// </summary>
    public Task Delete(PartitionId partition)
    {
        var request = new StoreOperation.Delete();
        lock (_lock)
        {
            _stored.Remove(partition.Value);
            Post(new(new StoreSession(partition, null), request));
        }
        return request.Done.Task;
    }

    /// <summary>Drains the queue, cancels running checkpoints and closes the files.</summary>
    public void Dispose()
    {
        lock (_lock)
            _closing = _isReleased = true;
        _wake.Set();

        _writer.Join();
        _files.Dispose();
        _installs.Dispose();
        _checkpoints.Dispose();
    }

    /// <summary>Queues a replica's operation. The writer sees it when <see cref="NodeStoreCallbacks.Defer"/> says so.</summary>
    internal void Enqueue(StoreOperation operation)
    {
        bool isShared;
        lock (_lock)
        {
            if (!TryAdd(operation) || _isDeferred)
                return;
            (_isDeferred, isShared) = (true, _stored.Count > 1);
        }
        (isShared ? _callbacks.DeferShared : _callbacks.Defer)(_release);
    }

    private void Post(StoreOperation operation)
    {
        lock (_lock)
            _isReleased |= TryAdd(operation);
        _wake.Set();
    }

    private bool TryAdd(StoreOperation operation)
    {
        if (_closing && operation.What is not StoreOperation.Installed)
        {
            RequestOf(operation)?.Done.TrySetResult(false);
            return false;
        }
        _queue.Add(operation);
        return true;
    }

    private void Release()
    {
        lock (_lock)
            (_isDeferred, _isReleased) = (false, _queue.Count > 0);
        _wake.Set();
    }

    /// <summary>Waits without spinning, which a BlockingCollection would do, and swaps the queue for an empty list.</summary>
    /// <param name="batch">Stays empty if it is time to list new replicas, or to erase obsolete log content.</param>
    /// <returns>False once the store is closed and everything is done.</returns>
    private bool Take(ref List<StoreOperation> batch)
    {
        var hasIdleWork = (_files.HasUnlisted || _files.HasObsolete) && _failure is null;
        do
        {
            lock (_lock)
            {
                if (_isReleased)
                {
                    (batch, _queue, _isReleased) = (_queue, batch, false);
                    return true;
                }

                if (_closing && _held.Count == 0)
                    return false;
            }
        } while (_wake.WaitOne(hasIdleWork ? IdleAfter : Timeout.InfiniteTimeSpan));
        return true;
    }

    private static StoreOperation.Request? RequestOf(StoreOperation operation) =>
        operation.What as StoreOperation.Request ?? (operation.What as StoreOperation.Written)?.Checkpoint;
}
