using System.Collections.Concurrent;

namespace Failover.Simulation.Searching;

/// <summary>Measures how often each profile catches each mutant. It is a report, and gates nothing.</summary>
/// <param name="enough">A profile stops after this many catches of one mutant.</param>
internal sealed class MutantReport(IReadOnlyList<Profile> profiles, ulong from, int seeds, int enough)
{
    private readonly ConcurrentDictionary<(Profile, ulong Seed), bool> _isClean = [];

    /// <summary>Prints a Markdown table. Each row lists the profiles that caught the mutant, the best first.</summary>
    public void Print(IEnumerable<string> mutants, TextWriter output)
    {
        output.WriteLine(
            $"Catches/seeds of each profile, from seed {from}. A profile stops after {enough} catches or {seeds} seeds.\n"
        );
        output.WriteLine("| mutant | caught by | most often as | profiles with no catch |");
        output.WriteLine("|---|---|---|---|");
        foreach (var mutant in mutants)
        {
            var cells = new Cell[profiles.Count];
            Campaign.OnAllProcessors(profiles.Index(), p => cells[p.Index] = Measure(p.Item, mutant));
            var caught = cells
                .Where(cell => cell.Rules.Count > 0)
                .OrderByDescending(cell => (double)cell.Rules.Count / cell.Seeds)
                .Select(cell => $"{cell.Profile.Name} {cell.Rules.Count}/{cell.Seeds}")
                .DefaultIfEmpty("**none**");
            var rules = cells.SelectMany(cell => cell.Rules).CountBy(rule => rule).OrderByDescending(r => r.Value);
            output.WriteLine(
                $"| `{mutant}` | {string.Join(", ", caught)} | {rules.FirstOrDefault().Key} | {cells.Count(c => c.Rules.Count == 0)} |"
            );
        }
    }

    /// <summary>A violation counts as a catch only if the same seed is clean without the mutant.</summary>
    private Cell Measure(Profile profile, string mutant)
    {
        List<string> rules = [];
        var tried = 0;
        while (tried < seeds && rules.Count < enough)
        {
            var seed = from + (ulong)tried++;
            if (
                profile.Run(seed, mutant).Rule is { } rule
                && _isClean.GetOrAdd((profile, seed), _ => !profile.Run(seed, mutant: null).Violated)
            )
                rules.Add(rule);
        }

        return new Cell(profile, tried, rules);
    }

    /// <param name="Rules">The rule that each catch broke.</param>
    private sealed record Cell(Profile Profile, int Seeds, List<string> Rules);
}
