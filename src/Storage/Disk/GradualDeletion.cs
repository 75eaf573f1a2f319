using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Failover.Storage.Disk;

/// <summary>
/// Frees a large file's blocks in small steps. On a file system that is mounted with <c>discard</c>, the log's syncs wait while the
/// disk releases blocks, for about a millisecond per MiB.
/// </summary>
internal static partial class GradualDeletion
{
    private const long StepBytes = 4 << 20;

    /// <summary>Beyond this many files, free space matters more than short pauses.</summary>
    private const int MaxWaiting = 32;

    private const int SetSignal = 10;
    private const int IgnoredSignal = 23;
    private const int SetLease = 1024;
    private const int WriteLease = 1;
    private const int NoLease = 2;
    private const int EmptyPath = 0x1000;
    private const uint LinkCount = 4;
    private const int LinkCountOffset = 16;
    private const int StatusBytes = 256;

    private static readonly Lazy<Worker> Worker = new(() => new("failover-deletions"));
    private static int _waiting;

    /// <summary>Removes the file's name at once, and its content in the background.</summary>
    /// <returns>False if the file is small, or cannot be deleted this way. It is then unchanged.</returns>
    public static bool TryStart(string path)
    {
        if (
            !OperatingSystem.IsLinux()
            || _waiting >= MaxWaiting
            || new FileInfo(path) is not { Exists: true, Length: > StepBytes, LinkTarget: null }
        )
            return false;
        SafeFileHandle? file = null;
        try
        {
            file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
            File.Delete(path);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            file?.Dispose();
            return false;
        }

        Interlocked.Increment(ref _waiting);
        Worker.Value.Run(
            () => Shrink(file, path),
            _ =>
            {
                file.Dispose();
                Interlocked.Decrement(ref _waiting);
            }
        );
        return true;
    }

    /// <summary>Truncates a deleted file, unless a hard link or a reader still needs its content.</summary>
    internal static void Shrink(SafeFileHandle file, string path)
    {
        if (HasLinks(file) || IsOpenElsewhere(file))
            return;
        for (var length = RandomAccess.GetLength(file); length > 0; )
        {
            var started = Stopwatch.GetTimestamp();
            RandomAccess.SetLength(file, length = Math.Max(0, length - StepBytes));
            // The blocks are released when the journal commits.
            LocalDisk.Sync(file, path);
            // The disk is left to the log for twice as long, unless files pile up.
            if (_waiting <= MaxWaiting / 4)
                Thread.Sleep(2 * Stopwatch.GetElapsedTime(started));
        }
    }

    private static bool HasLinks(SafeFileHandle file)
    {
        Span<byte> status = stackalloc byte[StatusBytes];
        return GetStatus(file, "", EmptyPath, LinkCount, status) != 0
            || MemoryMarshal.Read<uint>(status[LinkCountOffset..]) > 0;
    }

    /// <summary>Linux grants a write lease only to a file's sole user. The default signal for a broken lease would end the process.</summary>
    private static bool IsOpenElsewhere(SafeFileHandle file) =>
        Control(file, SetSignal, IgnoredSignal) != 0
        || Control(file, SetLease, WriteLease) != 0
        || Control(file, SetLease, NoLease) != 0;

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int GetStatus(SafeFileHandle file, string path, int flags, uint fields, Span<byte> status);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Control(SafeFileHandle file, int command, int argument);
}
