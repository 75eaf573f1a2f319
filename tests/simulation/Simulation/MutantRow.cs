namespace Failover.Simulation;

/// <summary>A deliberate bug that <see cref="Mutant"/> can enable, and the rule that it breaks.</summary>
/// <param name="Name">The value of <see cref="Mutant.Active"/> that enables it.</param>
/// <param name="Promise">The numbers of the promises in docs/internals/protocol.md that depend on the rule, or "progress".</param>
/// <param name="Test">
/// The unit test of the rule, which tests/simulation/Mutants.Tests requires to fail with the mutant. <c>Core.Consensus.X.Y</c> is method Y of
/// class X in tests/unit/Core.Tests/Views. It must depend neither on random numbers nor on the order of unrelated messages.
/// </param>
internal sealed record MutantRow(string Name, string Promise, string Mistake, string Rule, string Test)
{
    /// <summary>Only the simulation of two sites reaches the bug.</summary>
    public bool TwoSites { get; init; }

    /// <summary>A scripted scenario that shows the bug's effect on a formation, and the simulator's check that must then fail.</summary>
    public (string Name, string Check)? Scenario { get; init; }
}
