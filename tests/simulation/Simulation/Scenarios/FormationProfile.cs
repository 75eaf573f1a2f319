using Failover.Simulation.Searching;

namespace Failover.Simulation.Scenarios;

internal sealed class FormationProfile(string name, string description, Action<ScenarioBuilder> recipe)
    : Profile(name, description)
{
    public override string Options => $"--profile {Name}";

    public Scenario Draw(ulong seed)
    {
        var builder = new ScenarioBuilder(seed);
        recipe(builder);
        return builder.Build();
    }

    public override Outcome Run(ulong seed, string? mutant) => Campaign.Run(Draw(seed), mutant);

    public override IEnumerable<string> Explain(ulong seed, string? mutant, Outcome outcome)
    {
        var shortest = Shrinker.Shrink(Draw(seed), mutant, outcome);
        return
        [
            $"shortest schedule found: {shortest.Clients} clients, {shortest.Faults.Count} faults",
            .. shortest.Faults.Select(fault => $"  {fault}"),
        ];
    }

    /// <summary>If the seed breaks a rule, this replays the shortest schedule that breaks the same one.</summary>
    public override Outcome Replay(ulong seed, string? mutant, TextWriter output)
    {
        var scenario = Draw(seed);
        if (Campaign.Run(scenario, mutant) is { Violated: true } violated)
            scenario = Shrinker.Shrink(scenario, mutant, violated);
        var outcome = Campaign.Run(scenario, mutant, output.WriteLine);
        output.WriteLine(scenario with { Faults = [] });
        foreach (var fault in scenario.Faults)
            output.WriteLine($"  {fault}");
        return Campaign.Run(scenario, mutant).TraceHash == outcome.TraceHash
            ? outcome
            : outcome with
            {
                Rule = "determinism",
                What = "determinism: a second run of the same scenario took other steps",
            };
    }
}
