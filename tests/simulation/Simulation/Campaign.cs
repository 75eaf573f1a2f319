using System.Collections.Concurrent;
using Failover.Simulation.Checks;
using Failover.Simulation.Scenarios;
using Failover.Simulation.Searching;

namespace Failover.Simulation;

/// <summary>How one run ended.</summary>
/// <param name="Rule">The rule that was broken; null if none was.</param>
internal sealed record Outcome(string? Rule, string? What, ulong TraceHash, long Steps, int Acknowledged)
{
    public bool Violated => Rule is not null;

    public Coverage Coverage { get; init; } = new();

    /// <summary>Runs a simulation with a mutant enabled on this thread. Any exception counts as a violation.</summary>
    public static (string? Rule, string? What) Of(Action run, string? mutant)
    {
        Mutant.Active = mutant;
        try
        {
            run();
            return (null, null);
        }
        catch (Violation violation)
        {
            return (violation.Rule, violation.Message);
        }
        catch (Exception broken)
        {
            return ($"{broken.GetType().Name}: {broken.Message}", broken.ToString());
        }
        finally
        {
            Mutant.Active = null;
        }
    }
}

/// <summary>A random search: consecutive seeds on all processors, each on one thread.</summary>
internal sealed class Campaign(IReadOnlyList<Profile> profiles, string? mutant, TextWriter output)
{
    private const int ReportedInFull = 5;

    private readonly Lock _lock = new();
    private int _violations;

    public int Violations => _violations;

    /// <summary>The sum over all runs so far.</summary>
    public Coverage Coverage { get; } = new();

    public long Acknowledged { get; private set; }

    /// <summary>The sum of the runs' trace hashes. A change that does not alter behavior leaves it the same.</summary>
    public ulong Traces { get; private set; }

    public static Outcome Run(Scenario scenario, string? mutant, Action<string>? log = null)
    {
        var world = new World(scenario, log);
        var (rule, what) = Outcome.Of(world.Run, mutant);
        return new Outcome(rule, what, world.TraceHash, world.Steps, world.Workload.AcknowledgedWrites)
        {
            Coverage = world.Coverage,
        };
    }

    /// <summary>Hands out one item at a time, because the cost of a run varies widely.</summary>
    public static void OnAllProcessors<T>(IEnumerable<T> items, Action<T> action) =>
        Parallel.ForEach(
            Partitioner.Create(items, EnumerablePartitionerOptions.NoBuffering),
            new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
            action
        );

    public void Run(ulong from, int seeds) => OnAllProcessors(Enumerable.Range(0, seeds), i => Run(from + (ulong)i));

    private void Run(ulong seed)
    {
        var profile = Profile.Of(seed, profiles);
        var outcome = profile.Run(seed, mutant);
        var report = outcome.Violated ? Report(profile, seed, outcome) : [];
        lock (_lock)
        {
            Coverage.Add(outcome.Coverage);
            Acknowledged += outcome.Acknowledged;
            Traces += outcome.TraceHash;
            foreach (var line in report)
                output.WriteLine(line);
            if (outcome.Coverage.Histories.Skipped > 0)
                output.WriteLine($"seed {seed} ({profile.Name}): the history is undecided");
        }
    }

    private string[] Report(Profile profile, ulong seed, Outcome outcome)
    {
        var inFull = Interlocked.Increment(ref _violations) <= ReportedInFull;
        var options = mutant is null ? profile.Options : $"{profile.Options} --mutant {mutant}";
        return
        [
            $"seed {seed} ({profile.Name}): {(inFull ? outcome.What : outcome.Rule)}",
            .. inFull ? profile.Explain(seed, mutant, outcome).Select(line => $"  {line}") : [],
            $"  dotnet run -c Release --project tests/simulation/Simulation -- {options} --replay {seed}",
        ];
    }
}
