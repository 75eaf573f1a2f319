using Failover.Simulation.Scenarios;
using Failover.Simulation.Scripted;
using Failover.Simulation.Searching;

namespace Failover.Simulation.Tests;

/// <summary>Two data nodes and a monitor on a fast network, for tests that list their faults explicitly.</summary>
internal static class Plain
{
    public static Scenario Scenario { get; } =
        ScriptedScenario.ThreeNodes with
        {
            Seed = 1,
            Clients = 4,
            FaultsFor = TimeSpan.FromSeconds(4),
        };

    public static Fault Fault(int atMs, FaultKind kind, Aim aim = Aim.Primary, int forMs = 500) =>
        new(TimeSpan.FromMilliseconds(atMs), kind, aim, 0, TimeSpan.FromMilliseconds(forMs));
}

/// <summary>A profile whose outcomes the test dictates.</summary>
internal sealed class FakeProfile(Func<ulong, string?, Outcome> run) : Profile("fake", "")
{
    public override string Options => "";

    public override Outcome Run(ulong seed, string? mutant) => run(seed, mutant);

    public override IEnumerable<string> Explain(ulong seed, string? mutant, Outcome outcome) => [];

    public override Outcome Replay(ulong seed, string? mutant, TextWriter output) => run(seed, mutant);
}
