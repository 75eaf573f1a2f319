namespace Failover.Fixtures;

/// <summary>The machine died in the middle of a disk operation.</summary>
internal sealed class PowerFailureException : Exception;

/// <summary>The disk reported an error for a sync.</summary>
internal sealed class SyncFailureException() : IOException("Input/output error");

/// <summary>
/// A disk in memory that knows what was synced. After a power failure any part of the rest may have reached it, sector by
/// sector and in any order, and so may creations, renames and deletions.
/// </summary>
internal sealed class SimulatedDisk : IDisk
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, SimulatedContent> _files = [];
    private readonly Dictionary<string, SimulatedContent> _durableFiles = [];
    private readonly List<NameChange> _changes = [];

    /// <summary>After how many more operations the power fails.</summary>
    public int? PowerFailsAfter { get; set; }

    /// <summary>
    /// Asked at each sync of a file. If it returns a generator, the sync fails: see <see cref="SimulatedContent.FailSync"/>.
    /// </summary>
    public Func<string, Random?>? FailsSync { get; set; }

    /// <summary>Called before each operation with its name and path; what it throws, the operation throws.</summary>
    public Action<string, string>? Before { get; set; }

    /// <summary>Called with each file that is read.</summary>
    public Action<string>? Read { get; set; }

    public IEnumerable<string> Files
    {
        get
        {
            lock (_lock)
                return [.. _files.Keys];
        }
    }

    public byte[] this[string path]
    {
        get => [.. _files[path].Bytes];
        set => (_files[path] = new SimulatedContent()).Write(0, value);
    }

    /// <summary>The disk's content when the machine is switched on again.</summary>
    public SimulatedDisk AfterPowerFailure(Random random)
    {
        var after = new SimulatedDisk();
        var names = new Dictionary<string, SimulatedContent>(_durableFiles);
        var share = random.Next(4) switch
        {
            0 => 0.0,
            1 => 1.0,
            _ => random.NextDouble(),
        };
        foreach (var change in _changes.Where(_ => random.NextDouble() < share))
            change.Apply(names);
        foreach (var (name, content) in names)
            after._files[name] = after._durableFiles[name] = content.AfterPowerFailure(random);
        return after;
    }

    public IDiskFile Open(string path, FileMode mode, long reserve = 0)
    {
        Enter("open", path);
        lock (_lock)
        {
            if (mode == FileMode.Create)
            {
                Change(new NameChange(path, null, new SimulatedContent()));
                _files[path].SetLength((int)reserve);
            }
            return new OpenFile(this, path, _files[path]);
        }
    }

    public Stream OpenRead(string path)
    {
        Read?.Invoke(path);
        lock (_lock)
            return _files.ContainsKey(path) ? new MemoryStream(this[path]) : throw new FileNotFoundException(path);
    }

    public string[] List(string directory)
    {
        lock (_lock)
            return
            [
                .. _files
                    .Keys.Where(p => p.StartsWith($"{directory}/", StringComparison.Ordinal))
                    .Select(p => $"{directory}/{p[(directory.Length + 1)..].Split('/')[0]}")
                    .Distinct()
                    .Order(StringComparer.Ordinal),
            ];
    }

    public void CreateDirectory(string path) => Enter("mkdir", path);

    public void Rename(string from, string to)
    {
        Enter("rename", from);
        lock (_lock)
        {
            // A journal commits a directory's earlier changes no later than its new name.
            Persist(c => IsIn(from, Path.GetDirectoryName(c.Name)!));
            Change(new NameChange(to, from, _files.GetValueOrDefault(from)));
        }
    }

    public void Delete(string path)
    {
        Enter("unlink", path);
        lock (_lock)
            Change(new NameChange(path, null, null));
    }

    public void SyncDirectory(string path)
    {
        Enter("fsync", path);
        lock (_lock)
            Persist(c => Path.GetDirectoryName(c.Name) == path || Path.GetDirectoryName(c.From) == path);
    }

    private static bool IsIn(string directory, string path) =>
        $"{path}/".StartsWith($"{directory}/", StringComparison.Ordinal);

    private void Persist(Predicate<NameChange> which)
    {
        foreach (var change in _changes.FindAll(which))
            change.Apply(_durableFiles);
        _changes.RemoveAll(which);
    }

    private void Change(NameChange change)
    {
        change.Apply(_files);
        _changes.Add(change);
    }

    private void Enter(string operation, string path)
    {
        Before?.Invoke(operation, path);
        Count();
    }

    private void Count()
    {
        lock (_lock)
        {
            if (PowerFailsAfter is { } left)
                PowerFailsAfter = left > 0 ? left - 1 : throw new PowerFailureException();
        }
    }

    private sealed class OpenFile(SimulatedDisk disk, string path, SimulatedContent content) : IDiskFile
    {
        public void Write(ReadOnlySpan<byte> bytes, long offset)
        {
            // The power fails after the write was handed to the kernel: it is among what may or may not arrive.
            disk.Before?.Invoke("pwrite", path);
            lock (disk._lock)
                content.Write((int)offset, bytes.ToArray());
            disk.Count();
        }

        public void SetLength(long length)
        {
            disk.Enter("ftruncate", path);
            lock (disk._lock)
                content.SetLength((int)length);
        }

        public void Sync()
        {
            disk.Enter("fdatasync", path);
            lock (disk._lock)
            {
                if (disk.FailsSync?.Invoke(path) is { } random)
                {
                    content.FailSync(random);
                    throw new SyncFailureException();
                }
                content.Sync();
            }
        }

        public void Dispose() { }
    }

    /// <summary>A name now means this content, or none; with <paramref name="From"/>, a file or a whole directory was renamed.</summary>
    private sealed record NameChange(string Name, string? From, SimulatedContent? Content)
    {
        public void Apply(Dictionary<string, SimulatedContent> names)
        {
            foreach (var (name, content) in names.Where(n => IsIn(From ?? Name, n.Key)).ToArray())
            {
                names.Remove(name);
                if (From is not null)
                    names[Name + name[From.Length..]] = content;
            }
            if (Content is not null)
                names[Name] = Content;
        }
    }
}
