// Ours beside etcd, Redis with Sentinel, and Garnet: the same machine, the same run, the same clients. See docs/reference/performance.md.
//   dotnet run -c Release --project bench/SideBySide -- [disk|memory|commands|tls|partitions|bulk|start|restart|footprint|kill|freeze|others]… [--rounds N] [--only NAME]
//   dotnet run -c Release --project bench/SideBySide -- [kill|cut]… --round-trip MS…
//   dotnet run -c Release --project bench/SideBySide -- queues [--framework NAME…] [--system NAME…] [--jobs N] [--faults K]
using System.CommandLine;
using Failover.Bench;
using Failover.Bench.SideBySide;
using Failover.Bench.SideBySide.Contestants;
using Failover.Bench.SideBySide.Queues;
using Failover.Bench.SideBySide.Workloads;
using Failover.Formation;

if (args is [HangfireJobs.Verb, var role])
    return HangfireJobs.Run(role);

var measures = new Argument<Measure[]>("measure")
{
    Description = "What to measure; all if none is named.",
    Arity = ArgumentArity.ZeroOrMore,
};
var rounds = new Option<int>("--rounds") { Description = "How often.", DefaultValueFactory = _ => 3 };
var only = new Option<string>("--only") { Description = "A part of a row's name.", DefaultValueFactory = _ => "" };
var roundTrips = new Option<ushort[]>("--round-trip")
{
    Description = "Milliseconds between servers, for kill and cut beside etcd. Needs root.",
    AllowMultipleArgumentsPerToken = true,
};
var command = new RootCommand("Ours beside etcd, Redis with Sentinel, and Garnet.")
{
    measures,
    rounds,
    only,
    roundTrips,
    QueueTable.Command(),
};
command.SetAction(
    async (arguments, stop) =>
    {
        var delays = (arguments.GetValue(roundTrips) ?? []).Select(ms => TimeSpan.FromMilliseconds(ms)).ToArray();
        if (delays.Length > 0 && !HostNetwork.CanDelay)
            return Refuse("--round-trip needs root, iproute2 and /dev/net/tun");
        var entrants =
            delays.Length > 0
                ? delays.SelectMany(delay => new[] { OursWithService.At(delay), Etcd.At(delay) })
                : [.. Ours.Entrants, .. Etcd.Entrants, .. RedisPair.Entrants, .. Garnet.Entrants];
        Measure[] possible =
            delays.Length > 0
                ? [Measure.Kill, Measure.Cut]
                :
                [
                    Measure.Disk,
                    Measure.Memory,
                    Measure.Commands,
                    Measure.Tls,
                    Measure.Partitions,
                    Measure.Bulk,
                    Measure.Start,
                    Measure.Restart,
                    Measure.Footprint,
                    Measure.Kill,
                    Measure.Freeze,
                    Measure.Others,
                ];
        var chosen = arguments.GetValue(measures) is { Length: > 0 } named ? named : possible;
        if (chosen.Except(possible).Any())
            return Refuse("cut needs --round-trip, which applies only to kill and cut");
        var complete = true;
        foreach (var measure in chosen)
            complete &= await Run(entrants, measure, arguments.GetValue(rounds), arguments.GetValue(only)!, stop);
        return complete ? 0 : 1;
    }
);

// Ctrl+C and SIGTERM end the servers first.
var configuration = new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromMinutes(1) };
return await command.Parse(args).InvokeAsync(configuration);

static int Refuse(string reason)
{
    Console.Error.WriteLine($"error: {reason}");
    return 2;
}

static async Task<bool> Run(IEnumerable<Entrant> all, Measure measure, int rounds, string only, CancellationToken stop)
{
    if (measure is not (Measure.Kill or Measure.Freeze or Measure.Cut))
    {
        try
        {
            await (
                measure switch
                {
                    Measure.Start => StartTable.Print(rounds, only, stop),
                    Measure.Restart => RestartTable.Print(rounds, stop),
                    Measure.Footprint => FootprintTable.Print(only, stop),
                    Measure.Bulk => new BulkTable(rounds, stop).Print(),
                    Measure.Others => WriteTable.Print(Introduce(all, measure, rounds, only), rounds, stop),
                    _ => WorkloadTable.Print(measure, rounds, only, stop),
                }
            );
            return true;
        }
        catch (Exception failed) when (!stop.IsCancellationRequested)
        {
            Console.WriteLine($"{measure} failed: {failed.Message}");
            return false;
        }
    }

    var entrants = Introduce(all, measure, rounds, only);
    Console.WriteLine(
        $"\n| {"system", -22} |     p50 |     max | acknowledged | lost |\n| :--- | ---: | ---: | ---: | ---: |"
    );

    var complete = true;
    foreach (var entrant in entrants)
    {
        try
        {
            var figures = await Lose(entrant, measure, rounds, stop);
            Console.WriteLine($"| {entrant.Name, -22} | {figures} |");
        }
        catch (Exception failed) when (!stop.IsCancellationRequested)
        {
            Console.WriteLine($"| {entrant.Name, -22} | failed: {failed.Message} |");
            complete = false;
        }
    }
    return complete;
}

static Entrant[] Introduce(IEnumerable<Entrant> all, Measure measure, int rounds, string only)
{
    var entrants = all.Where(e =>
            e.Measures.Contains(measure) && e.Name.Contains(only, StringComparison.OrdinalIgnoreCase)
        )
        .ToArray();
    Console.WriteLine($"\n{measure}, {rounds} rounds\n");
    foreach (var entrant in entrants)
        Console.WriteLine($"- {entrant.Name}: {entrant.Settings}");
    return entrants;
}

static async Task<string> Lose(Entrant entrant, Measure fault, int rounds, CancellationToken stop)
{
    var losses = new Loss[rounds];
    for (var round = 0; round < rounds; round++)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(TimeSpan.FromMinutes(2));
        await using var contestant = entrant.Make();
        losses[round] = await Loss.Of(contestant, fault, timeout.Token);
    }
    var gaps = losses.Select(l => l.Gap.TotalMilliseconds).ToArray();
    return $"{Quantile.Of(gaps, 0.5), 4:0} ms | {gaps.Max(), 4:0} ms | {losses.Sum(l => l.Acknowledged), 12} | {losses.Sum(l => l.Lost), 4}";
}
