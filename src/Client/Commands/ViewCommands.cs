using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Failover.Client.Api;
using Failover.Client.Output;
using Spectre.Console;

namespace Failover.Client.Commands;

/// <summary>Read-only commands: status, watch, history.</summary>
internal static class ViewCommands
{
    private static readonly TimeSpan RedrawEvery = TimeSpan.FromMilliseconds(500);

    public static IEnumerable<Command> All(CommandEnvironment environment, ConnectionOptions connection)
    {
        var last = OptionFactory.Number("--last", "show only the last N decisions", 1, int.MaxValue);
        last.Aliases.Add("-n");
        var events = OptionFactory.Flag("--events", "stream all node events instead of showing the table");
        var key = OptionFactory.Option<string?>("--key", "KEY", "print a key and each change to it as JSON lines");
        var prefix = OptionFactory.Option<string?>("--prefix", "TEXT", "like --key, for all keys with this prefix");
        var after = OptionFactory.Option<string?>(
            "--after",
            "POSITION",
            "resume --key or --prefix from a printed position"
        );
        var memory = OptionFactory.Flag("--memory", "show each node's memory budget and its use instead");
        var status = connection.View(
            "status",
            "Show each node's roles, reported and assigned state, epoch, position, lag and last heartbeat",
            "/cluster",
            documents => documents.ClusterDocument,
            (cluster, parsed) =>
                environment.Console.Write(
                    parsed.GetValue(memory)
                        ? MemoryView.Of(cluster)
                        : StatusView.Of(cluster, environment.Console.Profile.Width)
                ),
            memory
        );
        status.Aliases.Add("stat");
        return
        [
            status,
            connection.Command(
                "watch",
                "Show the `status` table, refreshed twice a second, until Ctrl+C",
                async (api, parsed, cancel) =>
                {
                    var target = KeyWatch.TargetOf(
                        parsed.GetValue(key),
                        parsed.GetValue(prefix),
                        parsed.GetValue(after)
                    );
                    await api.ClusterAsync(cancel);
                    await environment.StreamAsync(PrintAsync, cancel);

                    Task PrintAsync(CancellationToken stop)
                    {
                        if (target is not null)
                            return KeyWatch.PrintAsync(
                                api.Client,
                                target,
                                parsed.GetValue(after),
                                environment.Out,
                                stop
                            );
                        // A pipe cannot be redrawn.
                        return parsed.GetValue(events) || !environment.IsTerminal
                            ? EventStream.FollowAsync(api.Client, environment.Out.WriteLine, stop)
                            : DrawAsync(() => connection.Connect(parsed, RedrawEvery), environment.Console, stop);
                    }
                },
                events,
                key,
                prefix,
                after
            ),
            connection.Command(
                "history",
                "Show past decisions with their time, reason, evidence and duration",
                async (api, parsed, cancel) =>
                {
                    var answer = await api.GetAsync("/history", cancel);
                    var count = (int)(parsed.GetValue(last) ?? int.MaxValue);
                    if (parsed.GetValue(connection.Json))
                        connection.Print(
                            LastEvents(FormationApi.Parse(answer, DocumentsContext.Default.JsonElement), count)
                        );
                    else
                        Show(
                            FormationApi.Parse(answer, DocumentsContext.Default.HistoryDocument).Events.TakeLast(count),
                            environment.Out
                        );
                },
                last,
                connection.Json
            ),
        ];
    }

    private static void Show(IEnumerable<DecisionDocument> decisions, TextWriter output)
    {
        foreach (var decision in decisions)
        {
            output.WriteLine(DecisionView.Line(decision, "yyyy-MM-dd HH:mm:ss.fff"));
            foreach (var evidence in DecisionView.Evidence(decision))
                output.WriteLine($"    · {evidence}");
        }
    }

    /// <summary>Preserves JSON fields that this release does not know.</summary>
    private static JsonElement LastEvents(JsonElement history, int count)
    {
        if (
            JsonNode.Parse(history.GetRawText()) is not JsonObject document
            || document["events"] is not JsonArray events
            || events.Count <= count
        )
            return history;
        events.RemoveRange(0, events.Count - count);
        return JsonElement.Parse(document.ToJsonString());
    }

    private static Task DrawAsync(Func<FormationApi> connect, IAnsiConsole console, CancellationToken cancel) =>
        console
            .Live(new Text(""))
            .StartAsync(async live =>
            {
                // A short timeout, so that an outage shows in the next refresh instead of freezing the display.
                using var api = connect();
                while (!cancel.IsCancellationRequested)
                {
                    try
                    {
                        live.UpdateTarget(StatusView.Of(await api.ClusterAsync(cancel), console.Profile.Width));
                    }
                    catch (CommandException e)
                    {
                        live.UpdateTarget(new Text(e.Message, new Style(Color.Red)));
                    }

                    await Task.Delay(RedrawEvery, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            });
}
