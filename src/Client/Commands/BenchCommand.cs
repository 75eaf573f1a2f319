using System.CommandLine;
using System.Text.Json.Nodes;
using Failover.Client.Api;
using Failover.Client.Load;
using JsonMember = System.Collections.Generic.KeyValuePair<string, System.Text.Json.Nodes.JsonNode?>;

namespace Failover.Client.Commands;

/// <summary>A load test with live progress. If the primary is killed meanwhile, the longest write gap shows the downtime.</summary>
internal static class BenchCommand
{
    public static Command Create(CommandEnvironment environment, ConnectionOptions connection)
    {
        var clients = OptionFactory.Number("--clients", "number of concurrent clients", 1, 10_000, otherwise: 16);
        var seconds = OptionFactory.Number("--seconds", "duration in seconds", 1, 86_400, otherwise: 10);
        var size = OptionFactory.Number("--size", "value size in bytes", 0, 1_048_574, otherwise: 100);
        var keys = OptionFactory.Number("--keys", "number of keys", 1, 1_000_000, otherwise: 100);
        var mode = new Option<LoadMode>("--mode")
        {
            Description = "operation type; mixed is half reads, half writes",
            HelpName = "write|read|mixed",
        };
        mode.AcceptOnlyFromAmong("write", "read", "mixed");
        return connection.Command(
            "bench",
            "Run a load test: throughput, latency percentiles, errors, and the longest gap between acknowledged writes",
            (api, parsed, cancel) =>
            {
                var options = new LoadOptions(
                    (int)parsed.GetValue(clients)!,
                    TimeSpan.FromSeconds(parsed.GetValue(seconds)!.Value),
                    (int)parsed.GetValue(size)!,
                    parsed.GetValue(mode),
                    (int)parsed.GetValue(keys)!
                );
                return RunAsync(api, options, parsed.GetValue(connection.Json), environment, cancel);
            },
            clients,
            seconds,
            size,
            mode,
            keys,
            connection.Json
        );
    }

    private static async Task RunAsync(
        FormationApi api,
        LoadOptions options,
        bool json,
        CommandEnvironment environment,
        CancellationToken cancel
    )
    {
        // Discover all nodes, so that the run survives the loss of one, and prefer the primary, to avoid measuring an extra hop.
        var cluster = await api.ClusterAsync(cancel);
        if (
            cluster.Partitions is [var only]
            && cluster.Nodes.FirstOrDefault(node => node.Node == only.Primary)?.Http is { } http
        )
            api.Client.Prefer(new Uri(http));

        var load = new LoadGenerator(api.Client, options, TimeProvider.System);
        var run = load.RunAsync(cancel);
        var before = 0L;
        while (await Task.WhenAny(run, Task.Delay(TimeSpan.FromSeconds(1), CancellationToken.None)) != run)
        {
            var now = load.Writes + load.Reads;
            if (environment.IsTerminal)
                environment.Out.Write(
                    $"\r{load.Elapsed.TotalSeconds, 4:0} s  {now - before, 8} operations/s  {load.Errors.Values.Sum()} errors "
                );
            before = now;
        }

        await run;
        if (environment.IsTerminal)
            environment.Out.Write("\r\e[K");
        var result = Result(load, options);
        if (json)
            environment.Out.WriteLine(result.ToJsonString(DocumentsContext.Indented.Options));
        else
            foreach (var (name, value) in result.SelectMany(each => each.Value as IEnumerable<JsonMember> ?? [each]))
                environment.Out.WriteLine($"{name, -20}  {value}");
        await load.CleanUpAsync(environment.Shutdown.Insisted);
        if (load.Writes + load.Reads == 0 && !cancel.IsCancellationRequested)
            throw new CommandException("no operation succeeded");
    }

    private static JsonObject Result(LoadGenerator load, LoadOptions options) =>
        new()
        {
            ["mode"] = options.Mode.ToString().ToLowerInvariant(),
            ["clients"] = options.Clients,
            ["size"] = options.Size,
            ["seconds"] = Math.Round(load.Elapsed.TotalSeconds, 3),
            ["operationsPerSecond"] = Math.Round((load.Writes + load.Reads) / load.Elapsed.TotalSeconds),
            ["writes"] = load.Writes,
            ["reads"] = load.Reads,
            ["errors"] = load.Errors.Values.Sum(),
            ["errorKinds"] = new JsonObject(load.Errors.Select(kind => new JsonMember(kind.Key, kind.Value))),
            ["latencyMs"] = new JsonObject
            {
                ["p50"] = load.Latency.GetValueAtPercentile(50) / 1000.0,
                ["p90"] = load.Latency.GetValueAtPercentile(90) / 1000.0,
                ["p99"] = load.Latency.GetValueAtPercentile(99) / 1000.0,
                ["p99.9"] = load.Latency.GetValueAtPercentile(99.9) / 1000.0,
                ["max"] = load.Latency.GetValueAtPercentile(100) / 1000.0,
            },
            ["longestWriteGapMs"] = Math.Round(load.MaxWriteGap.TotalMilliseconds, 3),
        };
}
