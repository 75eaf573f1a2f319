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
    [InlineData("no-fencing", 570)]
    [InlineData("own-lease-terms", 183)]
    [InlineData("forget-lease-limit", 17157)]
    [InlineData("fixed-lease", 1)]
    [InlineData("own-stop-timeout", 3)]
    [InlineData("trust-restarted-disk", 495)]
    [InlineData("confirm-early", 47)]
    [InlineData("any-log-wins", 114)]
    [InlineData("promote-any-run", 1771)]
    [InlineData("promote-uncompared", 11006016)]
    [InlineData("discard-contradicted", 434)]
    [InlineData("trust-commit-mark", 5725)]
    [InlineData("empty-majority", 49)]
    [InlineData("ack-before-standby", 1)]
    [InlineData("no-barrier", 2)]
    [InlineData("keep-versions", 8)]
    [InlineData("keep-diverged-tail", 9)]
    [InlineData("forget-promise", 1)]
    [InlineData("tell-before-saved", 2)]
    [InlineData("vote-without-memory", 49)]
    [InlineData("ignore-grant", 57)]
    [InlineData("stale-read", 80)]
    [InlineData("forget-session", 2)]
    [InlineData("forget-eviction", 7)]
    [InlineData("serve-before-catch-up", 7)]
    [InlineData("shrink-before-commit", 2)]
    [InlineData("naive-voters", 90)]
    [InlineData("outdated-electorate", 6)]
    [InlineData("settle-early", 707)]
    [InlineData("expire-early", 9)]
    [InlineData("meet-anyone", 9)]
    [InlineData("hear-anyone", 77)]
    [InlineData("raise-early", 1)]
    [InlineData("duplicate-in-batch", 3)]
    [InlineData("reply-before-commit", 1)]
    [InlineData("forget-continuation", 14)]
    [InlineData("ignore-overlay", 1)]
    [InlineData("log-rolled-back", 1)]
    [InlineData("detach-early", 31)]
    [InlineData("keep-deposed-script", 2512)]
    [InlineData("shortcut-without-lease", 2078)]
    [InlineData("expire-unstamped", 3)]
    [InlineData("read-expired", 3)]
    [InlineData("edit-expired", 65)]
    [InlineData("freeze-in-outage", 22)]
    [InlineData("keep-old-clock", 6067)]
    [InlineData("trust-own-wall-clock", 399)]
    [InlineData("stamp-earliest-wall", 1230)]
    [InlineData("bridge-latest-wall", 1590)]
    [InlineData("execute-early", 1)]
    [InlineData("silent-snapshot", 1)]
    [InlineData("drop-early", 27)]
    [InlineData("add-unplaced", 355)]
    [InlineData("remove-voter-early", 11)]
    [InlineData("remove-while-stopping", 133)]
    [InlineData("ignore-zones", 179)]
    [InlineData("recover-old-epochs", 74)]
    [InlineData("recover-same-formation", 979)]
    [InlineData("place-unchecked", 1998)]
    [InlineData("retire-without-tail", 3302)]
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
        Assert.Equal(Mutant.All.Concat(Mutant.OfSites).Order(), MutantTable.All.Select(m => m.Name).Order());
}
