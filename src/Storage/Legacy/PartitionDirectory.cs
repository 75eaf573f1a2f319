namespace Failover.Storage.Legacy;

/// <summary>Reads a replica's own directory, as releases wrote it before the shared log: a snapshot and the log after it.</summary>
internal static class PartitionDirectory
{
    /// <summary>Reads format 1 or 3, and cuts off a torn last frame.</summary>
    /// <returns>Null if the directory's creation was interrupted.</returns>
    /// <exception cref="CorruptFileException">Anything else is missing or damaged.</exception>
    public static RecoveredReplica? Recover(IDisk disk, string directory)
    {
        // If both formats are present, a release was interrupted after it had converted format 1.
        if (NewestSnapshot(disk, directory) is { } snapshot)
        {
            var (log, replay) = ReadSnapshot(disk, directory, snapshot);
            log.Recover(replay.Read);
            return log.Segments is []
                ? throw new CorruptFileException(LogSegment.PathIn(directory, log.NextFrame), 0, "is missing")
                : replay.Result() with
                {
                    TailCut = log.TailCut,
                };
        }

        if (disk.List(directory).Any(Format1Reader.Has))
        {
            var (data, committed, entries) = new Format1Reader(disk, directory).Read();
            return new RecoveredReplica(data, committed, [.. entries], [], TailCut: null);
        }

        // The first snapshot was written after the first segment's header.
        var headerBytes = new SegmentHeader(FileFormat.Legacy, default, 0).Bytes.Length;
        return StoreLayout
            .Own(disk, directory, LogSegment.Extension)
            .Any(path => disk.ReadAll(path).AsSpan(headerBytes).ContainsAnyExcept((byte)0))
            ? throw new CorruptFileException(directory, 0, "the snapshot is missing, though the log has entries")
            : null;
    }

    /// <summary>Reads a directory that the shared log continues, and whose own log ends before frame <paramref name="end"/>.</summary>
    /// <exception cref="CorruptFileException">Anything is missing or damaged, even the last frame.</exception>
    public static ReplicaReplay Read(IDisk disk, string directory, long end)
    {
        var snapshot = NewestSnapshot(disk, directory)
            ?? throw new CorruptFileException(directory, 0, "the snapshot is missing");
        var (log, replay) = ReadSnapshot(disk, directory, snapshot);
        log.ReadBefore(end, replay.Read);
        return replay;
    }

    private static string? NewestSnapshot(IDisk disk, string directory) =>
        StoreLayout.Own(disk, directory, SnapshotFile.Extension).LastOrDefault();

    private static (LogReader Log, ReplicaReplay Replay) ReadSnapshot(IDisk disk, string directory, string path)
    {
        var file = SnapshotFile.Read(disk, path);
        return (new(disk, directory, FileFormat.Legacy, file.Data, file.FirstFrame), new(file.Data, file.Snapshot));
    }
}
