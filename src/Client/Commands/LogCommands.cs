using System.CommandLine;
using System.CommandLine.Parsing;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Failover.Client.Api;
using Failover.Client.Load;

namespace Failover.Client.Commands;

/// <summary><c>failover logs</c>: posts events to the log pipeline, and queries it.</summary>
internal static class LogCommands
{
    private const int LinesAtATime = 1000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public static Command Create(CommandEnvironment environment, ConnectionOptions connection) =>
        OptionFactory.Command(
            "logs",
            "Use the log pipeline, which stores each event exactly once; start it with: up --logs",
            Post(environment, connection),
            Tail(environment, connection),
            LogStatusCommand.Create(environment, connection),
            Load(environment, connection)
        );

    private static Command Post(CommandEnvironment environment, ConnectionOptions connection)
    {
        var message = new Argument<string?>("MESSAGE")
        {
            Description = "a single event; if omitted, each line of standard input is an event",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var level = OptionFactory.Option<string?>("--level", "LEVEL", "log level, such as ERROR [default: INFO]");
        var source = OptionFactory.Option<string?>("--source", "NAME", "event source [default: the user name]");
        return connection.Command(
            "post",
            "Submit events and wait until they are on disk",
            async (api, parsed, cancel) =>
            {
                // After the first interrupt, lines already read are still posted. The second one aborts.
                var insisted = environment.Shutdown.Insisted;
                var input = parsed.GetValue(message) is null ? new StandardInput(cancel) : null;
                var isLimited = parsed.GetResult("--timeout") is OptionResult { Implicit: false };
                var sender = new LogSender(api.Client, environment.Error, keepsTrying: !isLimited);
                var lines = input is null
                    ? Only(ValueText.Typed(parsed.GetValue(message)!))
                    : TextLines.ReadAsync(input.Reader, CancellationToken.None);
                await foreach (var chunk in AsTheyComeAsync(lines, insisted))
                {
                    foreach (var line in chunk.Where(line => line.Problem is not null))
                        sender.Refuse(line.Number, line.Problem!);
                    await sender.SendAsync([.. chunk.Where(line => line.Problem is null).Select(Event)], insisted);
                }

                environment.Out.WriteLine($"{sender.Accepted} accepted");
                if (sender.Refused > 0)
                    throw new CommandException($"{sender.Refused} not accepted");

                (int, NewLogEvent) Event(TextLine line) =>
                    (
                        line.Number,
                        new(
                            Guid.CreateVersion7().ToString("N"),
                            parsed.GetValue(level) ?? "INFO",
                            parsed.GetValue(source) ?? Environment.UserName,
                            line.Text
                        )
                    );
            },
            message,
            level,
            source
        );
    }

    private static Command Tail(CommandEnvironment environment, ConnectionOptions connection)
    {
        var last = OptionFactory.Number("--last", "start with the last N events", 0, 10_000, otherwise: 20);
        last.Aliases.Add("-n");
        var level = OptionFactory.Option<string?>("--level", "LEVEL", "show only events of this level");
        var source = OptionFactory.Option<string?>("--source", "NAME", "show only events from this source");
        var follow = OptionFactory.Flag("--follow", "stream new events until Ctrl+C");
        follow.Aliases.Add("-f");
        return connection.Command(
            "tail",
            "Show the most recently stored events",
            async (api, parsed, cancel) =>
            {
                var filter =
                    (parsed.GetValue(level) is { } l ? $"&level={Uri.EscapeDataString(l)}" : "")
                    + (parsed.GetValue(source) is { } s ? $"&source={Uri.EscapeDataString(s)}" : "");
                var after = 0L;
                // Even without initial events, the latest one says where to continue.
                var initial = parsed.GetValue(last)!.Value;
                await PrintAsync(-Math.Max(1, initial), isShown: initial > 0, cancel);
                if (parsed.GetValue(follow))
                    await environment.StreamAsync(FollowAsync, cancel);

                async Task FollowAsync(CancellationToken stop)
                {
                    while (true)
                    {
                        await Task.Delay(PollInterval, stop);
                        await PrintAsync(1000, isShown: true, stop);
                    }
                }

                async Task PrintAsync(long limit, bool isShown, CancellationToken stop)
                {
                    var answer = await api.GetAsync($"/api/logs?after={after}&limit={limit}{filter}", stop);
                    foreach (var one in FormationApi.Parse(answer, DocumentsContext.Default.LogEventsDocument).Events)
                    {
                        after = one.Number;
                        if (!isShown)
                            continue;
                        environment.Out.WriteLine(
                            parsed.GetValue(connection.Json)
                                ? JsonSerializer.Serialize(one, DocumentsContext.Compact.LogEventDocument)
                                : $"{one.Timestamp.LocalDateTime:yyyy-MM-dd HH:mm:ss.fff}  {one.Level, -5}  {one.Source}  {one.Message}"
                        );
                    }
                }
            },
            last,
            level,
            source,
            follow,
            connection.Json
        );
    }

    private static Command Load(CommandEnvironment environment, ConnectionOptions connection)
    {
        var rate = OptionFactory.Number("--rate", "events per second; unlimited if omitted", 1, 100_000);
        var seconds = OptionFactory.Number("--seconds", "duration in seconds", 1, 86_400, otherwise: 10);
        return connection.Command(
            "load",
            "Post events and verify that they are stored; reports the longest wait (RTO), lost events (RPO) and duplicates",
            async (api, parsed, cancel) =>
            {
                var load = new LogLoad(api, TimeProvider.System);
                var duration = TimeSpan.FromSeconds(parsed.GetValue(seconds)!.Value);
                var result = parsed.GetValue(rate) is { } steady
                    ? await load.SteadyAsync((int)steady, duration, cancel)
                    : await load.FastestAsync(duration, cancel);
                if (parsed.GetValue(connection.Json))
                    environment.Out.WriteLine(result.ToJsonString(DocumentsContext.Indented.Options));
                else
                    foreach (var (name, value) in result)
                        environment.Out.WriteLine($"{name, -20}  {value}");
                if (load.IsBroken)
                    throw new CommandException("events were lost or stored twice");
            },
            rate,
            seconds,
            connection.Json
        );
    }

    private static async IAsyncEnumerable<TextLine> Only(string message)
    {
        await Task.CompletedTask;
        yield return new(1, message);
    }

    /// <summary>Batches the available lines, and never holds one back to wait for more.</summary>
    private static async IAsyncEnumerable<IReadOnlyList<TextLine>> AsTheyComeAsync(
        IAsyncEnumerable<TextLine> lines,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var chunk = new List<TextLine>();
        var each = lines.GetAsyncEnumerator(CancellationToken.None);
        while (true)
        {
            var next = each.MoveNextAsync().AsTask();
            if (chunk.Count == LinesAtATime || (chunk.Count > 0 && !next.IsCompleted))
            {
                yield return chunk;
                chunk = [];
            }

            if (!await next.WaitAsync(cancel))
                break;
            chunk.Add(each.Current);
        }

        if (chunk.Count > 0)
            yield return chunk;
    }
}
