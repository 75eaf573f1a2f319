using System.Runtime.InteropServices;
using Failover.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Failover.Client.Api;

/// <summary>The type, permissions and owner of a file. .NET exposes no owners, and a type only after opening the file.</summary>
internal sealed partial record FileStatus(bool IsRegular, UnixFileMode Mode, (uint User, uint Group)? Owner)
{
    private const int WorkingDirectory = -100; // AT_FDCWD
    private const uint TypeModeAndOwner = 0x1B;
    private const int TypeBits = 0xF000;
    private const int RegularFile = 0x8000;
    private const int PermissionBits = 0x1FF;
    private const UnixFileMode OwnerBits = (UnixFileMode)0b111_000_000;
    private const UnixFileMode OtherBits = (UnixFileMode)0b000_000_111;
    private const uint Unchanged = uint.MaxValue;
    private const int NotPermitted = 1; // EPERM
    private const int Missing = 2; // ENOENT

    /// <summary>Follows symbolic links.</summary>
    /// <returns>Null if there is no such file.</returns>
    public static FileStatus? Of(string path)
    {
        if (!OperatingSystem.IsLinux() || !HasStatx())
            return WithoutOwner(path);
        if (Statx(WorkingDirectory, path, 0, TypeModeAndOwner, out var status) == 0)
            return new(
                (status.Mode & TypeBits) == RegularFile,
                (UnixFileMode)(status.Mode & PermissionBits),
                (status.User, status.Group)
            );
        return Marshal.GetLastPInvokeError() switch
        {
            Missing => null,
            // Old container runtimes filter this system call.
            NotPermitted => WithoutOwner(path),
            var error => throw StorageException.FromErrno("stat", path, error),
        };
    }

    /// <summary>Applies these permissions to a file, and this owner and group if the user is allowed to.</summary>
    /// <remarks>World access comes from a umask rather than a decision, so only the owner's bits of such a mode are copied.</remarks>
    public void CopyAccessTo(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
            return;
        if (Owner is var (user, group) && ChangeOwner(file, user, group) != 0)
            _ = ChangeOwner(file, Unchanged, group);
        try
        {
            File.SetUnixFileMode(file, (Mode & OtherBits) == 0 ? Mode : Mode & OwnerBits);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // The file system has no permissions.
        }
    }

    private static FileStatus? WithoutOwner(string path) =>
        Path.Exists(path)
            ? new(!Directory.Exists(path), OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(path), null)
            : null;

    /// <summary>glibc 2.27 lacks it.</summary>
    private static bool HasStatx() => NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "statx", out _);

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint fields, out Status status);

    [LibraryImport("libc", EntryPoint = "fchown")]
    private static partial int ChangeOwner(SafeFileHandle file, uint user, uint group);

    /// <summary><c>struct statx</c>, which has the same layout on all architectures.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private readonly struct Status
    {
        [FieldOffset(20)]
        public readonly uint User;

        [FieldOffset(24)]
        public readonly uint Group;

        [FieldOffset(28)]
        public readonly ushort Mode;
    }
}
