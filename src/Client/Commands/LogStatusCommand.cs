using System.CommandLine;
using System.Text.Json.Serialization;
using Failover.Client.Api;
using Failover.Client.Output;
using Spectre.Console;

namespace Failover.Client.Commands;

/// <summary><c>failover logs status</c>: the consumer's progress, and each node's errors.</summary>
internal static class LogStatusCommand
{
    private const string Path = "/api/logs/status";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public static Command Create(CommandEnvironment environment, ConnectionOptions connection) =>
        connection.Command(
            "status",
            "Show the consumer, the backlog, events set aside, and broker and store availability",
            async (api, parsed, cancel) =>
            {
                var cluster = await api.ClusterAsync(cancel);
                var nodes = cluster.Nodes.Where(node => node.Http is not null).ToDictionary(node => node.Node);
                // Only the consumer's node knows why it cannot store events.
                if (cluster.Partitions is [{ Primary: { } primary }, ..] && nodes.TryGetValue(primary, out var storing))
                    api.Client.Prefer(new Uri(storing.Http!));
                var answer = await api.GetAsync(Path, cancel);
                if (parsed.GetValue(connection.Json))
                {
                    connection.Print(FormationApi.Parse(answer, DocumentsContext.Default.JsonElement));
                    return;
                }

                var own = await Task.WhenAll(
                    nodes.Values.Select(node => api.Client.AskAsync(new Uri(node.Http!), Path, Timeout, cancel))
                );
                Show(
                    FormationApi.Parse(answer, DocumentsContext.Default.LogStatusDocument),
                    own.Where(each => each is { IsSuccess: true })
                        .Select(each => FormationApi.Parse(each!, LogNodeContext.Default.LogNodeDocument)),
                    environment
                );
            },
            connection.Json
        );

    private static void Show(
        LogStatusDocument status,
        IEnumerable<LogNodeDocument> nodes,
        CommandEnvironment environment
    )
    {
        var circuits = string.Join(
            ", ",
            status.Circuits.Where(each => each.Value != "closed").Select(each => $"{each.Key} {each.Value}")
        );
        // No partitions means that the lag could not be measured.
        var waiting = status.Partitions.Count > 0 ? $"{status.Lag}" : "unknown";
        environment.Out.WriteLine(
            $"consumer {status.Consumer ?? "none yet"} (epoch {status.Epoch}) · {status.Processed} stored · {waiting} waiting · {status.Duplicates} duplicates dropped"
                + (status.LastGapMs is { } gap ? $" · last gap {gap:0} ms" : "")
                + (circuits.Length > 0 ? $" · circuit: {circuits}" : "")
        );
        if (status.Problem is { } problem)
            environment.Out.WriteLine(problem);
        foreach (var node in nodes)
        {
            foreach (var fault in node.Troubles ?? [])
                environment.Out.WriteLine(
                    $"{node.Node}: {fault.What} since {fault.Since.LocalDateTime:yyyy-MM-dd HH:mm:ss}: {fault.Reason}"
                );
            if (node.SetAside > 0)
                environment.Out.WriteLine(
                    $"{node.Node}: {node.SetAside} that cannot be stored are set aside in {node.SetAsideFile}"
                );
        }

        var table = PlainTable.Of("Partition", "Stored", "Waiting");
        foreach (var partition in status.Partitions)
            table.AddRow(partition.Partition, $"{partition.Offset}", $"{partition.Lag}");
        environment.Console.Write(table);
    }
}

/// <summary>The node-specific fields of the status response.</summary>
internal sealed record LogNodeDocument(
    string Node,
    IReadOnlyList<LogErrorDocument>? Troubles,
    int SetAside,
    string? SetAsideFile
);

internal sealed record LogErrorDocument(string What, DateTimeOffset Since, string Reason);

[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(LogNodeDocument))]
internal sealed partial class LogNodeContext : JsonSerializerContext;
