using Failover.Simulation.Searching;

namespace Failover.Simulation.Sites;

/// <summary>The recipes of the random search on two sites.</summary>
internal static class SitesProfiles
{
    // csharpier-ignore
    public static readonly IReadOnlyList<SitesProfile> All =
    [
        new("mixed", "Random combinations of the other profiles", Mixed) { Weight = 3 },
        new("outages", "Links fail, sites crash, and operators hand over and take over", (s, _) => s),
        new("mixed-settings", "Each node starts with its own settings, and the active site is isolated in two steps", MixSettings),
        new("mixed-witnesses", "The same, and the nodes disagree about the witness", (s, random) => MixSettings(s, random) with { MixesWitnesses = true }),
        new("upgrade", "Each site runs an older release until its first restart", (s, _) => s with { IsUpgrade = true }),
        new("restores", "Restores raise the epochs at either site", (s, _) => s with { Restores = 4 }),
    ];

    private static SitesScenario Mixed(SitesScenario scenario, SeededRandom random) =>
        (
            random.Chance(0.6) ? MixSettings(scenario, random) with { MixesWitnesses = random.Chance(0.5) } : scenario
        ) with
        {
            IsUpgrade = random.Chance(0.25),
            Restores = random.Chance(0.3) ? 4 : 0,
        };

    /// <summary>Half of the seeds drop most other faults, which would interrupt the isolations.</summary>
    private static SitesScenario MixSettings(SitesScenario scenario, SeededRandom random)
    {
        var share = random.Pick([0.2, 1]);
        return scenario with
        {
            MixesSettings = true,
            NodeRestarts = random.Below(12),
            Faults = [.. scenario.Faults.Where(_ => random.Chance(share))],
        };
    }
}

/// <param name="recipe">Changes a scenario that has only outages.</param>
internal sealed class SitesProfile(
    string name,
    string description,
    Func<SitesScenario, SeededRandom, SitesScenario> recipe
) : Profile(name, description)
{
    public override string Options => $"--sites --profile {Name}";

    public override Outcome Run(ulong seed, string? mutant) => Run(seed, mutant, log: null);

    public override IEnumerable<string> Explain(ulong seed, string? mutant, Outcome outcome) =>
        Draw(seed)
            .Faults.Select(f =>
                FormattableString.Invariant($"at {f.At.TotalSeconds:0.0} s: {f.Fault} for {f.For.TotalSeconds:0.0} s")
            );

    public override Outcome Replay(ulong seed, string? mutant, TextWriter output) =>
        Run(seed, mutant, output.WriteLine);

    private SitesScenario Draw(ulong seed)
    {
        var random = new SeededRandom(seed);
        return recipe(SitesScenario.WithOutages(seed, random), random);
    }

    private Outcome Run(ulong seed, string? mutant, Action<string>? log)
    {
        var world = new SitesWorld(Draw(seed), log);
        var (rule, what) = Outcome.Of(world.Run, mutant);
        return new Outcome(rule, what, world.TraceHash, world.Steps, world.Acknowledged) { Coverage = world.Coverage };
    }
}
