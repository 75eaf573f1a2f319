using System.Diagnostics;
using System.Globalization;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>A formation for a scenario, and what its nodes said when the scenario does not end.</summary>
internal static class Stage
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private const int LogLinesShown = 40;
    private const int LogLineShown = 300;

    public static Task<Row> On(string[] options, Func<LocalFormation, Task<Row>> play) =>
        On(CommandLine.Executable, options, play);

    /// <param name="command">The command that starts the nodes.</param>
    public static async Task<Row> On(string command, string[] options, Func<LocalFormation, Task<Row>> play)
    {
        await using var formation = await LocalFormation.StartBy(command, options);
        try
        {
            return await play(formation);
        }
        catch (Exception failed)
            when (failed is TimeoutException or OperationCanceledException or InvalidOperationException)
        {
            ShowLogs(formation);
            throw;
        }
    }

    /// <summary>This program as three nodes.</summary>
    /// <param name="arguments">Make it a node.</param>
    public static EmbeddedNodes StartSelf(int partitions, params string[] arguments)
    {
        var nodes = new EmbeddedNodes();
        nodes.AddAll(["dotnet", typeof(Stage).Assembly.Location, .. arguments], $"failover.partitions = {partitions}");
        return nodes;
    }

    public static Task Until(Func<bool> isSo, string what, TimeSpan? timeout = null) =>
        Until(() => Task.FromResult(isSo()), what, timeout);

    public static async Task Until(Func<Task<bool>> isSo, string what, TimeSpan? timeout = null)
    {
        var start = Stopwatch.GetTimestamp();
        while (!await isSo())
        {
            if (Stopwatch.GetElapsedTime(start) > (timeout ?? Timeout))
                throw new TimeoutException(what);
            await Task.Delay(PollInterval);
        }
    }

    public static string[] DataNodes(LocalFormation formation) =>
        [.. formation.Nodes.Where(n => n.Roles.Contains("data")).Select(n => n.Name)];

    public static string[] Endpoints(LocalFormation formation) => [.. formation.Nodes.Select(n => n.Http)];

    /// <summary>A node that is never killed, to ask how things stand.</summary>
    public static string Entry(LocalFormation formation) => formation.Nodes.First(n => !n.Roles.Contains("data")).Name;

    /// <summary>Every data node's copy, once all of them are in sync.</summary>
    public static async Task<IReadOnlyList<string>> Copies(LocalFormation formation)
    {
        var nodes = DataNodes(formation);
        await formation.Until(Entry(formation), c => nodes.All(c.InSync().Contains), "all replicas in sync", Timeout);
        return await formation.ConvergedStatesOf(nodes);
    }

    /// <summary>What the nodes wrote in that time, each line with its node.</summary>
    public static string LogsBetween(LocalFormation formation, DateTime since, DateTime until)
    {
        var lines =
            from node in formation.Nodes
            from line in formation.LogOf(node.Name).Split('\n')
            where
                string.CompareOrdinal(line, Clock(since)) >= 0
                && string.CompareOrdinal(line, Clock(until)) <= 0
                && char.IsAsciiDigit(line[0])
            orderby line[..Clock(since).Length]
            select $"{Environment.NewLine}  {node.Name, -9} {line}";
        return string.Concat(lines);
    }

    private static string Clock(DateTime at) => at.ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture);

    /// <summary>What the nodes wrote last, before their directory is gone.</summary>
    private static void ShowLogs(LocalFormation formation)
    {
        foreach (var node in formation.Nodes)
        {
            Console.Error.WriteLine($"--- {node.Name}");
            foreach (var line in formation.LogOf(node.Name).Split('\n').TakeLast(LogLinesShown))
                Console.Error.WriteLine(line.Length > LogLineShown ? $"{line[..LogLineShown]}…" : line);
        }
    }
}
