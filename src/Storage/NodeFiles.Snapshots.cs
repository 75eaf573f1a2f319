using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>Checkpoints and installed snapshots.</summary>
internal sealed partial class NodeFiles
{
    /// <summary>Prepares a snapshot that replaces the replica's log up to its position. No records may be pending.</summary>
    /// <param name="tail">
    /// The entries after the snapshot. They are logged again, so the replica needs no earlier frame even if they never
    /// commit.
    /// </param>
    public SnapshotJob Checkpoint(PartitionId partition, Snapshot snapshot, IReadOnlyList<LogEntry> tail)
    {
        Invariant.Holds(PendingBytes == 0);
        var slot = Writable(partition);
        var (first, covered) = (_log.NextFrame, slot.Bytes);
        // One frame holds all of this, so it changes nothing if recovery starts from the older snapshot.
        if (tail.Count > 0)
            Add(partition, new LogMark(IsTruncation: true, snapshot.At.Sequence));
        foreach (var entry in tail)
            Add(partition, entry);
        // Otherwise a long tail would make the next checkpoint due at once.
        slot.Bytes = covered;
        return SharedJob(slot, snapshot, first);
    }

    /// <summary>
    /// Prepares a snapshot that replaces all of the replica's data. No records may be pending, and the replica must add none
    /// until the job has finished.
    /// </summary>
    public SnapshotJob Install(PartitionId partition, Snapshot snapshot)
    {
        Invariant.Holds(PendingBytes == 0);
        var slot = Writable(partition);
        slot.CancelSnapshots();
        return SharedJob(slot, snapshot, _log.NextFrame);
    }

    /// <summary>The replicas that keep too much of the shared log alive. They are reported once for each new segment.</summary>
    /// <remarks>
    /// The log is bounded by <see cref="StorageOptions.LogBytes"/> or half the size of all snapshots, whichever is larger.
    /// With a fixed bound, a node with much data would rewrite all of it for every few segments.
    /// </remarks>
    public PartitionId[] TakeLaggards()
    {
        if (!_hasRolled)
            return [];
        _hasRolled = false;
        var total = _slots.Values.Sum(s => s.SnapshotBytes);
        // Each restart leaves a short segment, and those must not pile up either.
        var segments = _log
            .Segments.SkipLast(1)
            .Select(s => (s.FirstFrame, Bytes: Math.Max(s.Bytes, _options.SegmentBytes / 16)))
            .ToArray();
        return [.. _slots.Where(s => Lags(s.Value)).Select(s => s.Key)];

        bool Lags(Slot slot) =>
            slot.Pin is { } pin
            && _log.SegmentOf(pin) is var first
            && segments.Where(s => s.FirstFrame >= first).Sum(s => s.Bytes)
                > Math.Max(_options.LogBytes, Math.Min(total, slot.SnapshotBytes * _slots.Count) / 2);
    }

    private SnapshotJob SharedJob(Slot slot, Snapshot snapshot, long firstFrame)
    {
        var entry = new CatalogEntry(
            slot.Entry.Partition,
            slot.Entry.Id,
            ReplicaKind.Shared,
            ++_lastSnapshot,
            firstFrame
        );
        var (path, superseded, covered) = (_layout.Snapshot(entry), slot.Superseded, slot.Bytes);
        long length = 0;
        return new SnapshotJob(
            () => length = new SnapshotFile(entry.Id, firstFrame, snapshot).Publish(_disk, path, superseded),
            Finish
        );

        bool Finish()
        {
            Invariant.Holds(PendingBytes == 0);
            if (superseded.IsCancellationRequested || slot.Entry.Snapshot > entry.Snapshot)
            {
                _garbage.Add(path);
                return false;
            }

            _obsolete.AddRange(_layout.BaseOf(slot.Entry));
            slot.Entry = entry;
            slot.Pin = slot.LastFrame < firstFrame ? null : Math.Max(slot.Pin ?? 0, firstFrame);
            (slot.Bytes, slot.SnapshotBytes) = (Math.Max(0, slot.Bytes - covered), length);
            _mustSave = true;
            return true;
        }
    }
}
