using System.Globalization;
using Failover.Storage.Disk;

namespace Failover.Client.Api;

/// <summary>A directory of backups that are named by their time. Other files in it are left alone.</summary>
internal sealed class BackupDirectory(string path)
{
    private const string NameFormat = "'failover-'yyyyMMdd'T'HHmmss'Z.jsonl'";

    /// <summary>A running export writes more often than this.</summary>
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromHours(2);

    /// <summary>Stores a backup under its final name only after it has passed the checks of an import.</summary>
    /// <exception cref="CommandException">Nothing was stored.</exception>
    public async Task<(string File, long Keys)> AddAsync(FormationApi api, DateTimeOffset now, CancellationToken cancel)
    {
        if (!Directory.Exists(path))
        {
            Directory.CreateDirectory(path);
            PrivateFiles.Restrict(path);
        }

        foreach (var unfinished in new DirectoryInfo(path).GetFiles(BackupFile.UnfinishedPattern))
        {
            if (now - unfinished.LastWriteTimeUtc > AbandonedAfter)
                unfinished.Delete();
        }

        var file = Path.Join(path, now.UtcDateTime.ToString(NameFormat, CultureInfo.InvariantCulture));
        return (
            file,
            await BackupFile.SaveAsync(file, replace: false, Write, unfinished => VerifyAsync(unfinished, cancel))
        );

        // After a FLUSHALL, empty backups would displace all those that have the data.
        async Task<long> Write(Stream stream) =>
            await MapExport.WriteAsync(api, replica: null, stream.Write, cancel) is > 0 and var keys
                ? keys
                : throw new CommandException("the formation has no keys, so no backup was stored and none was deleted");
    }

    /// <summary>Deletes the oldest backups.</summary>
    /// <param name="added">It stays even if a wrong clock has given it an old name.</param>
    /// <param name="keep">Includes <paramref name="added"/>.</param>
    public void Prune(string added, int keep)
    {
        var others = new DirectoryInfo(path)
            .GetFiles()
            .Where(file => IsBackup(file) && file.Name != Path.GetFileName(added))
            .OrderByDescending(file => file.Name, StringComparer.Ordinal);
        foreach (var old in others.Skip(keep - 1))
            old.Delete();
    }

    private static bool IsBackup(FileInfo file) =>
        DateTime.TryParseExact(file.Name, NameFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out _)
        && file.Length > 0;

    /// <summary>A proxy can end a response cleanly although the node did not finish it.</summary>
    private static async Task VerifyAsync(string file, CancellationToken cancel)
    {
        using var written = await ImportFile.OpenAsync(file, "the export", cancel);
        var check = new BackupCheck();
        await foreach (var line in written.Lines(ignoreUnknownFields: true, ignoreChecksums: false, cancel))
            check.Add(line);
        if ((check.Defect ?? (check.LacksEnd ? "is truncated" : null)) is { } defect)
            throw new CommandException($"the export {defect}, so no backup was stored and none was deleted");
    }
}
