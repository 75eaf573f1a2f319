using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>A snapshot that is written beside the log.</summary>
/// <param name="Write">
/// Runs on any thread. Throws <see cref="OperationCanceledException"/> if the snapshot was superseded. A failure leaves
/// the existing files valid.
/// </param>
/// <param name="Finish">
/// Runs on the owner's thread after <paramref name="Write"/>, with no records pending. The snapshot takes effect with the
/// next commit. Returns false if it was superseded.
/// </param>
internal sealed record SnapshotJob(Action Write, Func<bool> Finish);

/// <summary>The files of all of a node's replicas: a catalog, one shared log, and a snapshot for each replica.</summary>
/// <remarks>
/// Synchronous and not thread-safe; <see cref="NodeStore"/> provides the threads. Changes become durable with
/// <see cref="Commit"/>. An exception leaves the instance unusable.
/// </remarks>
internal sealed partial class NodeFiles : IDisposable
{
    private readonly IDisk _disk;
    private readonly StoreLayout _layout;
    private readonly StorageOptions _options;
    private readonly DataId _id;
    private readonly SegmentedLog _log;
    private readonly Dictionary<PartitionId, Slot> _slots;

    /// <summary>Files that the next catalog no longer names.</summary>
    private readonly List<string> _obsolete = [];
    private readonly List<string> _garbage = [];
    private long _lastSnapshot;
    private bool _mustSave;
    private bool _hasRolled;

    private NodeFiles(
        IDisk disk,
        StoreLayout layout,
        StorageOptions options,
        LogReader log,
        Dictionary<PartitionId, Slot> slots
    )
    {
        (_disk, _layout, _options, _id, _slots) = (disk, layout, options, log.Id, slots);
        _lastSnapshot = slots.Values.Select(s => s.Entry.Snapshot).DefaultIfEmpty().Max();
        TailCut = log.TailCut;
        _log = new SegmentedLog(disk, log, options.SegmentBytes)
        {
            Time = options.Time,
            MaxSpares = (int)Math.Clamp(options.LogBytes / options.SegmentBytes, 1, 8),
            // The catalog names a segment before it holds frames, so that its loss is noticed.
            Rolled = () =>
            {
                _hasRolled = true;
                Save();
            },
        };
    }

    /// <summary>Corruption that caused the shared log to be set aside. Its replicas start empty, with new ids.</summary>
    public StorageProblem? Damage { get; private set; }

    /// <summary>The shared log lacks frames that were synced. Its replicas keep the remaining data, under new ids.</summary>
    public StorageProblem? Shortfall { get; private set; }

    public LogEnd End => new(_id, _log.NextFrame);

    /// <summary>The location of a torn last write in the shared log.</summary>
    public StorageProblem? TailCut { get; }

    /// <summary>The partitions that have a replica, in order.</summary>
    public ImmutableArray<PartitionId> Stored =>
        [.. _slots.Where(s => s.Value.Entry.Kind != ReplicaKind.Absent).Select(s => s.Key).OrderBy(p => p.Value)];

    /// <summary>Content bytes added and not yet committed.</summary>
    public int PendingBytes => _log.PendingBytes;

    /// <summary>Whether there are empty replicas that the catalog does not list yet. Their ids are durable already.</summary>
    public bool HasUnlisted { get; private set; }

    /// <inheritdoc cref="SegmentedLog.HasObsolete"/>
    public bool HasObsolete => _log.HasObsolete;

    /// <summary>Log bytes that the replica has added since its latest snapshot.</summary>
    public long BytesSinceSnapshot(PartitionId partition) => _slots[partition].Bytes;

    /// <summary>The size of the replica's snapshot file; 0 if it has none.</summary>
    public long SnapshotBytes(PartitionId partition) => _slots[partition].SnapshotBytes;

    public void Add(PartitionId partition, LogEntry entry) => LogOf(partition, entry.Record.Length).Add(entry);

    public void Add(PartitionId partition, LogMark mark) => LogOf(partition, LogMark.DefaultBytes).Add(mark);

    /// <summary>Makes all changes durable: with one write and one sync, if they are only records.</summary>
    /// <param name="listAll">Also lists new empty replicas in the catalog.</param>
    public void Commit(bool listAll = false)
    {
        // The catalog goes first: recovery skips the sections of replicas that it does not name.
        if (_mustSave || (listAll && HasUnlisted))
            Save();
        _log.Commit();
    }

