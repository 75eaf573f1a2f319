using System.Diagnostics;
using System.Globalization;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>The CPU time and memory of an idle node, beside one of an earlier release that runs at the same time.</summary>
internal static class Idle
{
    /// <summary>The runtime recompiles the most frequent code during this time.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(12);

    public static async Task<Row> Run(Order order)
    {
        var options = order.Options.ToList();
        var commit = Release.TakeCommit(options, "--beside") ?? Upgrade.PreviousRelease;
        await using var earlier = await LocalFormation.StartBy(await Release.Build(commit), [.. options]);
        await using var current = await LocalFormation.Start([.. options]);
        await Task.Delay(WarmUp);

        List<double[]> rounds = [];
        while (rounds.Count < order.Rounds)
            rounds.Add(await Task.WhenAll(CpuShare(current), CpuShare(earlier)));
        var median = rounds.OrderBy(round => round[0] / round[1]).ElementAt(rounds.Count / 2);
        return new Row(
            "idle",
            [
                ("of a core", Format($"{median[0] * 100:0.0}%")),
                ("resident", Resident(current)),
                ($"{Path.GetFileName(commit)}: of a core", Format($"{median[1] * 100:0.0}%")),
                ("resident", Resident(earlier)),
                ("ratio", Format($"{median[0] / median[1]:0.00}")),
            ],
            []
        );
    }

    private static async Task<double> CpuShare(LocalFormation formation)
    {
        var (start, before) = (Stopwatch.GetTimestamp(), CpuSeconds());
        await Task.Delay(Round);
        return (CpuSeconds() - before) / Stopwatch.GetElapsedTime(start).TotalSeconds;

        double CpuSeconds() => MeanOf(formation, process => process.TotalProcessorTime.TotalSeconds);
    }

    private static string Resident(LocalFormation formation) =>
        Format($"{MeanOf(formation, process => process.WorkingSet64) / 1e6:0} MB");

    private static double MeanOf(LocalFormation formation, Func<Process, double> measure) =>
        formation.Nodes.Average(node =>
        {
            using var process = Process.GetProcessById(node.Pid!.Value);
            return measure(process);
        });

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
