namespace Failover.Storage.Disk;

/// <summary>Files that only their owner can read, because they hold the users' data.</summary>
internal static class PrivateFiles
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>The mode applies if the file is created.</summary>
    public static FileStream Open(string path, FileMode mode, FileShare share, int bufferBytes = 0, long reserve = 0)
    {
        var options = new FileStreamOptions
        {
            Mode = mode,
            Access = FileAccess.ReadWrite,
            Share = share,
            BufferSize = bufferBytes,
            PreallocationSize = reserve,
        };
        if (!OperatingSystem.IsWindows() && mode is not (FileMode.Open or FileMode.Truncate))
            options.UnixCreateMode = OwnerOnly;
        return new FileStream(path, options);
    }

    /// <summary>Creates a file and deletes its name. It stays usable while it is open, and a crash leaves nothing behind.</summary>
    public static FileStream OpenTemporary(string directory, string prefix, int bufferBytes = 0)
    {
        var path = Path.Combine(directory, $"{prefix}-{Guid.NewGuid():N}");
        var file = Open(path, FileMode.CreateNew, FileShare.Delete, bufferBytes);
        try
        {
            File.Delete(path);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Closes a directory to other users, for the files in it that an earlier release has created.</summary>
    public static void Restrict(string directory)
    {
        try
        {
            if (!OperatingSystem.IsWindows() && Directory.Exists(directory))
                File.SetUnixFileMode(directory, OwnerOnly | UnixFileMode.UserExecute);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // Another user owns it, or the file system has no modes. That must not keep the node from starting.
        }
    }
}
