using System.Diagnostics;
using Failover.Bench.SideBySide.Contestants;

namespace Failover.Bench.SideBySide.Workloads;

/// <summary>Measures writes through a rolling restart of the data nodes. Clients connect to the monitor, which keeps running.</summary>
internal static class RestartTable
{
    private const int Monitor = 0;
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    public static async Task Print(int rounds, CancellationToken stop)
    {
        Console.WriteLine($"\nRolling restart, {rounds} rounds\n");
        Console.WriteLine(
            $"| before, ops/s | during | next {Window.TotalSeconds} s | duration |\n| ---: | ---: | ---: | ---: |"
        );
        await using var ours = new Ours(speaksRedis: true);
        await ours.Start(stop);
        List<Round> results = [];
        while (results.Count < rounds)
            results.Add(await Measure(ours, stop));
        Console.WriteLine(
            $"| {Median(r => r.Before):N0} | {Median(r => r.During / r.Before):0.00} "
                + $"| {Median(r => r.After / r.Before):0.00} | {Median(r => r.Duration.TotalSeconds):0} s |"
        );

        double Median(Func<Round, double> of) => Quantile.Of(results.Select(of), 0.5);
    }

    private static async Task<Round> Measure(Ours ours, CancellationToken stop)
    {
        var load = new LoadGenerator(Workload.All[0], ours.Port(Monitor));
        await JitWarmUp.Run(ours.Processes, () => Rate(TimeSpan.FromSeconds(1)));
        var before = await Rate(Window);

        var clock = Stopwatch.StartNew();
        var restart = RestartInTurn(ours, stop);
        List<double> during = [];
        try
        {
            do during.Add(await Rate(TimeSpan.FromSeconds(1)));
            while (!restart.IsCompleted);
        }
        finally
        {
            // A node that is still starting would outlive the formation.
            await restart;
        }

        var duration = clock.Elapsed;
        return new(before, during.Average(), await Rate(Window), duration);

        Task<double> Rate(TimeSpan time) => Task.Run(() => load.Run(time).PerSecond, stop);
    }

    /// <summary>The procedure of docs/operate/maintenance.md.</summary>
    private static async Task RestartInTurn(Ours ours, CancellationToken stop)
    {
        var primary = await ours.InSync(stop);
        foreach (var server in (int[])[ours.StandbyOf(primary), primary])
        {
            await ours.Stop(server);
            await ours.Restart(server);
            await ours.InSync(stop);
        }
    }

    /// <summary>The rates are operations per second.</summary>
    private sealed record Round(double Before, double During, double After, TimeSpan Duration);
}
