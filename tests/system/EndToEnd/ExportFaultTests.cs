namespace Failover.EndToEnd;

/// <summary>The disk that receives a backup fails. The command syncs the file with fdatasync, and then its directory with fsync.</summary>
[Collection(StandardFormation.Name)]
[Trait("Tier", "Slow")]
public sealed class ExportFaultTests(StandardFormation standard)
{
    private const string Previous = "the previous backup";

    [StraceTheory]
    [InlineData("fsync,fdatasync", "EIO", 1, false)]
    [InlineData("fsync,fdatasync", "ENOSPC", 1, false)]
    [InlineData("fsync", "EIO", 1, true)]
    [InlineData("fsync,fdatasync", "EINVAL", 0, true)]
    public async Task A_failed_sync_fails_the_export_unless_the_file_system_cannot_sync(
        string calls,
        string error,
        int exitCode,
        bool isReplaced
    )
    {
        var (formation, _) = await standard.Whole();
        using var backups = new TemporaryDirectory();
        var file = backups.Write("map.jsonl", Previous);
        string[] strace = ["-f", "-o", "/dev/null", "-e", $"trace={calls}", "-e", $"inject={calls}:error={error}"];

        var export = await CommandLine.Run(
            "strace",
            [.. strace, formation.Command, "export", file, "--force", "--dir", formation.Directory],
            StandardFormation.MaxWait
        );

        Assert.Equal(exitCode, export.ExitCode);
        Assert.Matches(exitCode == 0 ? "^$" : "^failover: f(data)?sync of .+ failed: ", export.Error);
        Assert.StartsWith(isReplaced ? "{" : Previous, await File.ReadAllTextAsync(file), StringComparison.Ordinal);
        Assert.Equal([file], Directory.GetFileSystemEntries(backups.Path));
    }
}
