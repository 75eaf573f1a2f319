using System.Runtime.InteropServices;

namespace Failover.Storage.Disk;

/// <summary>An I/O error or an unusable file.</summary>
internal class StorageException(string operation, string path, string reason, Exception? innerException = null)
    : IOException($"{operation} of {path} failed: {reason}", innerException)
{
    private const int SystemFileLimit = 23; // ENFILE
    private const int ProcessFileLimit = 24; // EMFILE

    /// <summary>Whether a file could not be opened for lack of a descriptor. Unlike a failed sync, this is safe to retry.</summary>
    public bool IsOutOfDescriptors => (InnerException ?? this).HResult is SystemFileLimit or ProcessFileLimit;

    /// <remarks>On Unix, .NET's own I/O errors also carry the number as their <see cref="Exception.HResult"/>.</remarks>
    public static StorageException FromErrno(string operation, string path, int errno) =>
        new(operation, path, Marshal.GetPInvokeErrorMessage(errno)) { HResult = errno };

    /// <summary>Whether this is an I/O error from .NET that has not been wrapped yet.</summary>
    public static bool ShouldWrap(Exception e) =>
        e is IOException and not StorageException or UnauthorizedAccessException;
}

/// <summary>A file has an invalid checksum or structure.</summary>
internal sealed class CorruptFileException(StorageProblem problem)
    : StorageException("read", problem.Path, $"corrupt at offset {problem.Offset}: {problem.What}")
{
    public CorruptFileException(string path, long offset, string what)
        : this(new StorageProblem(path, offset, what)) { }

    public StorageProblem Problem => problem;
}

/// <summary>The location and description of corruption.</summary>
/// <param name="Path">The file.</param>
/// <param name="Offset">The first byte concerned.</param>
/// <param name="What">The damage there.</param>
internal sealed record StorageProblem(string Path, long Offset, string What)
{
    public override string ToString() => $"{Path} at offset {Offset}: {What}";
}
