using System.Diagnostics;
using Failover.Bench.SideBySide.Contestants;

namespace Failover.Bench.SideBySide;

/// <summary>What clients saw that wrote to the leader without pause.</summary>
/// <param name="Latencies">Of every acknowledged write.</param>
/// <param name="Cpu">Processor time that all servers took for one write.</param>
internal sealed record Load(IReadOnlyCollection<TimeSpan> Latencies, TimeSpan Cpu)
{
    public const int Clients = 16;
    public const int Seconds = 1;
    private const int Keys = 10_000;

    private static readonly string Value = new('v', 100);

    public static async Task<Load> Of(Contestant contestant, int leader, CancellationToken cancellation)
    {
        var before = Cpu();
        var writers = Enumerable.Range(0, Clients).Select(_ => Task.Run(() => Write(contestant, leader, cancellation)));
        var latencies = (await Task.WhenAll(writers)).SelectMany(l => l).ToArray();
        return new Load(latencies, (Cpu() - before) / latencies.Length);

        TimeSpan Cpu() =>
            contestant
                .Processes.Select(pid => Process.GetProcessById(pid).TotalProcessorTime)
                .Aggregate((sum, next) => sum + next);
    }

    private static async Task<List<TimeSpan>> Write(Contestant contestant, int leader, CancellationToken cancellation)
    {
        var latencies = new List<TimeSpan>();
        using var client = contestant.Connect(leader);
        var began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began).TotalSeconds < Seconds)
        {
            var sentAt = Stopwatch.GetTimestamp();
            if (await client.Write($"key-{Random.Shared.Next(Keys)}", Value, cancellation) is not null)
                latencies.Add(Stopwatch.GetElapsedTime(sentAt));
        }
        return latencies;
    }
}
