using System.Globalization;
using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>One replica's own directory in format 3, which older releases read: a snapshot and the log after it.</summary>
/// <remarks>
/// Not thread-safe, except that the action returned by <see cref="Checkpoint"/> may run concurrently with anything. Cancel
/// it before <see cref="Install"/> and <see cref="Dispose"/>, which wait for it. An exception from any other member leaves
/// the instance unusable.
/// </remarks>
internal sealed class PartitionFiles : IDisposable
{
    private readonly Lock _writingSnapshot = new();
    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly DataId _data;
    private long _snapshotNumber;
    private long _coveredBytes;

    private PartitionFiles(IDisk disk, LogReader log, long snapshotNumber, StorageOptions options)
    {
        (_disk, _directory, _data, _snapshotNumber) = (disk, log.Directory, log.Id, snapshotNumber);
        Log = new SegmentedLog(disk, log, options.SegmentBytes);
    }

    public SegmentedLog Log { get; }

    /// <summary>Log bytes written since the latest snapshot. Thread-safe.</summary>
    public long BytesSinceSnapshot => Log.Bytes - Volatile.Read(ref _coveredBytes);

    public static string Snapshot(string directory, long number) =>
        Path.Combine(directory, $"{number:D20}{SnapshotFile.Extension}");

    /// <summary>Reads the directory, or creates it.</summary>
    /// <param name="id">The id if the directory is empty; by default a new one.</param>
    public static (PartitionFiles Files, Recovered Recovered) Open(
        IDisk disk,
        string directory,
        StorageOptions options,
        DataId? id = null
    )
    {
        directory = Path.GetFullPath(directory);
        try
        {
            return Recover(disk, directory, options, id);
        }
        catch (CorruptFileException damage)
        {
            // One atomic rename: files left behind could be mistaken for a shorter log.
            disk.Rename(directory, disk.DamagedName(directory));
            var (files, recovered) = Recover(disk, directory, options, id: null);
            return (files, recovered with { Problems = [damage.Problem] });
        }
    }

    /// <summary>Reads a directory that is no longer written, and whose log ends before frame <paramref name="end"/>.</summary>
    /// <exception cref="CorruptFileException">Anything is missing or damaged, even the last frame.</exception>
    public static ReplicaReplay Read(IDisk disk, string directory, long end)
    {
        if (StoreLayout.Own(disk, directory, SnapshotFile.Extension) is not [.., var newest])
            throw new CorruptFileException(directory, 0, "the snapshot is missing");
        var (log, replay) = ReadSnapshot(disk, directory, newest);
        log.ReadBefore(end, replay.Read);
        return replay;
    }

    private static (PartitionFiles, Recovered) Recover(IDisk disk, string directory, StorageOptions options, DataId? id)
    {
        disk.CreateDirectory(directory);
        disk.SyncDirectory(Path.GetDirectoryName(directory)!);
        // A killed process may have renamed files without syncing the directory.
        disk.SyncDirectory(directory);
        foreach (var path in disk.List(directory, DiskExtensions.Unfinished))
            disk.Delete(path);
        Convert(disk, directory, options);
        var segments = StoreLayout.Own(disk, directory, LogSegment.Extension);
        var snapshots = StoreLayout.Own(disk, directory, SnapshotFile.Extension);
        if (snapshots is not [.., var newest])
            return Create(disk, directory, options, id ?? new DataId(Guid.NewGuid()), segments);

        var (log, replay) = ReadSnapshot(disk, directory, newest);
        log.Recover(replay.Read);
        if (log.Segments is [])
            throw new CorruptFileException(LogSegment.PathIn(directory, log.NextFrame), 0, "is missing");
        foreach (var path in segments.Concat(snapshots).Except([newest, .. log.Segments.Select(s => s.Path)]))
            disk.Delete(path);
        var number = long.Parse(Path.GetFileNameWithoutExtension(newest), CultureInfo.InvariantCulture);
        return (new PartitionFiles(disk, log, number, options), replay.Result() with { TailCut = log.TailCut });
    }

