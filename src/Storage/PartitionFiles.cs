using System.Globalization;
using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>
/// One replica's snapshot and the log after it. Synchronous; <see cref="ReplicaStore"/> provides the thread.
/// </summary>
/// <remarks>
/// Not thread-safe, except that the action returned by <see cref="Checkpoint"/> may run concurrently with anything but
/// <see cref="Install"/>. An exception from any other member leaves the instance unusable.
/// </remarks>
internal sealed class PartitionFiles : IDisposable
{
    private const string Unfinished = DiskExtensions.Unfinished;
    private const string SegmentExtension = ".segment";
    private const string SnapshotExtension = ".snapshot";

    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly DataId _data;
    private readonly SegmentedLog _log;
    private long _snapshotNumber;
    private long _coveredBytes;

    private PartitionFiles(
        IDisk disk,
        string directory,
        DataId data,
        long snapshotNumber,
        LogRecovery log,
        StorageOptions options
    )
    {
        _disk = disk;
        _directory = directory;
        _data = data;
        _snapshotNumber = snapshotNumber;
        _log = new SegmentedLog(disk, directory, data, options.SegmentBytes, log);
    }

    /// <summary>Content bytes added and not yet committed.</summary>
    public int PendingBytes => _log.PendingBytes;

    /// <summary>Log bytes written since the latest snapshot. Thread-safe.</summary>
    public long BytesSinceSnapshot => _log.Bytes - Volatile.Read(ref _coveredBytes);

    public static string Segment(string directory, long firstFrame) =>
        Path.Combine(directory, $"{firstFrame:D20}{SegmentExtension}");

    public static string Snapshot(string directory, long number) =>
        Path.Combine(directory, $"{number:D20}{SnapshotExtension}");

    /// <summary>Reads the directory, or creates it.</summary>
    public static (PartitionFiles Files, Recovered Recovered) Open(IDisk disk, string directory, StorageOptions options)
    {
        directory = Path.GetFullPath(directory);
        try
        {
            return Open(disk, directory, options, []);
        }
        catch (CorruptFileException damage)
        {
            // One atomic rename: files left behind could be mistaken for a shorter log.
            var number = 1;
            while (disk.List(Path.GetDirectoryName(directory)!).Contains($"{directory}.damaged-{number}"))
                number++;
            disk.Rename(directory, $"{directory}.damaged-{number}");
            return Open(disk, directory, options, [damage.Problem]);
        }
    }

    private static (PartitionFiles, Recovered) Open(
        IDisk disk,
        string directory,
        StorageOptions options,
        ImmutableArray<StorageProblem> problems
    )
    {
        disk.CreateDirectory(directory);
        disk.SyncDirectory(Path.GetDirectoryName(directory)!);
        // A killed process may have renamed files without syncing the directory.
        disk.SyncDirectory(directory);
        foreach (var path in disk.List(directory).Where(p => p.EndsWith(Unfinished, StringComparison.Ordinal)))
            disk.Delete(path);
        Convert(disk, directory, options);
        var files = disk.List(directory).Where(p => p != DowngradeGuard.PathIn(directory)).ToArray();
        var segments = files.Where(p => p.EndsWith(SegmentExtension, StringComparison.Ordinal)).ToArray();
        var snapshots = files.Where(p => p.EndsWith(SnapshotExtension, StringComparison.Ordinal)).ToArray();
        if (snapshots is not [.., var newest])
            return Create(disk, directory, options, problems, segments);

        var snapshot = SnapshotFile.Read(disk, newest);
        if (snapshot.Log != snapshot.Data)
            throw new UnknownFormatException(newest, "with a log that partitions share");
        var first = Segment(directory, snapshot.FirstFrame);
        var needed = segments.Where(p => string.CompareOrdinal(p, first) >= 0).ToArray();
        if (needed is [])
            throw new CorruptFileException(first, 0, "is missing");
        var log = new LogRecovery(disk, snapshot.Data, snapshot.FirstFrame, snapshot.Snapshot);
        foreach (var path in needed)
            log.Read(path, isLast: path == needed[^1]);
        foreach (var path in segments.Concat(snapshots).Except([newest, .. needed]))
            disk.Delete(path);
        var number = long.Parse(Path.GetFileNameWithoutExtension(newest), CultureInfo.InvariantCulture);
        return (
            new PartitionFiles(disk, directory, snapshot.Data, number, log, options),
            new Recovered(snapshot.Data, log.Committed, log.Entries, problems, log.TailCut)
        );
    }

