using System.CommandLine;
using Failover.Client.Api;
using Failover.Client.Output;
using Spectre.Console;

namespace Failover.Client.Commands;

/// <summary>Commands that only look: status, watch, history.</summary>
internal static class ViewCommands
{
    private static readonly TimeSpan RedrawEvery = TimeSpan.FromMilliseconds(500);

    public static IEnumerable<Command> All(Surroundings surroundings, Remote remote)
    {
        var last = Symbols.Number("--last", "show only the last N decisions", 1, int.MaxValue);
        last.Aliases.Add("-n");
        var events = Symbols.Flag("--events", "stream all node events instead of showing the table");
        var key = Symbols.Option<string?>("--key", "KEY", "print a key and each change to it as JSON lines");
        var prefix = Symbols.Option<string?>("--prefix", "TEXT", "like --key, for all keys with this prefix");
        var after = Symbols.Option<string?>("--after", "POSITION", "resume --key or --prefix from a printed position");
        var memory = Symbols.Flag("--memory", "show each node's memory budget and its use instead");
        var status = remote.View(
            "status",
            "Show each node's roles, reported and assigned state, epoch, position, lag and last heartbeat",
            "/cluster",
            documents => documents.ClusterDocument,
            (cluster, parsed) =>
                surroundings.Console.Write(
                    parsed.GetValue(memory)
                        ? MemoryView.Of(cluster)
                        : StatusView.Of(cluster, surroundings.Console.Profile.Width)
                ),
            memory
        );
        status.Aliases.Add("stat");
        return
        [
            status,
            remote.Command(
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
                    await surroundings.StreamAsync(PrintAsync, cancel);

                    Task PrintAsync(CancellationToken stop)
                    {
                        if (target is not null)
                            return KeyWatch.PrintAsync(
                                api.Client,
                                target,
                                parsed.GetValue(after),
                                surroundings.Out,
                                stop
                            );
                        // A pipe cannot be redrawn.
                        return parsed.GetValue(events) || !surroundings.IsTerminal
                            ? EventStream.FollowAsync(api.Client, surroundings.Out.WriteLine, stop)
                            : DrawAsync(() => remote.Connect(parsed, RedrawEvery), surroundings.Console, stop);
                    }
                },
                events,
                key,
                prefix,
                after
            ),
            remote.View(
                "history",
                "Show past decisions with their time, reason, evidence and duration",
                "/history",
                documents => documents.HistoryDocument,
                (history, parsed) =>
                {
                    foreach (var one in history.Events.TakeLast((int)(parsed.GetValue(last) ?? int.MaxValue)))
                    {
                        surroundings.Out.WriteLine(DecisionView.Line(one, "yyyy-MM-dd HH:mm:ss.fff"));
                        foreach (var evidence in DecisionView.Evidence(one))
                            surroundings.Out.WriteLine($"    · {evidence}");
                    }
                },
                last
            ),
        ];
    }

    private static Task DrawAsync(Func<FormationApi> connect, IAnsiConsole console, CancellationToken cancel) =>
        console
            .Live(new Text(""))
            .StartAsync(async live =>
            {
                // So impatient that an outage shows in the next picture instead of freezing this one.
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
