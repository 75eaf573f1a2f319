using Failover.Core.Detection;

namespace Failover.Storage.Disk;

/// <summary>
/// Times the syncs of a commit one by one. A commit that creates or replaces a file takes several, so its total duration
/// cannot tell a slow disk from a hung one.
/// </summary>
/// <remarks>Thread-safe. Only syncs on the thread that called <see cref="BeginCommit"/> count: snapshots are too large to compare.</remarks>
internal sealed class TimedDisk(IDisk disk, TimeProvider time) : IDisk
{
    private readonly Lock _lock = new();
    private (int Thread, long ProgressAt)? _commit;
    private (TimeSpan Took, long EndedAt) _lastSync;

    /// <summary>For how long the commit in flight has made no progress; zero if there is none.</summary>
    public TimeSpan SilentFor
    {
        get
        {
            lock (_lock)
                return _commit is var (_, progressAt) ? time.GetElapsedTime(progressAt) : TimeSpan.Zero;
        }
    }

    /// <summary>Zero if there was no recent sync.</summary>
    public TimeSpan LastSyncTime
    {
        get
        {
            lock (_lock)
            {
                var (took, endedAt) = _lastSync;
                return took > TimeSpan.Zero && time.GetElapsedTime(endedAt) < SyncTimes.ValidFor ? took : TimeSpan.Zero;
            }
        }
    }

    public void BeginCommit()
    {
        lock (_lock)
            _commit = (Environment.CurrentManagedThreadId, time.GetTimestamp());
    }

    public void EndCommit()
    {
        lock (_lock)
            _commit = null;
    }

    public IDiskFile Open(string path, FileMode mode, long reserve = 0) =>
        new TimedFile(disk.Open(path, mode, reserve), this);

    public Stream OpenRead(string path) => disk.OpenRead(path);

    public string[] List(string directory) => disk.List(directory);

    public void CreateDirectory(string path) => disk.CreateDirectory(path);

    public void Rename(string from, string to) => disk.Rename(from, to);

    public void Delete(string path) => disk.Delete(path);

    public void DeleteGradually(string path) => disk.DeleteGradually(path);

    public void SyncDirectory(string path)
    {
        var started = Timestamp;
        disk.SyncDirectory(path);
        Synced(started);
    }

    private long Timestamp => time.GetTimestamp();

    private void Synced(long started)
    {
        var now = Timestamp;
        lock (_lock)
        {
            if (_commit is not var (thread, _) || thread != Environment.CurrentManagedThreadId)
                return;
            _commit = (thread, now);
            _lastSync = (time.GetElapsedTime(started, now), now);
        }
    }

    private sealed class TimedFile(IDiskFile file, TimedDisk owner) : IDiskFile
    {
        public void Write(ReadOnlySpan<byte> bytes, long offset) => file.Write(bytes, offset);

        public void SetLength(long length) => file.SetLength(length);

        public void Sync()
        {
            var started = owner.Timestamp;
            file.Sync();
            owner.Synced(started);
        }

        public void Dispose() => file.Dispose();
    }
}