    /// <summary>
    /// Migrates format 1. Renaming the new snapshot is the commit point: until then the old files are intact, and an
    /// interrupted migration starts over.
    /// </summary>
    private static void Convert(IDisk disk, string directory, StorageOptions options)
    {
        var files = disk.List(directory);
        var former = files.Where(Format1Reader.Has).ToArray();
        if (former is [])
            return;
        if (!files.Any(p => p.EndsWith(SnapshotExtension, StringComparison.Ordinal)))
        {
            foreach (var path in files.Where(p => p.EndsWith(SegmentExtension, StringComparison.Ordinal)))
                disk.Delete(path);
            var (data, snapshot, entries) = new Format1Reader(disk, directory).Read();
            var empty = new LogRecovery(disk, data, 1, Core.Replication.Snapshot.Empty);
            using var converted = new PartitionFiles(disk, directory, data, 0, empty, options);
            var file = new SnapshotFile(data, converted._log.StartSegment(), snapshot);
            foreach (var entry in entries)
            {
                converted.Add(entry);
                if (converted.PendingBytes >= options.GroupBytes)
                    converted.Commit();
            }

            converted.Commit();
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
        ImmutableArray<StorageProblem> problems,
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

        var data = new DataId(Guid.NewGuid());
        var files = new PartitionFiles(
            disk,
            directory,
            data,
            0,
            new(disk, data, 1, Core.Replication.Snapshot.Empty),
            options
        );
        files.Install(Core.Replication.Snapshot.Empty);
        return (files, new Recovered(data, Core.Replication.Snapshot.Empty, [], problems, TailCut: null));
    }

    public void Add(LogEntry entry) => _log.Add(entry);

    public void AddTruncation(long sequence) => _log.AddTruncation(sequence);

    /// <summary>Marks the entries up to <paramref name="sequence"/> as committed, for recovery.</summary>
    public void AddCommitted(long sequence) => _log.AddCommitted(sequence);

    /// <summary>Makes everything added durable.</summary>
    public void Commit() => _log.Commit();

    /// <summary>Replaces snapshot and log. Everything added must have been committed.</summary>
    /// <remarks>
    /// Renaming the snapshot is the commit point. It names the frame that follows it, so a power failure leaves either
    /// the old snapshot and log, or the new snapshot and an empty log.
    /// </remarks>
    public void Install(Snapshot snapshot) =>
        Put(new SnapshotFile(_data, _log.StartSegment(), snapshot), _log.Bytes, CancellationToken.None);

    /// <summary>
    /// Prepares a snapshot that replaces the log up to its position. Everything added must have been committed: were the
    /// snapshot on disk before a truncation that led to it, the truncated entries would come back.
    /// </summary>
    /// <returns>
    /// An action that writes it and deletes the segments it covers. A failure leaves the existing files valid.
    /// </returns>
    public Action<CancellationToken> Checkpoint(Snapshot snapshot)
    {
        var file = new SnapshotFile(_data, _log.FirstNeededFrame(snapshot.At.Sequence), snapshot);
        var bytes = _log.Bytes;
        return cancellation => Put(file, bytes, cancellation);
    }

    public void Dispose() => _log.Dispose();

    private void Put(SnapshotFile snapshot, long coveredBytes, CancellationToken cancellation)
    {
        var path = Snapshot(_directory, _snapshotNumber + 1);
        try
        {
            snapshot.Write(_disk, path + Unfinished, cancellation);
        }
        catch
        {
            // On a full disk the partial file would block log writes.
            _disk.Delete(path + Unfinished);
            throw;
        }

        _disk.Rename(path + Unfinished, path);
        _disk.SyncDirectory(_directory);
        _disk.Delete(Snapshot(_directory, _snapshotNumber++));
        Volatile.Write(ref _coveredBytes, coveredBytes);
        _log.DropBefore(snapshot.FirstFrame);
    }
}
