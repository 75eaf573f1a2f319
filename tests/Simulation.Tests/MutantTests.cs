using Failover.Core;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Tests;

/// <summary>A deliberate mistake in each of the rules that promises rest on; the checks must notice it.</summary>
public sealed class MutantTests
{
    private const int SeedsAtMost = 2_000;

    /// <param name="mutant">The mistake.</param>
    /// <param name="from">Where to begin. The first seed that notices comes soon after; a change of the core moves it.</param>
    [Theory]
    [Trait("Tier", "Slow")]
    [InlineData("no-fencing", 1)]
    [InlineData("own-lease-terms", 1)]
    [InlineData("forget-lease-limit", 1)]
    [InlineData("fixed-lease", 1)]
    [InlineData("own-stop-timeout", 1)]
    [InlineData("trust-restarted-disk", 1)]
    [InlineData("confirm-early", 1)]
    [InlineData("any-log-wins", 1)]
    [InlineData("promote-any-run", 1)]
    [InlineData("discard-contradicted", 1)]
    [InlineData("trust-commit-mark", 1)]
    [InlineData("empty-majority", 1)]
    [InlineData("ack-before-standby", 1)]
    [InlineData("no-barrier", 2)]
    [InlineData("keep-versions", 1)]
    [InlineData("keep-diverged-tail", 1)]
    [InlineData("forget-promise", 2)]
    [InlineData("tell-before-saved", 1)]
    [InlineData("vote-without-memory", 2)]
    [InlineData("ignore-grant", 5)]
    [InlineData("stale-read", 1)]
    [InlineData("forget-session", 1)]
    [InlineData("forget-eviction", 23)]
    [InlineData("serve-before-catch-up", 11)]
    [InlineData("shrink-before-commit", 1)]
    [InlineData("naive-voters", 70)]
    [InlineData("outdated-electorate", 9)]
    [InlineData("settle-early", 6630)]
    [InlineData("expire-early", 1)]
    [InlineData("meet-anyone", 12)]
    [InlineData("hear-anyone", 77)]
    [InlineData("raise-early", 1)]
    public void Is_noticed(string mutant, ulong from)
    {
        var noticed = Enumerable
            .Range(0, SeedsAtMost)
            .Select(i => Scenario.FromSeed(from + (ulong)i))
            .Any(s => Campaign.Run(s, mutant).Violated && !Campaign.Run(s, mutant: null).Violated);

        Assert.True(noticed, $"{mutant} went unnoticed for {SeedsAtMost} seeds from {from}");
    }

    [Fact]
    public void Every_mutant_is_among_them() =>
        Assert.Equal(
            Mutant.All.Order(),
            typeof(MutantTests)
                .GetMethod(nameof(Is_noticed))!
                .GetCustomAttributes(typeof(InlineDataAttribute), false)
                .Cast<InlineDataAttribute>()
                .Select(a => (string)a.GetData(null!).Single()[0])
                .Order()
        );

    [Fact]
    public void Every_mutant_is_in_the_table() =>
        Assert.Equal(Mutant.All.Order(), MutantTable.Mistakes.Select(m => m.Name).Order());
}
