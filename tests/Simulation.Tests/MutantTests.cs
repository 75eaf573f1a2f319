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
    [InlineData("no-fencing", 1729)]
    [InlineData("own-lease-terms", 7)]
    [InlineData("forget-lease-limit", 1957)]
    [InlineData("fixed-lease", 1)]
    [InlineData("own-stop-timeout", 133)]
    [InlineData("trust-restarted-disk", 4)]
    [InlineData("confirm-early", 4)]
    [InlineData("any-log-wins", 213)]
    [InlineData("promote-any-run", 165)]
    [InlineData("discard-contradicted", 366)]
    [InlineData("trust-commit-mark", 366)]
    [InlineData("empty-majority", 49)]
    [InlineData("ack-before-standby", 1)]
    [InlineData("no-barrier", 2)]
    [InlineData("keep-versions", 8)]
    [InlineData("keep-diverged-tail", 22)]
    [InlineData("forget-promise", 1)]
    [InlineData("tell-before-saved", 2)]
    [InlineData("vote-without-memory", 2)]
    [InlineData("ignore-grant", 7)]
    [InlineData("stale-read", 80)]
    [InlineData("forget-session", 1)]
    [InlineData("forget-eviction", 7)]
    [InlineData("serve-before-catch-up", 12)]
    [InlineData("shrink-before-commit", 2)]
    [InlineData("naive-voters", 7)]
    [InlineData("outdated-electorate", 6)]
    [InlineData("settle-early", 7)]
    [InlineData("expire-early", 1)]
    [InlineData("meet-anyone", 9)]
    [InlineData("hear-anyone", 9)]
    [InlineData("raise-early", 1)]
    [InlineData("duplicate-in-batch", 1)]
    [InlineData("reply-before-commit", 1)]
    [InlineData("forget-continuation", 1)]
    [InlineData("ignore-overlay", 1)]
    [InlineData("log-rolled-back", 1)]
    [InlineData("detach-early", 1)]
    [InlineData("keep-deposed-script", 1)]
    [InlineData("shortcut-without-lease", 1)]
    [InlineData("expire-unstamped", 1)]
    [InlineData("read-expired", 1)]
    [InlineData("edit-expired", 1)]
    [InlineData("freeze-in-outage", 1)]
    [InlineData("keep-old-clock", 1)]
    [InlineData("trust-own-wall-clock", 1)]
    [InlineData("stamp-earliest-wall", 1)]
    [InlineData("bridge-latest-wall", 1)]
    [InlineData("execute-early", 1)]
    [InlineData("silent-snapshot", 1)]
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
