using Failover.Core.Memory;
using Failover.Core.Replication;
using Failover.Core.Store.Pages;

namespace Failover.Storage;

/// <summary>Reads replicas: all of them at start-up, with one pass over the shared log, and a single one later.</summary>
internal sealed partial class NodeFiles
{
    /// <summary>Recovers the replicas in a data directory, and sets aside what is corrupt.</summary>
    /// <exception cref="UnknownFormatException">A later release wrote the files.</exception>
    public static NodeFiles Open(IDisk disk, string root, StorageOptions options)
    {
        var layout = new StoreLayout(Path.GetFullPath(root));
        NodeFiles files;
        try
        {
            files = OpenShared(disk, layout, options);
        }
        catch (CorruptFileException damage)
        {
            // One atomic rename takes the ids away together with the data.
            disk.Move(layout.Store, disk.DamagedName(layout.Store));
            files = OpenShared(disk, layout, options);
            files.Damage = damage.Problem;
        }

        files.Commit();
        files.Migrate();
        files.Commit();
        files.Sweep();
        files.NoteIfSuperseded();
        return files;
    }

    /// <summary>Creates the replica if there is none, and cancels its snapshots. No records may be pending.</summary>
    /// <returns>A function that yields the replica's content, on any thread, before the replica writes again.</returns>
    public Func<RecoveredReplica> Load(PartitionId partition)
    {
        var slot = SlotOf(partition);
        slot.CancelSnapshots();
        var found = slot.Found;
        slot.Found = null;
        if (slot.Entry.Kind == ReplicaKind.Absent)
            (slot.Entry, HasUnlisted) = (slot.Entry with { Kind = ReplicaKind.Empty }, true);
        if (found is not null)
            return () => found;

        var (entry, end) = (slot.Entry, _log.NextFrame);
        var first = slot.Pin is { } pin ? _log.SegmentOf(pin) : end;
        return () =>
        {
            var replay = ReadBase(_disk, _layout, entry, _options.Pages);
            ReadSections(entry, first, end, replay.Read);
            return replay.Result();
        };
    }

    /// <exception cref="CorruptFileException">The catalog or the shared log is damaged.</exception>
    private static NodeFiles OpenShared(IDisk disk, StoreLayout layout, StorageOptions options)
    {
        var catalog = OpenCatalog(disk, layout);
        var slots = catalog.Entries.ToDictionary(e => e.Partition, e => new Slot(e));
        CatalogEntry[] shared = [.. catalog.Entries.Where(e => e.Kind == ReplicaKind.Shared)];
        var log = new LogReader(disk, layout.Store, FileFormat.Shared, catalog.Log, catalog.FirstSegment);
        var progress = options.Loading;
        progress?.Expect(
            StoreLayout.Own(disk, layout.Store, SnapshotFile.Extension).Concat(log.Paths()).Sum(disk.LengthOf)
        );
        var replay = new SharedReplay(
            shared,
            (entry, memory) => ReadBase(disk, layout, entry, options.Pages, memory, progress),
            progress
        );
        log.Recover(replay.Read);
        if ((log.Segments.LastOrDefault()?.FirstFrame ?? 0) < catalog.LastSegment)
            throw new CorruptFileException(LogSegment.PathIn(layout.Store, catalog.LastSegment), 0, "is missing");
        if (catalog.Entries.Any(e => e.FirstFrame > log.NextFrame + 1))
            throw new CorruptFileException(layout.Store, 0, $"frame {log.NextFrame} and later ones are missing");

        var files = new NodeFiles(disk, layout, options, log, slots);
        foreach (var replica in replay.Finish())
        {
            if (replica.Damage is { } problem)
                files.SetAside(replica.Entry, catalog.FirstSegment, problem);
            else if (replica.Replay is { } read)
                files.Adopt(slots[replica.Entry.Partition], read, replica.Frames);
        }

        if (options.ExpectedEnd is { } end && end.Log == catalog.Log && end.NextFrame > log.NextFrame)
        {
            var missing = $"frames {log.NextFrame} to {end.NextFrame - 1} are missing or corrupt";
            files.Shortfall = new StorageProblem(log.Segments.LastOrDefault()?.Path ?? layout.Store, 0, missing);
            files.RenewIds();
        }

        return files;
    }

