using System.Diagnostics;
using Failover.Simulation;
using Failover.Simulation.Scenarios;
using Failover.Simulation.Sites;

ulong from = 1;
var seeds = 1_000;
ulong? replay = null;
string? mutant = null;
List<string> named = [];
var table = false;
var sites = false;
for (var i = 0; i < args.Length; i++)
{
    string Next() => ++i < args.Length ? args[i] : throw new ArgumentException($"{args[i - 1]} needs a value");
    switch (args[i])
    {
        case "--seeds":
            seeds = int.Parse(Next(), System.Globalization.CultureInfo.InvariantCulture);
            break;
        case "--from":
            from = ulong.Parse(Next(), System.Globalization.CultureInfo.InvariantCulture);
            break;
        case "--replay":
            replay = ulong.Parse(Next(), System.Globalization.CultureInfo.InvariantCulture);
            break;
        case "--mutant":
            named.Add(mutant = Next());
            break;
        case "--mutants":
            table = true;
            break;
        case "--scale":
            return ScaleRun.Print(Console.Out);
        case "--sites":
            sites = true;
            break;
        default:
            Console.Error.WriteLine(
                "usage: [--sites] --seeds N --from S [--replay SEED] [--mutant NAME | --mutants] | --scale; mutants: "
                    + string.Join(", ", Mutant.All)
                    + "; of sites: "
                    + string.Join(", ", Mutant.OfSites)
            );
            return 2;
    }
}

var mutants = sites ? Mutant.OfSites : Mutant.All;
if (mutant is not null && !mutants.Contains(mutant))
{
    Console.Error.WriteLine($"no mutant is called {mutant}; there are: {string.Join(", ", mutants)}");
    return 2;
}

if (table)
    return new MutantTable(from, seeds).Print(Console.Out, [.. named]) ? 0 : 1;
if (replay is { } seed)
    return sites ? SitesCampaign.Replay(seed, mutant) : Campaign.Replay(seed, mutant);
var watch = Stopwatch.StartNew();
var violations = sites ? SitesCampaign.Run(from, seeds, mutant) : new Campaign(mutant).Run(from, seeds);
Console.WriteLine(
    FormattableString.Invariant(
        $"{seeds / watch.Elapsed.TotalMinutes:0} seeds a minute, {watch.Elapsed.TotalSeconds:0.0} s"
    )
);
Console.WriteLine($"seeds={seeds} violations={violations}");
return violations == 0 ? 0 : 1;
