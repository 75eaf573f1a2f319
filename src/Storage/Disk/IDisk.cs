namespace Failover.Storage.Disk;

/// <summary>
/// The file system, as the storage uses it. An interface because durability can only be tested on a disk that fails, tears
/// and forgets on command.
/// </summary>
/// <remarks>
/// Every member does what it says or throws. Only <see cref="IDiskFile.Sync"/> and <see cref="SyncDirectory"/> make
/// something survive a power failure. Any thread may call, but a file is used by one thread at a time.
/// </remarks>
internal interface IDisk
{
    /// <summary>Opens a file to write it.</summary>
    /// <param name="reserve">How long a new file is at first: zeros, for which the disk has room.</param>
    IDiskFile Open(string path, FileMode mode, long reserve = 0);

    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    Stream OpenRead(string path);

    /// <summary>Full paths of a directory's files and directories, in ordinal order.</summary>
    string[] List(string directory);

    /// <summary>Creates the directory and its parents if they are missing.</summary>
    void CreateDirectory(string path);

    /// <summary>Moves a directory, or a file, which replaces one that has the new name. Atomic.</summary>
    void Rename(string from, string to);

    /// <summary>Deletes a file if it exists.</summary>
    void Delete(string path);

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
    public static byte[] ReadAll(this IDisk disk, string path)
    {
        using var file = disk.OpenRead(path);
        var bytes = GC.AllocateUninitializedArray<byte>(checked((int)file.Length));
        file.ReadExactly(bytes);
        return bytes;
    }
}