    /// <summary>
    /// Continues each replica of the shared log under a new id. No in-sync set lists that id, so only an operator can promote
    /// the replica before it has caught up, and it then has all the data that is left.
    /// </summary>
    private void RenewIds()
    {
        PartitionId[] shared = [.. _slots.Where(s => s.Value.Entry.Kind == ReplicaKind.Shared).Select(s => s.Key)];
        foreach (var partition in shared)
        {
            var found = _slots[partition].Found!;
            Delete(partition);
            var slot = _slots[partition];
            slot.Found = found with { Data = slot.Entry.Id };
            var job = SharedJob(slot, found.Snapshot, _log.NextFrame);
            job.Write();
            job.Finish();
        }

        foreach (var partition in shared)
        {
            foreach (var entry in _slots[partition].Found!.Uncommitted)
                Add(partition, entry);
        }
    }

    private void Adopt(Slot slot, ReplicaReplay replay, (long First, long Last)? frames)
    {
        (slot.Found, slot.Bytes) = (replay.Result(), replay.Bytes);
        slot.SnapshotBytes = slot.Entry.Snapshot > 0 ? _disk.LengthOf(_layout.Snapshot(slot.Entry)) : 0;
        if (frames is var (first, last))
        {
            slot.Wrote(first, bytes: 0);
            slot.Wrote(last, bytes: 0);
        }

        // The last frame was damaged after a snapshot had covered it. Its number is used again.
        _mustSave |= slot.Entry.FirstFrame > _log.NextFrame;
        slot.Entry = slot.Entry with { FirstFrame = Math.Min(slot.Entry.FirstFrame, _log.NextFrame) };
    }

    private static Catalog OpenCatalog(IDisk disk, StoreLayout layout)
    {
        disk.CreateDirectory(layout.Store);
        disk.SyncDirectory(layout.Root);
        if (Catalog.Load(disk, layout.Store) is { } catalog)
            return catalog;
        // The catalog is the first file to be created.
        if (disk.List(layout.Store).Except(disk.List(layout.Store, DiskExtensions.Unfinished)).Any())
            throw new CorruptFileException(Catalog.PathIn(layout.Store), 0, "is missing");
        catalog = new Catalog(new DataId(Guid.NewGuid()), FirstSegment: 1, LastSegment: 0, []);
        catalog.Save(disk, layout.Store);
        return catalog;
    }

    /// <summary>Reads what the replica's sections of the shared log continue.</summary>
    private static ReplicaReplay ReadBase(
        IDisk disk,
        StoreLayout layout,
        CatalogEntry entry,
        PagePool? pages,
        MemoryAccount? memory = null,
        LoadProgress? progress = null
    )
    {
        try
        {
            if (entry.PrivateEnd > 0)
                return PartitionDirectory.Read(disk, layout.Retired(entry), entry.PrivateEnd);
            if (entry.Snapshot == 0)
                return new ReplicaReplay(entry.Id, Snapshot.Empty, memory, pages);
            var file = SnapshotFile.Read(disk, layout.Snapshot(entry), pages, progress);
            if (file.Data != entry.Id)
                throw new CorruptFileException(layout.Snapshot(entry), 0, "belongs to another replica");
            var replay = new ReplicaReplay(entry.Id, file.Snapshot, memory, pages);
            file.Snapshot.Entries.Unpin();
            return replay;
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new CorruptFileException(layout.BaseOf(entry).Single(), 0, "is missing");
        }
    }

    private void ReadSections(CatalogEntry entry, long firstSegment, long end, Action<LogSection> found) =>
        new LogReader(_disk, _layout.Store, FileFormat.Shared, _id, firstSegment).ReadBefore(end, section =>
        {
            if (section.Replica == entry.Id && section.Frame >= entry.FirstFrame)
                found(section);
        });

