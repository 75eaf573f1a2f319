using Failover.Bench.SideBySide.Contestants;
using Failover.Formation;

namespace Failover.Bench.SideBySide;

/// <summary>Compares the write rates of several systems. They take turns, which spreads the machine's noise over all.</summary>
internal static class WriteTable
{
    public static async Task Print(Entrant[] entrants, int rounds, CancellationToken stop)
    {
        List<Contestant> running = [];
        List<(string Name, Func<Task<Load>> Run, Load[] Loads)> rows = [];
        try
        {
            foreach (var entrant in entrants)
            {
                var contestant = entrant.Make();
                running.Add(contestant);
                var leader = await contestant.Start(stop);
                rows.Add((entrant.Name, () => Load.Of(contestant, leader, stop), new Load[rounds]));
                await JitWarmUp.Run(contestant.Processes, rows[^1].Run);
            }

            for (var round = 0; round < rounds; round++)
            {
                foreach (var row in rows)
                    row.Loads[round] = await row.Run();
            }
        }
        finally
        {
            await Task.WhenAll(running.Select(contestant => contestant.DisposeAsync().AsTask()));
        }

        Console.WriteLine("\n| system | writes/s | p50 | p99 | CPU per write |\n| :--- | ---: | ---: | ---: | ---: |");
        foreach (var row in rows)
            Console.WriteLine($"| {row.Name} | {Cells(row.Loads)} |");
    }

    private static string Cells(Load[] loads)
    {
        var perSecond = Quantile.Of(loads.Select(l => l.Latencies.Count / Load.Seconds), 0.5);
        var latencies = loads.SelectMany(l => l.Latencies).Select(l => l.TotalMilliseconds).ToArray();
        var cpu = Quantile.Of(loads.Select(l => l.Cpu.TotalMicroseconds), 0.5);
        return $"{perSecond:N0} | {Quantile.Of(latencies, 0.5):0.00} ms | {Quantile.Of(latencies, 0.99):0.00} ms | {cpu:0} µs";
    }
}