    private static (LogReader Log, ReplicaReplay Replay) ReadSnapshot(IDisk disk, string directory, string path)
    {
        var file = SnapshotFile.Read(disk, path);
        return (new(disk, directory, FileFormat.Legacy, file.Data, file.FirstFrame), new(file.Data, file.Snapshot));
    }

    private static PartitionFiles Empty(IDisk disk, string directory, DataId data, StorageOptions options) =>
        new(disk, new LogReader(disk, directory, FileFormat.Legacy, data, 1), 0, options);

    /// <summary>
    /// Migrates format 1. Renaming the new snapshot is the commit point: until then the old files are intact, and an
    /// interrupted migration starts over.
    /// </summary>
    private static void Convert(IDisk disk, string directory, StorageOptions options)
    {
        var former = disk.List(directory).Where(Format1Reader.Has).ToArray();
        if (former is [])
            return;
        if (StoreLayout.Own(disk, directory, SnapshotFile.Extension) is [])
        {
            foreach (var path in StoreLayout.Own(disk, directory, LogSegment.Extension))
                disk.Delete(path);
            var (data, snapshot, entries) = new Format1Reader(disk, directory).Read();
            using var converted = Empty(disk, directory, data, options);
            var file = new SnapshotFile(data, converted.Log.StartSegment(), snapshot);
            foreach (var entry in entries)
            {
                converted.Log.Add(entry);
                if (converted.Log.PendingBytes >= options.GroupBytes)
                    converted.Log.Commit();
            }

            converted.Log.Commit();
            converted.Put(file, 0, CancellationToken.None);
        }

        foreach (var path in former)
            disk.Delete(path);
    }

    /// <summary>
    /// The first snapshot is written last. If there is none, either creation was interrupted or data was lost.
    /// </summary>
    private static (PartitionFiles, Recovered) Create(
        IDisk disk,
        string directory,
        StorageOptions options,
        DataId data,
        string[] segments
    )
    {
        var headerBytes = new SegmentHeader(FileFormat.Legacy, default, 0).Bytes.Length;
        foreach (var path in segments)
        {
            if (disk.ReadAll(path).AsSpan(headerBytes).ContainsAnyExcept((byte)0))
                throw new CorruptFileException(Snapshot(directory, 1), 0, "is missing, though the log has entries");
            disk.Delete(path);
        }

        var files = Empty(disk, directory, data, options);
        files.Install(Core.Replication.Snapshot.Empty);
        return (files, new Recovered(data, Core.Replication.Snapshot.Empty, [], [], TailCut: null));
    }

    /// <summary>Replaces snapshot and log. Everything added must have been committed.</summary>
    /// <remarks>
    /// Renaming the snapshot is the commit point. It names the frame that follows it, so a power failure leaves either
    /// the old snapshot and log, or the new snapshot and an empty log.
    /// </remarks>
    public void Install(Snapshot snapshot) =>
        Put(new SnapshotFile(_data, Log.StartSegment(), snapshot), Log.Bytes, CancellationToken.None);

    /// <summary>
    /// Prepares a snapshot that replaces the log up to its position. Everything added must have been committed: were the
    /// snapshot on disk before a truncation that led to it, the truncated entries would come back.
    /// </summary>
    /// <returns>
    /// An action that writes it and deletes the segments it covers. A failure leaves the existing files valid.
    /// </returns>
    public Action<CancellationToken> Checkpoint(Snapshot snapshot)
    {
        var file = new SnapshotFile(_data, Log.FirstNeededFrame(snapshot.At.Sequence), snapshot);
        var bytes = Log.Bytes;
        return cancellation => Put(file, bytes, cancellation);
    }

    public void Dispose()
    {
        lock (_writingSnapshot)
            Log.Dispose();
    }

    private void Put(SnapshotFile snapshot, long coveredBytes, CancellationToken cancellation)
    {
        lock (_writingSnapshot)
        {
            snapshot.Publish(_disk, Snapshot(_directory, _snapshotNumber + 1), cancellation);
            _disk.Delete(Snapshot(_directory, _snapshotNumber++));
            Volatile.Write(ref _coveredBytes, coveredBytes);
            Log.DropBefore(snapshot.FirstFrame).ForEach(_disk.Delete);
        }
    }
}
