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
    [InlineData("no-fencing", 462)]
    [InlineData("own-lease-terms", 7)]
    [InlineData("forget-lease-limit", 1407)]
    [InlineData("fixed-lease", 1)]
    [InlineData("own-stop-timeout", 81)]
    [InlineData("trust-restarted-disk", 11)]
    [InlineData("confirm-early", 73)]
    [InlineData("any-log-wins", 67)]
    [InlineData("promote-any-run", 825)]
    [InlineData("discard-contradicted", 1015)]
    [InlineData("trust-commit-mark", 7840)]
    [InlineData("empty-majority", 49)]
    [InlineData("ack-before-standby", 1)]
    [InlineData("no-barrier", 2)]
    [InlineData("keep-versions", 8)]
    [InlineData("keep-diverged-tail", 11)]
    [InlineData("forget-promise", 1)]
    [InlineData("tell-before-saved", 2)]
    [InlineData("vote-without-memory", 49)]
    [InlineData("ignore-grant", 7)]
    [InlineData("stale-read", 80)]
    [InlineData("forget-session", 2)]
    [InlineData("forget-eviction", 7)]
    [InlineData("serve-before-catch-up", 7)]
    [InlineData("shrink-before-commit", 2)]
    [InlineData("naive-voters", 41)]
    [InlineData("outdated-electorate", 6)]
    [InlineData("settle-early", 157)]
    [InlineData("expire-early", 9)]
    [InlineData("meet-anyone", 9)]
    [InlineData("hear-anyone", 9)]
    [InlineData("raise-early", 1)]
    [InlineData("duplicate-in-batch", 3)]
    [InlineData("reply-before-commit", 1)]
    [InlineData("forget-continuation", 4)]
    [InlineData("ignore-overlay", 1)]
    [InlineData("log-rolled-back", 1)]
    [InlineData("detach-early", 31)]
    [InlineData("keep-deposed-script", 721)]
    [InlineData("shortcut-without-lease", 2078)]
    [InlineData("expire-unstamped", 3)]
    [InlineData("read-expired", 3)]
    [InlineData("edit-expired", 14)]
    [InlineData("freeze-in-outage", 22)]
    [InlineData("keep-old-clock", 6067)]
    [InlineData("trust-own-wall-clock", 41)]
    [InlineData("stamp-earliest-wall", 1190)]
    [InlineData("bridge-latest-wall", 305)]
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
