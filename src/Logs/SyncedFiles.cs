using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Failover.Storage.Disk;

namespace Failover.Logs;

/// <summary>Files whose writes return when they are on disk. Only their owner can read them.</summary>
internal static class SyncedFiles
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Makes an existing file private if it is world-accessible, as earlier releases created it.</summary>
    public static void Restrict(string path)
    {
        try
        {
            if (!OperatingSystem.IsWindows() && File.Exists(path) && (File.GetUnixFileMode(path) & Others) != 0)
                File.SetUnixFileMode(path, OwnerOnly);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // Another user owns it, or the file system has no modes. That must not keep the node from starting.
        }
    }

    /// <summary>Opens a file for writing, and makes its name survive a power failure.</summary>
    /// <remarks>Each write is synchronous and reports its own error, which <c>Flush(true)</c> would hide.</remarks>
    public static FileStream Open(string path, FileMode mode)
    {
        var options = new FileStreamOptions
        {
            Mode = mode,
            Access = FileAccess.Write,
            Share = FileShare.Read | FileShare.Delete,
            Options = FileOptions.WriteThrough,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = OwnerOnly;
        var file = new FileStream(path, options);
        try
        {
            LocalDisk.Instance.SyncDirectory(Path.GetDirectoryName(file.Name)!);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Durably creates a directory and its missing parents.</summary>
    public static void CreateDirectory(string path)
    {
        var directory = new DirectoryInfo(path);
        if (directory.Exists)
            return;
        var parent = directory.Parent!.FullName;
        CreateDirectory(parent);
        directory.Create();
        LocalDisk.Instance.SyncDirectory(parent);
    }

    /// <summary>Appends one JSON document per line.</summary>
    public static void AppendLines<T>(string path, IEnumerable<T> documents, JsonTypeInfo<T> type)
    {
        CreateDirectory(Path.GetDirectoryName(path)!);
        using var lines = new MemoryStream();
        // Terminates a line that a crash or a failed write has truncated.
        lines.WriteByte((byte)'\n');
        foreach (var document in documents)
        {
            JsonSerializer.Serialize(lines, document, type);
            lines.WriteByte((byte)'\n');
        }

        using var file = Open(path, FileMode.Append);
        file.Write(lines.GetBuffer().AsSpan(0, (int)lines.Length));
    }
}
