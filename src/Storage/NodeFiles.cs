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

/// <summary>
/// The files of all of a node's replicas: a catalog, one shared log, and a snapshot for each replica. While older releases
/// must be able to read them, replicas write to directories of their own instead (<see cref="PartitionFiles"/>).
/// </summary>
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
    private readonly HashSet<PartitionFiles> _uncommitted = [];

    /// <summary>Files that the next catalog no longer names.</summary>
    private readonly List<string> _obsolete = [];
    private readonly List<string> _garbage = [];
    private long _lastSnapshot;
    private int _privateBytes;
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

    /// <summary>Whether replicas move to the shared log with their next write. Executed entries go there regardless.</summary>
    public bool Shares { get; set; }

    /// <summary>Called before a replica moves to the shared log. It must make older releases refuse the directory.</summary>
    public Action BeforeSharing { get; set; } = () => { };

    /// <summary>The partitions that have a replica, in order.</summary>
    public ImmutableArray<PartitionId> Stored =>
        [.. _slots.Where(s => s.Value.Entry.Kind != ReplicaKind.Absent).Select(s => s.Key).OrderBy(p => p.Value)];

    /// <summary>Content bytes added and not yet committed.</summary>
    public int PendingBytes => _log.PendingBytes + _privateBytes;

    /// <summary>Whether there are empty replicas that the catalog does not list yet. Their ids are durable already.</summary>
    public bool HasUnlisted { get; private set; }

    /// <summary>Log bytes that the replica has added since its latest snapshot.</summary>
    public long BytesSinceSnapshot(PartitionId partition) =>
        _slots[partition] is var slot && slot.Private is { } files ? files.BytesSinceSnapshot : slot.Bytes;

    /// <summary>The size of the replica's snapshot file; 0 if it has none, or does not use the shared log.</summary>
    public long SnapshotBytes(PartitionId partition) => _slots[partition].SnapshotBytes;

    public void Add(PartitionId partition, LogEntry entry)
    {
        var slot = Writable(partition, needsShared: EntryCodec.IsExecuted(entry));
        LogOf(slot, entry.Record.Length).Add(entry);
    }

    public void Add(PartitionId partition, LogMark mark) =>
        LogOf(Writable(partition, needsShared: false), LogMark.UsualBytes).Add(mark);

    /// <summary>From now on, the shared log overwrites its obsolete segments, in a format that older releases cannot read.</summary>
    public void RecycleSegments() => _log.MaxSpares = (int)Math.Clamp(_options.LogBytes / _options.SegmentBytes, 1, 8);

    /// <summary>Makes all changes durable: with one write and one sync, if they are records in the shared log.</summary>
    /// <param name="listAll">Also lists new empty replicas in the catalog.</param>
    public void Commit(bool listAll = false)
    {
        // The catalog goes first: recovery skips the sections of replicas that it does not name.
        if (_mustSave || (listAll && HasUnlisted))
            Save();
        foreach (var files in _uncommitted)
            files.Log.Commit();
        _uncommitted.Clear();
        _privateBytes = 0;
        _log.Commit();
    }

    /// <summary>Deletes a replica, if there is one, and reserves a new id. No records may be pending.</summary>
    public void Delete(PartitionId partition)
    {
        var slot = SlotOf(partition);
        slot.CancelSnapshots();
        if (slot.Private is not null)
        {
            Retire(slot);
            _obsolete.Add(_layout.Retired(slot.Entry));
        }
        _obsolete.AddRange(_layout.BaseOf(slot.Entry));
        _slots[partition] = Slot.Absent(partition);
        _mustSave = true;
    }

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

    /// <summary>Gives the replica a log to write to.</summary>
    private Slot Writable(PartitionId partition, bool needsShared)
    {
        var slot = _slots[partition];
        if (slot.Entry.Kind == ReplicaKind.Shared)
            return slot;
        if (Shares || needsShared)
        {
            BeforeSharing();
            slot.Bytes = BytesSinceSnapshot(partition);
            var end = slot.Private is null ? 0 : Retire(slot);
            slot.Entry = slot.Entry with { Kind = ReplicaKind.Shared, FirstFrame = _log.NextFrame, PrivateEnd = end };
            _mustSave = true;
        }
        else if (slot.Private is null)
        {
            OpenPrivate(slot);
        }
        return slot;
    }

    private SegmentedLog LogOf(Slot slot, int bytes)
    {
        if (slot.Private is { } files)
        {
            _uncommitted.Add(files);
            _privateBytes += bytes;
            return files.Log;
        }

        slot.Wrote(_log.NextFrame, bytes);
        _log.Select(slot.Entry.Id);
        return _log;
    }

    private Recovered OpenPrivate(Slot slot)
    {
        // Only a replica that has written nothing may find its directory empty and keep its id.
        var id = slot.Entry.Kind == ReplicaKind.Private ? (DataId?)null : slot.Entry.Id;
        (slot.Private, var recovered) = PartitionFiles.Open(_disk, _layout.Private(slot.Entry.Partition), _options, id);
        var entry = new CatalogEntry(slot.Entry.Partition, recovered.Data, ReplicaKind.Private);
        _mustSave |= entry != slot.Entry;
        slot.Entry = entry;
        return recovered;
    }

    /// <summary>
    /// Moves a replica's own directory into the store, where it is set aside together with the shared log that continues
    /// it. Recovery moves it back as long as the catalog calls the replica private.
    /// </summary>
    /// <returns>The frame before which its log ends.</returns>
    private long Retire(Slot slot)
    {
        var files = slot.Private!;
        if (_mustSave)
            Save();
        _uncommitted.Remove(files);
        files.Log.Commit();
        slot.Dispose();
        slot.Private = null;
        _disk.Move(_layout.Private(slot.Entry.Partition), _layout.Retired(slot.Entry));
        return files.Log.NextFrame;
    }

    private void Save()
    {
        var first = _log.SegmentOf(_slots.Values.Min(s => s.Pin) ?? long.MaxValue);
        var last = _log.Segments.LastOrDefault()?.FirstFrame ?? 0;
        new Catalog(_id, first, last, [.. _slots.Values.Select(s => s.Entry)]).Save(_disk, _layout.Store);
        _mustSave = HasUnlisted = false;
        _garbage.AddRange([.. _obsolete, .. _log.DropBefore(first)]);
        _obsolete.Clear();
    }

    /// <summary>One partition's catalog entry, and what is known about it in memory.</summary>
    private sealed class Slot(CatalogEntry entry) : IDisposable
    {
        private CancellationTokenSource? _superseded;

        public CatalogEntry Entry { get; set; } = entry;

        public PartitionFiles? Private { get; set; }

        /// <summary>The recovered state, kept until the replica is opened.</summary>
        public Recovered? Found { get; set; }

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

        public void Dispose()
        {
            CancelSnapshots();
            Private?.Dispose();
        }
    }
}