    /// <summary>Deletes a replica, if there is one, and reserves a new id. No records may be pending.</summary>
    public void Delete(PartitionId partition)
    {
        var slot = SlotOf(partition);
        slot.CancelSnapshots();
        _obsolete.AddRange(_layout.BaseOf(slot.Entry));
        _slots[partition] = Slot.Absent(partition);
        _mustSave = true;
    }

    /// <summary>Removes superseded log content, partly as garbage. Call it regularly while there is any. No records may be pending.</summary>
    /// <param name="all">See <see cref="SegmentedLog.EraseObsolete"/>.</param>
    public void EraseObsolete(bool all = false) => _garbage.AddRange(_log.EraseObsolete(all));

    /// <returns>Files and directories that nothing needs any more. Any thread may delete them, or the next start will.</returns>
    public string[] TakeGarbage()
    {
        string[] garbage = [.. _garbage];
        _garbage.Clear();
        return garbage;
    }

    public void Dispose()
    {
        foreach (var slot in _slots.Values)
            slot.Dispose();
        _log.Dispose();
    }

    private Slot SlotOf(PartitionId partition)
    {
        if (!_slots.TryGetValue(partition, out var slot))
            _slots[partition] = slot = new Slot(new(partition, Catalog.FirstId(_id, partition), ReplicaKind.Absent));
        return slot;
    }

    /// <summary>Recovery reads a replica's sections only if the catalog says that it has any.</summary>
    private Slot Writable(PartitionId partition)
    {
        var slot = _slots[partition];
        if (slot.Entry.Kind is ReplicaKind.Absent or ReplicaKind.Empty)
            (slot.Entry, _mustSave) = (
                slot.Entry with
                {
                    Kind = ReplicaKind.Shared,
                    FirstFrame = _log.NextFrame,
                },
                true
            );
        return slot;
    }

    private SegmentedLog LogOf(PartitionId partition, int bytes)
    {
        var slot = Writable(partition);
        slot.Wrote(_log.NextFrame, bytes);
        _log.Select(slot.Entry.Id);
        return _log;
    }

    private void Save()
    {
        var first = _log.SegmentOf(_slots.Values.Min(s => s.Pin) ?? long.MaxValue);
        var last = _log.Segments.LastOrDefault()?.FirstFrame ?? 0;
        new Catalog(_id, first, last, [.. _slots.Values.Select(s => s.Entry)]).Save(_disk, _layout.Store);
        _mustSave = HasUnlisted = false;
        _garbage.AddRange([.. _obsolete, .. _log.DropBefore(first)]);
        _obsolete.Clear();
        NoteIfSuperseded();
    }

    private void NoteIfSuperseded()
    {
        if (_slots.Values.All(s => s.Pin is null))
            _log.Supersede();
    }

    /// <summary>One partition's catalog entry, and what is known about it in memory.</summary>
    private sealed class Slot(CatalogEntry entry) : IDisposable
    {
        private CancellationTokenSource? _superseded;

        public CatalogEntry Entry { get; set; } = entry;

        /// <summary>The recovered state, kept until the replica is opened.</summary>
        public RecoveredReplica? Found { get; set; }

        /// <summary>The replica needs no earlier frame of the shared log. Null if it needs none at all.</summary>
        public long? Pin { get; set; }

        /// <summary>The last frame of the shared log with a section of this replica.</summary>
        public long LastFrame { get; private set; }

        /// <summary>Log bytes since the snapshot.</summary>
        public long Bytes { get; set; }

        public long SnapshotBytes { get; set; }

        public CancellationToken Superseded => (_superseded ??= new()).Token;

        public static Slot Absent(PartitionId partition) =>
            new(new CatalogEntry(partition, new DataId(Guid.NewGuid()), ReplicaKind.Absent));

        public void Wrote(long frame, int bytes)
        {
            Pin ??= frame;
            LastFrame = frame;
            Bytes += bytes;
        }

        public void CancelSnapshots()
        {
            _superseded?.Cancel();
            _superseded = null;
        }

        public void Dispose() => CancelSnapshots();
    }
}
