using Failover.Storage.Disk;

namespace Failover.Client.Api;

/// <summary>Saves a backup, so that a failure or a power loss leaves the previous file or the whole new one.</summary>
internal static class BackupFile
{
    /// <summary>The names of the temporary files, which a killed export leaves behind.</summary>
    public const string UnfinishedPattern = "failover-export-*.tmp";

    private const int AccessDenied = 13; // EACCES
    private const int Invalid = 22; // EINVAL
    private const int NotSupported = 95; // EOPNOTSUPP

    /// <summary>Follows a symbolic link. The file is private, unless it replaces one that was shared with a group.</summary>
    /// <param name="replace">Allows replacing a file that is not empty, but never with a backup of no keys.</param>
    /// <param name="write">Returns the number of keys.</param>
    /// <param name="verify">Receives the path of the temporary file, and throws to discard it.</param>
    /// <returns>The result of <paramref name="write"/>.</returns>
    /// <exception cref="CommandException">The path cannot hold a backup, or holds one that must stay.</exception>
    public static async Task<long> SaveAsync(
        string path,
        bool replace,
        Func<Stream, Task<long>> write,
        Func<string, Task>? verify = null
    )
    {
        path = Path.GetFullPath(path);
        var previous = FileStatus.Of(path);
        if (previous is { IsRegular: false })
            throw new CommandException($"{path} is not a regular file; name a file, or omit it to use standard output");
        var file = FollowLinks(path);
        var directory = Path.GetDirectoryName(file)!;
        if (!replace && HasContent(file))
            throw Exists(path);

        // Unique, because scheduled exports can overlap.
        var unfinished = Path.Join(
            directory,
            UnfinishedPattern.Replace("*", $"{Guid.NewGuid():N}", StringComparison.Ordinal)
        );
        var stream = PrivateFiles.Open(unfinished, FileMode.CreateNew, FileShare.None);
        long count;
        try
        {
            await using (stream)
            {
                count = await write(stream);
                await stream.FlushAsync();
                previous?.CopyAccessTo(stream.SafeFileHandle);
                Sync(() => LocalDisk.Sync(stream.SafeFileHandle, file), Invalid, NotSupported);
            }

            if (verify is not null)
                await verify(unfinished);
            // Checked again, because another export may have finished meanwhile.
            if (!replace && HasContent(file))
                throw Exists(path);
            if (count == 0 && HasContent(file))
                throw new CommandException($"the formation has no keys, so the backup {path} was not replaced");
            File.Move(unfinished, file, overwrite: replace || previous is not null);
        }
        catch
        {
            File.Delete(unfinished);
            throw;
        }

        // A directory that the user may write but not read cannot be opened for a sync.
        Sync(() => LocalDisk.Instance.SyncDirectory(directory), Invalid, NotSupported, AccessDenied);
        return count;
    }

    private static bool HasContent(string file) => new FileInfo(file) is { Exists: true, Length: > 0 };

    private static CommandException Exists(string path) =>
        new($"{path} already exists; name a new file, or replace it with --force");

    private static string FollowLinks(string path)
    {
        var named = Path.GetDirectoryName(path)!;
        var directory = Paths.Real(named);
        if (!Directory.Exists(directory))
            throw new CommandException($"the directory {named} does not exist");
        var file = Path.Join(directory, Path.GetFileName(path));
        return new FileInfo(file).LinkTarget is { } target ? FollowLinks(Path.Combine(directory, target)) : file;
    }

    /// <param name="unavailable">Errors that mean sync is unsupported, as on some network file systems.</param>
    private static void Sync(Action sync, params int[] unavailable)
    {
        try
        {
            sync();
        }
        catch (StorageException refused) when (unavailable.Contains(refused.HResult)) { }
    }
}
