using System.Runtime.InteropServices;

namespace Failover.Storage.Disk;

/// <summary>The disk refused something, or holds what cannot be used.</summary>
internal class StorageException(string operation, string path, string reason, Exception? innerException = null)
    : IOException($"{operation} of {path} failed: {reason}", innerException)
{
    public static StorageException FromErrno(string operation, string path, int errno) =>
        new(operation, path, Marshal.GetPInvokeErrorMessage(errno));

    /// <summary>Whether .NET reports a refusal of the disk in its own way.</summary>
    public static bool IsMissingFor(Exception e) =>
        e is IOException and not StorageException or UnauthorizedAccessException;
}

/// <summary>A file's content is not what was written: its checksum or its structure says so.</summary>
internal sealed class CorruptFileException(StorageProblem problem)
    : StorageException("read", problem.Path, $"corrupt at offset {problem.Offset}: {problem.What}")
{
    public CorruptFileException(string path, long offset, string what)
        : this(new StorageProblem(path, offset, what)) { }

    public StorageProblem Problem => problem;
}

/// <summary>Something on disk that is not as it should be, and where.</summary>
/// <param name="Path">The file.</param>
/// <param name="Offset">The first byte concerned.</param>
/// <param name="What">The damage there.</param>
internal sealed record StorageProblem(string Path, long Offset, string What)
{
    public override string ToString() => $"{Path} at offset {Offset}: {What}";
}
