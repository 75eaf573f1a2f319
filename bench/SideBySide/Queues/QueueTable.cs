using System.CommandLine;
using Failover.Bench.SideBySide.Contestants;

namespace Failover.Bench.SideBySide.Queues;

/// <summary>The <c>queues</c> command: one row for each framework and system.</summary>
internal static class QueueTable
{
    private const string OurName = "ours";

    private static readonly Dictionary<string, Func<ISentinelSystem>> Systems = new()
    {
        [OurName] = () => new Ours(speaksRedis: true),
        ["redis"] = () => new RedisPair(RedisPair.Always, sentinels: 3) { RecoversQuickly = true },
    };

    public static Command Command()
    {
        var frameworks = Choice("--framework", [.. Framework.All.Select(each => each.Name.ToLowerInvariant())]);
        var systems = Choice("--system", [.. Systems.Keys]);
        var jobs = new Option<int>("--jobs") { Description = "Per framework.", DefaultValueFactory = _ => 2000 };
        var faults = new Option<int>("--faults")
        {
            Description = "This many kills of the primary, and as many freezes.",
            DefaultValueFactory = _ => 5,
        };
        var keep = new Option<bool>("--keep-logs") { Description = "Otherwise they are kept only after a failure." };
        var command = new Command("queues", "Job queues through failovers, beside Redis with Sentinel.")
        {
            frameworks,
            systems,
            jobs,
            faults,
            keep,
        };
        command.SetAction(
            async (arguments, stop) =>
            {
                var names = arguments.GetRequiredValue(frameworks);
                var scenario = new QueueScenario(
                    [.. Framework.All.Where(each => names.Contains(each.Name, StringComparer.OrdinalIgnoreCase))],
                    arguments.GetValue(jobs),
                    arguments.GetValue(faults)
                );
                if (scenario.Faults >= 0 && scenario.Jobs >= 10L * scenario.Rounds)
                    return await Print(scenario, arguments.GetRequiredValue(systems), arguments.GetValue(keep), stop)
                        ? 0
                        : 1;
                Console.Error.WriteLine("error: --faults must be 0 or more, with at least 10 jobs per kill or freeze");
                return 2;
            }
        );
        return command;
    }

    private static Option<string[]> Choice(string name, string[] values) =>
        new Option<string[]>(name)
        {
            Description = "One or more.",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => values,
        }.AcceptOnlyFromAmong(values);

    private static async Task<bool> Print(
        QueueScenario scenario,
        string[] systems,
        bool keepLogs,
        CancellationToken stop
    )
    {
        var logs = Directory.CreateTempSubdirectory("queues-").FullName;
        var (rows, failures) = (new List<string>(), new List<string>());
        foreach (var name in systems.Distinct())
        {
            try
            {
                Console.Error.WriteLine($"running {name}; logs are in {logs}");
                await using var system = Systems[name]();
                var outcomes = await scenario.Run(system, Path.Combine(logs, name), stop);
                foreach (var (framework, outcome) in scenario.Frameworks.Zip(outcomes))
                {
                    rows.Add(Row(framework.Name, name, outcome));
                    if (name == OurName && outcome.Violation(framework.LossyFetchers * 2 * scenario.Faults) is { } why)
                        failures.Add($"{framework.Name} on {name}: {why}");
                }
            }
            catch (Exception failed) when (!stop.IsCancellationRequested)
            {
                failures.Add($"{name}: {failed}");
            }
        }

        Console.WriteLine(
            $"""

            queues: {scenario.Jobs} jobs per framework, {scenario.Faults} kills and {scenario.Faults} freezes of the primary

            - acknowledged: enqueues for the workers + enqueues into a queue that nothing consumes
            - not stored: missing from that second queue, so lost by the server
            - never run: gone from the store (dropped by a fetch, or lost by the server), or stuck in it
            - pauses: the longest time without an acknowledged enqueue, and without a finished job

            | framework | system | acknowledged | not stored | never run: gone | never run: stuck | run twice | enqueue pause | run pause | worker restarts |
            | :--- | :--- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |
            {string.Join('\n', rows.Order(StringComparer.Ordinal))}
            """
        );
        foreach (var failure in failures)
            Console.WriteLine($"FAILED {failure}");
        if (failures.Count == 0 && !keepLogs)
            Directory.Delete(logs, recursive: true);
        return failures.Count == 0;
    }

    private static string Row(string framework, string system, Outcome o) =>
        $"| {framework, -9} | {system, -6} | {$"{o.Enqueued.Count} + {o.Parked.Count}", 12} | {o.NotStored, 10} "
        + $"| {o.Gone, 15} | {o.Stuck, 16} | {o.RunTwice, 9} | {o.EnqueuePause.TotalSeconds, 11:0.0} s "
        + $"| {o.RunPause.TotalSeconds, 7:0.0} s | {o.Restarts, 15} |";
}
