using System.Diagnostics;
using System.Text.Json;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>What users meet right after a start: how long the first writes take, and a failover of processes that are seconds old.</summary>
internal static class Cold
{
    private const int FirstWrites = 400;
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(3);

    /// <summary>With <c>--beside COMMIT</c>, alternates with that release, and prints its row first.</summary>
    public static async Task<Row> Run(Order order)
    {
        var options = order.Options.ToList();
        List<Samples> all = [new("cold", CommandLine.Executable)];
        if (Release.TakeCommit(options, "--beside") is { } commit)
            all.Add(new($"cold at {commit}", await Release.Build(commit)));
        // This round warms the writer itself, and does not count.
        await Stage.On([.. options], formation => Run(formation, new Samples("", "")));
        for (var round = 0; round < order.Rounds; round++)
        {
            foreach (var samples in all)
                await Stage.On(samples.Command, [.. options], formation => Run(formation, samples));
        }

        all.ElementAtOrDefault(1)?.ToRow().Write(Console.Out, Console.Error);
        return all[0].ToRow();
    }

    private sealed record Samples(string Name, string Command)
    {
        public List<TimeSpan> Writes { get; } = [];
        public List<TimeSpan> Gaps { get; } = [];
        public List<(string Name, TimeSpan Time)> Phases { get; } = [];

        public Row ToRow() =>
            new(
                Name,
                [
                    ("rounds", Row.Number(Gaps.Count)),
                    ($"first {FirstWrites} writes, p50", Row.Us(Writes, 0.5)),
                    ("p99", Row.Us(Writes, 0.99)),
                    ("kill p50", Row.Ms(Gaps, 0.5)),
                    ("max", Row.Ms(Gaps, 1)),
                    .. Phases
                        .GroupBy(phase => phase.Name, phase => phase.Time)
                        .Select(times => (times.Key, Row.Ms(times, 0.5))),
                ],
                []
            );
    }

    private static async Task<Row> Run(LocalFormation formation, Samples samples)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var entry = Stage.Entry(formation);
        await using var writer = new SteadyWriter(formation.Node(entry).Http);
        await writer.More(FirstWrites + 1, Stage.Timeout);
        var times = writer.All.Take(FirstWrites + 1).Select(w => w.At).ToArray();
        samples.Writes.AddRange(times.Zip(times.Skip(1), Stopwatch.GetElapsedTime));

        var rest = Age - Stopwatch.GetElapsedTime(startedAt);
        await Task.Delay(rest > TimeSpan.Zero ? rest : TimeSpan.Zero);
        var before = await formation.Until(
            entry,
            c => c.Primary() is not null && c.InSync().Length > 1,
            "a primary with a standby in sync",
            Stage.Timeout
        );
        var killedAt = Stopwatch.GetTimestamp();
        formation.Kill(before.Primary()!);
        var first = await writer.FirstAfter(before.Epoch(), Stage.Timeout);
        samples.Gaps.Add(Stopwatch.GetElapsedTime(killedAt, first.At));
        // The phases reach the history a moment later.
        await writer.More(100, Stage.Timeout);
        using var decision = JsonDocument.Parse(await Losses.Why(formation, entry, before.Epoch() + 1));
        samples.Phases.AddRange(
            from property in decision.RootElement.EnumerateObject()
            where property.Value.ValueKind == JsonValueKind.Object
            from phase in property.Value.EnumerateObject()
            where phase.Value.ValueKind == JsonValueKind.Number
            select (phase.Name, TimeSpan.FromMilliseconds(phase.Value.GetDouble()))
        );
        return new Row("cold", [], []);
    }
}
