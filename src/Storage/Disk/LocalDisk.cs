using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Failover.Storage.Disk;

/// <summary>
/// The real file system. .NET swallows fsync errors, so on Linux this calls libc directly. On Windows and macOS, which
/// are supported for development only, directories are not synced.
/// </summary>
internal sealed partial class LocalDisk : IDisk
{
    private const int CloseOnExec = 0x80000;
    private const int Interrupted = 4;

    public static LocalDisk Instance { get; } = new();

    public IDiskFile Open(string path, FileMode mode, long reserve = 0)
    {
        const FileShare Any = FileShare.ReadWrite | FileShare.Delete;
        var file = PrivateFiles.Open(path, mode, Any, reserve: reserve);
        if (reserve > 0)
            file.SetLength(reserve);
        return new LocalFile(path, file);
    }

    public Stream OpenRead(string path) => File.OpenRead(path);

    public string[] List(string directory)
    {
        var paths = Directory.GetFileSystemEntries(directory);
        Array.Sort(paths, string.CompareOrdinal);
        return paths;
    }

    public void CreateDirectory(string path) => Directory.CreateDirectory(path);

    public void Rename(string from, string to)
    {
        if (Directory.Exists(from))
            Directory.Move(from, to);
        else
            File.Move(from, to, overwrite: true);
    }

    public void Delete(string path)
    {
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
        else
            File.Delete(path);
    }

    public void DeleteGradually(string path)
    {
        if (!GradualDeletion.TryStart(path))
            Delete(path);
    }

    public void SyncDirectory(string path)
    {
        if (!OperatingSystem.IsLinux())
            return;
        using var directory = OpenDirectory(path, CloseOnExec);
        if (directory.IsInvalid)
            throw StorageException.FromErrno("open", path, Marshal.GetLastPInvokeError());
        // Not fdatasync: it may leave out new entries.
        Check("fsync", SyncAll, directory, path);
    }

    /// <inheritdoc cref="IDiskFile.Sync"/>
    public static void Sync(SafeFileHandle file, string path)
    {
        if (OperatingSystem.IsLinux())
            Check("fdatasync", SyncData, file, path);
        else
#pragma warning disable RS0030 // Banned because it hides errors on Linux.
            RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
    }

    /// <summary>Never repeats a sync that failed: the kernel has dropped the pages, and the next call would claim success.</summary>
    private static void Check(string operation, Func<SafeFileHandle, int> sync, SafeFileHandle file, string path)
    {
        while (sync(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() is var error and not Interrupted)
                throw StorageException.FromErrno(operation, path, error);
        }
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial SafeFileHandle OpenDirectory(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int SyncAll(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int SyncData(SafeFileHandle file);

    private sealed class LocalFile(string path, FileStream file) : IDiskFile
    {
        private readonly SafeFileHandle _handle = file.SafeFileHandle;

        public void Write(ReadOnlySpan<byte> bytes, long offset) => RandomAccess.Write(_handle, bytes, offset);

        public void SetLength(long length) => RandomAccess.SetLength(_handle, length);

        public void Sync() => LocalDisk.Sync(_handle, path);

        public void Dispose() => file.Dispose();
    }
}
