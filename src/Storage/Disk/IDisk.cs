namespace Failover.Storage.Disk;

/// <summary>The file system. Tests substitute one that injects errors, torn writes and power failures.</summary>
/// <remarks>
/// Only <see cref="IDiskFile.Sync"/> and <see cref="SyncDirectory"/> make changes durable. Thread-safe, but each open
/// file is used by one thread at a time.
/// </remarks>
internal interface IDisk
{
    /// <summary>Opens a file for writing.</summary>
    /// <param name="reserve">Bytes to preallocate in a new file; they read as zeros.</param>
    IDiskFile Open(string path, FileMode mode, long reserve = 0);

    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    Stream OpenRead(string path);

    /// <summary>Full paths of a directory's files and directories, in ordinal order.</summary>
    string[] List(string directory);

    /// <summary>Creates the directory and its parents if they are missing.</summary>
    void CreateDirectory(string path);

    /// <summary>Atomically renames a directory or a file, replacing an existing file.</summary>
    void Rename(string from, string to);

    /// <summary>Deletes a file, or a directory with its content, if it exists.</summary>
    void Delete(string path);

    /// <summary>Like <see cref="Delete"/>, but may free the space later, so that it delays no sync.</summary>
    void DeleteGradually(string path) => Delete(path);

    /// <summary>Makes creations, renames and deletions in the directory survive a power failure.</summary>
    void SyncDirectory(string path);
}

internal interface IDiskFile : IDisposable
{
    void Write(ReadOnlySpan<byte> bytes, long offset);

    void SetLength(long length);

    /// <summary>Makes what was written survive a power failure.</summary>
    void Sync();
}

internal static class DiskExtensions
{
    /// <summary>The extension of a file that is being written.</summary>
    public const string Unfinished = ".tmp";

    /// <summary>Durably creates or replaces a file. A power failure leaves the old content or the new, never a part.</summary>
    public static void WriteAtomically(this IDisk disk, string path, ReadOnlySpan<byte> content, long reserve = 0)
    {
        using (var file = disk.Open(path + Unfinished, FileMode.Create, reserve))
        {
            file.Write(content, 0);
            file.Sync();
        }
        disk.Rename(path + Unfinished, path);
        disk.SyncDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Durably renames a file or a directory, possibly into another directory.</summary>
    public static void Move(this IDisk disk, string from, string to)
    {
        disk.Rename(from, to);
        foreach (var directory in new[] { to, from }.Select(Path.GetDirectoryName).Distinct())
            disk.SyncDirectory(directory!);
    }

    /// <summary>An unused name under which to keep something that is damaged.</summary>
    public static string DamagedName(this IDisk disk, string path) =>
        Enumerable
            .Range(1, int.MaxValue)
            .Select(number => $"{path}.damaged-{number}")
            .Except(disk.List(Path.GetDirectoryName(path)!))
            .First();

    public static string[] List(this IDisk disk, string directory, string extension) =>
        Array.FindAll(disk.List(directory), path => path.EndsWith(extension, StringComparison.Ordinal));

    public static long LengthOf(this IDisk disk, string path)
    {
        using var file = disk.OpenRead(path);
        return file.Length;
    }

    public static byte[] ReadAll(this IDisk disk, string path) =>
        LargeAllocation.Run(() =>
        {
            using var file = disk.OpenRead(path);
            var bytes = GC.AllocateUninitializedArray<byte>(checked((int)file.Length));
            file.ReadExactly(bytes);
            return bytes;
        });
}
