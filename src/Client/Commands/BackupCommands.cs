using System.CommandLine;
using System.Text;
using Failover.Client.Api;
using Failover.Client.Migration;
using static Failover.Client.Api.Backup;

namespace Failover.Client.Commands;

/// <summary>Exports the whole map to a file, and imports it.</summary>
internal static class BackupCommands
{
    private const string Stream = "-";

    public static IEnumerable<Command> All(CommandEnvironment environment, ConnectionOptions connection)
    {
        var to = OptionFactory.Argument("FILE", "output file [default: standard output]");
        to.DefaultValueFactory = _ => Stream;
        var replica = OptionFactory.Option<string?>(
            "--replica",
            "NODE",
            "export this node's own copies, which works without a majority"
        );
        var from = OptionFactory.Argument(
            "FILE",
            "a file written by export; - reads standard input; redis://HOST:PORT copies from a Redis server"
        );
        var force = OptionFactory.Flag("--force", "replace FILE if it exists, unless there are no keys");
        var partial = OptionFactory.Flag("--partial", "accept a truncated, filtered or empty backup");
        var ignoreChecksums = OptionFactory.Flag("--ignore-checksums", "accept a backup whose lines were edited");
        var noBump = OptionFactory.Flag(
            "--no-bump",
            "do not raise epochs and versions; for a file that is not from another formation"
        );
        var ignoreUnknown = OptionFactory.Flag("--ignore-unknown-fields", "ignore fields that export does not write");
        return
        [
            Scheduled(environment, connection),
            connection.Command(
                "export",
                "Back up all keys as JSON lines",
                async (api, parsed, cancel) =>
                {
                    var (file, node) = (parsed.GetRequiredValue(to), parsed.GetValue(replica));
                    if (node is not null)
                        environment.Error.WriteLine(
                            $"failover: warning: this has only the partitions that {node} holds, and may lack acknowledged writes"
                        );
                    if (file == Stream)
                    {
                        await MapExport.WriteAsync(
                            api,
                            node,
                            lines => environment.Out.Write(Encoding.UTF8.GetString(lines)),
                            cancel
                        );
                        return;
                    }

                    var path = Path.Combine(environment.WorkingDirectory, file);
                    var count = await BackupFile.SaveAsync(path, parsed.GetValue(force), stream =>
                        MapExport.WriteAsync(api, node, stream.Write, cancel)
                    );
                    environment.Out.WriteLine($"exported {Keys(count)} to {file}");
                },
                to,
                replica,
                force
            ),
            connection.Command(
                "import",
                "Import keys from a backup or a Redis server; other keys are unchanged",
                async (api, parsed, cancel) =>
                {
                    var name = parsed.GetRequiredValue(from);
                    if (RedisSource.IsAddress(name))
                    {
                        await RedisImport.RunAsync(api, name, environment, cancel);
                        return;
                    }

                    using var file = await (
                        name == Stream
                            ? StandardInput.ReadAsync(input => ImportFile.CopyAsync(input, name, cancel), cancel)
                            : ImportFile.OpenAsync(Path.Combine(environment.WorkingDirectory, name), name, cancel)
                    );
                    var check = new BackupCheck();
                    await foreach (var line in Lines())
                        check.Add(line);
                    if (check.Defect is { } defect && !parsed.GetValue(partial))
                        throw new CommandException(
                            $"{name} {defect} (--partial imports what is there); nothing was applied"
                        );
                    if (check.LacksEnd && !parsed.GetValue(partial))
                        environment.Error.WriteLine(
                            $"failover: warning: {name} does not end with the backup's last key: it is filtered or truncated"
                        );
                    if (check.IncompleteKey is { } incomplete)
                        environment.Error.WriteLine(
                            $"failover: warning: skipped key '{incomplete}', because {name} ends within its value"
                        );
                    if (!check.IsTail && !parsed.GetValue(noBump))
                        await MapImport.BumpAsync(api, check.HighestVersion, cancel);
                    await MapImport.AnnounceAsync(api, cancel);
                    var partitions = (await api.ClusterAsync(cancel)).Partitions.Count;
                    var import = new MapImport(api, partitions);
                    var count = await import.WriteAsync(Lines().Where(line => line.Key != check.IncompleteKey), cancel);
                    environment.Out.WriteLine($"imported {Keys(count)}");
                    if (import.Expired > 0)
                        environment.Error.WriteLine(
                            $"failover: warning: skipped {Keys(import.Expired)} that expired after the export"
                        );
                    if (import.WroteInPlace)
                        environment.Error.WriteLine($"failover: warning: {WroteInPlace}");

                    IAsyncEnumerable<MapLine> Lines() =>
                        file.Lines(parsed.GetValue(ignoreUnknown), parsed.GetValue(ignoreChecksums), cancel);
                },
                from,
                partial,
                noBump,
                ignoreChecksums,
                ignoreUnknown
            ),
        ];
    }

    private static Command Scheduled(CommandEnvironment environment, ConnectionOptions connection)
    {
        var directory = OptionFactory.Argument("DIRECTORY", "where the backups are kept; created if it is missing");
        var keep = OptionFactory.Number("--keep", "the number of backups to keep", 1, 100_000, otherwise: 14);
        return connection.Command(
            "backup",
            "Store a verified backup in a directory, and delete the oldest ones",
            async (api, parsed, cancel) =>
            {
                var backups = new BackupDirectory(
                    Path.Combine(environment.WorkingDirectory, parsed.GetRequiredValue(directory))
                );
                var (file, count) = await backups.AddAsync(api, DateTimeOffset.UtcNow, cancel);
                environment.Out.WriteLine($"stored {Keys(count)} in {file}");
                backups.Prune(file, (int)parsed.GetValue(keep)!.Value);
                try
                {
                    var report = new ApiRequest(HttpMethod.Post, "/state/export/stored") { IsIdempotent = true };
                    FormationApi.Accepted(await api.Client.SendAsync(report, cancel));
                }
                catch (Exception failure) when (failure is not OperationCanceledException)
                {
                    // Not a failure: a scheduler's retries would displace older backups.
                    environment.Error.WriteLine(
                        $"failover: warning: the age metric does not count this backup: {failure.Message}"
                    );
                }
            },
            directory,
            keep
        );
    }
}