    /// <summary>Keeps one damaged replica's snapshot and a copy of its records, and gives the partition a new id.</summary>
    private void SetAside(CatalogEntry entry, long firstSegment, StorageProblem problem)
    {
        var aside = _disk.DamagedName(_layout.Private(entry.Partition));
        _disk.CreateDirectory(aside);
        using (var records = _disk.Open(Path.Combine(aside, "records"), FileMode.Create))
        {
            long length = 0;
            ReadSections(entry, firstSegment, _log.NextFrame, section =>
            {
                records.Write(section.Records.Span, length);
                length += section.Records.Length;
            });
            records.Sync();
        }

        _disk.SyncDirectory(aside);
        _disk.SyncDirectory(_layout.Root);
        foreach (var path in _layout.BaseOf(entry).Intersect(_disk.List(_layout.Store)))
            _disk.Move(path, Path.Combine(aside, Path.GetFileName(path)));
        StartEmpty(entry.Partition, problem);
    }

    private void StartEmpty(PartitionId partition, StorageProblem problem)
    {
        var slot = _slots[partition] = Slot.Absent(partition);
        slot.Entry = slot.Entry with { Kind = ReplicaKind.Empty };
        slot.Found = new RecoveredReplica(slot.Entry.Id, Snapshot.Empty, [], [problem], TailCut: null);
        _mustSave = true;
    }

    /// <summary>Replaces each replica's directory of format 1 or 3 with a checkpoint, and keeps its id.</summary>
    /// <remarks>
    /// The catalog that names the new snapshot is the commit point; until then, a restart begins again. Uncommitted entries
    /// are logged unchanged, because they may have been acknowledged, and only a primary can commit them.
    /// </remarks>
    private void Migrate()
    {
        var (inStore, inRoot) = (_disk.List(_layout.Store).ToHashSet(), _disk.List(_layout.Root).ToHashSet());
        foreach (var entry in _slots.Values.Select(s => s.Entry).Where(e => e.Kind == ReplicaKind.Private).ToArray())
        {
            var path = _layout.Private(entry.Partition);
            if (inRoot.Contains(path))
                continue;
            if (inStore.Contains(_layout.Retired(entry)))
                _disk.Move(_layout.Retired(entry), path);
            else
                Delete(entry.Partition);
        }

        // The directories decide, not the catalog: a release without one may have created or replaced them.
        foreach (var partition in _layout.PrivatePartitions(_disk))
            Retire(partition);

        foreach (var slot in _slots.Values.Where(s => s.Entry.IsLegacy))
        {
            var job = Checkpoint(slot.Entry.Partition, slot.Found!.Snapshot, slot.Found.Uncommitted);
            Commit();
            job.Write();
            job.Finish();
        }
    }

    /// <summary>Reads a replica's own directory and moves it into the store, where it becomes garbage with the next snapshot.</summary>
    private void Retire(PartitionId partition)
    {
        var (slot, path) = (SlotOf(partition), _layout.Private(partition));
        if (slot.Entry.Kind == ReplicaKind.Shared)
        {
            _disk.Move(path, _disk.DamagedName(path));
            return;
        }

        try
        {
            slot.Found = PartitionDirectory.Recover(_disk, path);
        }
        catch (CorruptFileException damage)
        {
            // One atomic rename: files left behind could be mistaken for a shorter log.
            _disk.Move(path, _disk.DamagedName(path));
            StartEmpty(partition, damage.Problem);
            return;
        }

        if (slot.Found is null)
        {
            _disk.Delete(path);
            if (slot.Entry.Kind == ReplicaKind.Private)
                Delete(partition);
            return;
        }

        slot.Entry = new CatalogEntry(partition, slot.Found.Data, ReplicaKind.Private);
        Save();
        _disk.Move(path, _layout.Retired(slot.Entry));
    }

    /// <summary>Deletes what the catalog does not name (unfinished files, and garbage that a crash has left), and stale content.</summary>
    private void Sweep()
    {
        var needed = _slots.Values.SelectMany(s => _layout.BaseOf(s.Entry)).Concat(_log.Segments.Select(s => s.Path));
        foreach (var path in _disk.List(_layout.Store).Where(StoreLayout.IsDisposable).Except(needed))
            _disk.Delete(path);
        _garbage.Clear();
        foreach (var segment in _log.Segments)
        {
            if (segment.StaleFrom is not { } end)
                continue;
            using var file = _disk.Open(segment.Path, FileMode.Open);
            file.SetLength(end);
            file.Sync();
        }
    }
}
