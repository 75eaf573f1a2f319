namespace Failover.Storage;

/// <summary><c>failover.data-dir</c> cannot be used, for a reason that the operator can act on.</summary>
internal sealed class DataDirectoryException(string path, string reason, Exception? innerException = null)
    : Exception($"failover.data-dir = {path}: {reason}", innerException);

/// <summary>
/// A node's place on disk. Held by one process at a time; each opening is a new incarnation of the node.
/// </summary>
/// <remarks>The instance is immutable but for <see cref="Dispose"/>; any thread may read it.</remarks>
internal sealed class NodeDirectory : IDisposable
{
    private readonly IDisk _disk;
    private readonly FileStream _lock;
    private readonly NodeId _node;
    private readonly DurableFile _identity;
    private volatile int _format = FileFormat.Former;

    /// <summary>The largest incarnation that is on disk.</summary>
    private long _last;

    private NodeDirectory(IDisk disk, string path, NodeId node, FileStream held, TimeProvider time)
    {
        (_disk, Root, _node, _lock) = (disk, path, node, held);
        _identity = File("node");
        Incarnation = NextIncarnation(time);
        _format = Math.Max(_format, _identity.Found);
    }

    public string Root { get; }

    /// <summary>Larger than that of any earlier opening: on disk before this instance exists.</summary>
    public Incarnation Incarnation { get; }

    /// <summary>The process that had the directory before ended because it was asked to.</summary>
    public bool WasStopped { get; private set; }

    /// <summary>In which format the node's small files are written. Any thread may read it.</summary>
    public int Format => _format;

    /// <summary>Creates the directory when it is missing, locks it, and counts one start more.</summary>
    /// <param name="path"><c>failover.data-dir</c>.</param>
    /// <param name="node">Whose directory it is: another name's is refused.</param>
    /// <param name="time">Tells a directory that was emptied from a new one: incarnations grow even across that.</param>
    /// <param name="disk">The disk; the machine's own by default.</param>
    /// <exception cref="DataDirectoryException">It cannot be used as it is.</exception>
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
        catch (Exception e) when (StorageException.IsMissingFor(e))
        {
            throw new DataDirectoryException(path, e.Message, e);
        }

        var held = Lock(path);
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

    /// <summary>Where the replica of a partition keeps its data. Not created yet.</summary>
    public string Partition(PartitionId partition) => Path.Combine(Root, $"partition-{partition}");

    /// <summary>A small file of the node's own, such as its acceptor's promise.</summary>
    public DurableFile File(string name) => new(Path.Combine(Root, name), _disk);

    /// <summary>The others know this incarnation of the node: the next opening is a newer one.</summary>
    /// <exception cref="StorageException">It is not on disk.</exception>
    public void Outgrow(Incarnation known) => Save(known.Value);

    /// <summary>
    /// Every node of the formation reads this format: from now on small files are written in it, and the former release
    /// can no longer start here. Any thread may call it.
    /// </summary>
    /// <exception cref="StorageException">It is not on disk.</exception>
    public void Upgrade(int format)
    {
        if (_format >= format)
            return;
        _format = format;
        Save(Incarnation.Value);
    }

    /// <summary>This process ends because it was asked to: the next one says so (<see cref="WasStopped"/>).</summary>
    public void NoteStop()
    {
        try
        {
            System.IO.File.WriteAllText(Stopped, $"{_last}\n");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Then the next start passes for that of a node that had failed. Nothing but the history's words depends on it.
        }
    }

    /// <summary>Lets another process have the directory.</summary>
    public void Dispose() => _lock.Dispose();

    /// <summary>The kernel gives the lock back when the process ends, however it ends.</summary>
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

            // It names the run that ended: one that was killed later has not written it anew.
            WasStopped = System.IO.File.Exists(Stopped) && System.IO.File.ReadAllText(Stopped) == $"{_last}\n";
        }

        // The clock is a guess that spares an emptied directory a second start. When it is behind, the others say so (Outgrow).
        var next = Math.Max(_last + 1, time.GetUtcNow().ToUnixTimeMilliseconds());
        Save(next);
        return new Incarnation(next);
    }

    private void Save(long incarnation)
    {
        lock (_identity)
        {
            _last = Math.Max(_last, incarnation);
            using var content = new MemoryStream();
            using var writer = new BinaryWriter(content);
            writer.Write(_last);
            writer.Write(_node.Value);
            _identity.Format = _format;
            _identity.Save(content.ToArray());
        }
    }
}
