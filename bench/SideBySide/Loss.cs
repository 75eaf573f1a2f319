using System.Diagnostics;
using Failover.Bench.SideBySide.Contestants;
using Failover.Formation;

namespace Failover.Bench.SideBySide;

/// <summary>What the loss of one leader showed.</summary>
/// <param name="Gap">From the signal to the first write acknowledged by its successor.</param>
/// <param name="Lost">Acknowledged writes that the successor does not have.</param>
internal sealed record Loss(TimeSpan Gap, int Acknowledged, int Lost)
{
    /// <summary>How long clients write before the loss, at least. Ours replaces a leader that was just promoted more slowly, on purpose.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(3);

    /// <summary>How long clients go on after the first new acknowledgement, and again when a frozen process goes on.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromMilliseconds(300);

    public static async Task<Loss> Of(Contestant contestant, Measure fault, CancellationToken cancellation)
    {
        var server = await contestant.Start(cancellation);
        var leader = contestant.Processes[server];
        await using var writers = new Writers(contestant);
        await writers.FirstBut(new HashSet<long>(), cancellation);
        // At random, so that rounds do not all fall on the same point between two heartbeats.
        await Task.Delay(Settled + Random.Shared.NextDouble() * Aftermath, cancellation);

        var rules = writers.All.Select(w => w.Rule).ToHashSet();
        var lostAt = Stopwatch.GetTimestamp();
        if (fault == Measure.Freeze)
            ProcessSignal.Freeze(leader);
        else if (fault == Measure.Cut)
            contestant.CutFromPeers(server);
        else
            ProcessSignal.Kill(leader);
        var first = await writers.FirstBut(rules, cancellation);
        await Task.Delay(Aftermath, cancellation);
        if (fault == Measure.Freeze)
        {
            ProcessSignal.Thaw(leader);
            await Task.Delay(Aftermath, cancellation);
        }

        await writers.Stop();
        using var successor = contestant.Connect(first.Server);
        var there = (await successor.Keys(cancellation)).ToHashSet();
        var loss = new Loss(
            Stopwatch.GetElapsedTime(lostAt, first.At),
            writers.All.Count,
            writers.All.Count(w => !there.Contains(w.Key))
        );
        await contestant.Verify(loss, rules.Max());
        return loss;
    }
}
