using System.Text;

namespace Failover.Storage;

/// <summary><c>failover.data-dir</c> cannot be used, for a reason that the operator can act on.</summary>
internal sealed class DataDirectoryException(string path, string reason, Exception? innerException = null)
    : Exception($"failover.data-dir = {path}: {reason}", innerException);

/// <summary>A node's data directory, locked by one process at a time. Each opening starts a new incarnation.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class NodeDirectory : IDisposable
{
    private readonly FileStream _lock;
    private readonly NodeId _node;
    private readonly DurableFile _identity;
    private volatile int _format = FileFormat.Shared;

    /// <summary>The largest incarnation that is on disk.</summary>
    private long _last;
    private volatile bool _isStopping;

    private NodeDirectory(IDisk disk, string path, NodeId node, FileStream held, TimeProvider time)
    {
        (Disk, Root, _node, _lock) = (new TimedDisk(disk, time), path, node, held);
        _identity = File("node");
        Incarnation = NextIncarnation(time);
        _format = Math.Max(_format, _identity.Found);
    }

    public string Root { get; }

    /// <summary>The disk of the small files.</summary>
    public TimedDisk Disk { get; }

    /// <summary>Larger than any earlier incarnation, and already durable.</summary>
    public Incarnation Incarnation { get; }

    /// <summary>The previous process shut down gracefully.</summary>
    public bool WasStopped { get; private set; }

    /// <summary>Where the log ended at the last graceful shutdown; null if that was not recorded.</summary>
    public LogEnd? LogEnd { get; private set; }

    /// <summary>The format of the node's small files.</summary>
    public int Format => _format;

    /// <summary>Creates the directory if necessary, locks it and advances the incarnation.</summary>
    /// <param name="path"><c>failover.data-dir</c>.</param>
    /// <param name="node">The owner. Another node's directory is refused.</param>
    /// <param name="time">Keeps incarnations growing even if the directory was wiped.</param>
    /// <param name="disk">Defaults to the real file system.</param>
    /// <exception cref="DataDirectoryException">The directory is inaccessible, locked or another node's.</exception>
    /// <exception cref="StorageException">The disk failed, or the identity in it is damaged.</exception>
    public static NodeDirectory Open(string path, NodeId node, TimeProvider time, IDisk? disk = null)
    {
        disk ??= LocalDisk.Instance;
        path = Path.GetFullPath(path);
        try
        {
            disk.CreateDirectory(path);
            disk.SyncDirectory(Path.GetDirectoryName(path) ?? path);
        }
        catch (Exception e) when (StorageException.ShouldWrap(e))
        {
            throw new DataDirectoryException(path, e.Message, e);
        }

        var held = Lock(path);
        PrivateFiles.Restrict(Path.Combine(path, "store"));
        PrivateFiles.Restrict(Path.Combine(path, "tails"));
        try
        {
            return new NodeDirectory(disk, path, node, held, time);
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    private string Stopped => Path.Combine(Root, "stopped");

    /// <summary>A small file of the node's own, such as its acceptor's promise.</summary>
    public DurableFile File(string name) => new(Path.Combine(Root, name), Disk);

    /// <summary>Makes the next incarnation larger than one that peers have already seen.</summary>
    /// <exception cref="StorageException">The write failed.</exception>
    public void Outgrow(Incarnation known) => Save(known.Value);

    /// <summary>
    /// Switches the small files to a format that all members read. Older releases then refuse this directory.
    /// </summary>
    /// <exception cref="StorageException">The write failed.</exception>
    public void Upgrade(int format)
    {
        if (_format >= format)
            return;
        Save(Incarnation.Value, format);
    }

    /// <summary>Records a graceful shutdown for the next process's <see cref="WasStopped"/>.</summary>
    public void NoteStop()
    {
        _isStopping = true;
        WriteStopped(() => System.IO.File.WriteAllText(Stopped, $"{_last}\n"));
    }

    /// <summary>Adds the end of the closed log to the record of a graceful shutdown, if this is one.</summary>
    public void NoteLogEnd(LogEnd end)
    {
        if (_isStopping)
            WriteStopped(() => Disk.WriteAtomically(Stopped, Encoding.ASCII.GetBytes($"{_last}\n{end}\n")));
    }

    /// <summary>Call it before a log that fell short of <see cref="LogEnd"/> is used again, or a restart would report that twice.</summary>
    public void ForgetLogEnd()
    {
        Disk.Delete(Stopped);
        Disk.SyncDirectory(Root);
        LogEnd = null;
    }

    /// <summary>Releases the lock.</summary>
    public void Dispose() => _lock.Dispose();

    private static void WriteStopped(Action write)
    {
        try
        {
            write();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next start is then a crash recovery.
        }
    }

    /// <summary>The kernel releases the lock when the process exits, even after a crash.</summary>
    private static FileStream Lock(string path)
    {
        var holder = Path.Combine(path, "pid");
        try
        {
            var held = new FileStream(
                Path.Combine(path, "lock"),
                FileMode.OpenOrCreate,
                FileAccess.Write,
                FileShare.None
            );
            System.IO.File.WriteAllText(holder, $"{Environment.ProcessId}\n");
            return held;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var by = System.IO.File.Exists(holder)
                ? $" Process {System.IO.File.ReadAllText(holder).Trim()} used it last."
                : "";
            throw new DataDirectoryException(path, e.Message + by, e);
        }
    }

    private Incarnation NextIncarnation(TimeProvider time)
    {
        if (_identity.Load() is { } saved)
        {
            using var reader = new BinaryReader(new MemoryStream(saved));
            var isFirst = _identity.Found == 1;
            _last = isFirst ? reader.Read7BitEncodedInt64() : reader.ReadInt64();
            var owner = isFirst ? reader.ReadFirstString() : reader.ReadString();
            if (owner != _node.Value)
            {
                var reason = $"it holds the data of node {owner}, but this node is {_node}";
                throw new DataDirectoryException(Root, reason);
            }

            // The file names an incarnation, so a stale one does not hide a later crash.
            var stopped = System.IO.File.Exists(Stopped) ? System.IO.File.ReadAllLines(Stopped) : [];
            WasStopped = stopped.FirstOrDefault() == $"{_last}";
            LogEnd = stopped is [_, var end] ? Storage.LogEnd.Parse(end) : null;
        }

        // The clock saves a wiped node one restart. If it is behind, peers report a larger incarnation (Outgrow).
        var next = Math.Max(_last + 1, time.GetUtcNow().ToUnixTimeMilliseconds());
        Save(next);
        return new Incarnation(next);
    }

    private void Save(long incarnation, int format = FileFormat.Shared)
    {
        lock (_identity)
        {
            _last = Math.Max(_last, incarnation);
            using var content = new MemoryStream();
            using var writer = new BinaryWriter(content);
            writer.Write(_last);
            writer.Write(_node.Value);
            _identity.Format = Math.Max(_format, format);
            _identity.Save(content.ToArray());
            _format = _identity.Format;
        }
    }
}
