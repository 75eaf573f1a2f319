using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Tests;

/// <summary>A few seconds of what <c>tests/Simulation</c> does for as long as one lets it.</summary>
public sealed class SeedTests
{
    [Fact]
    public void No_promise_is_broken() => Assert.Equal(0, new Campaign(mutant: null).Run(from: 1, seeds: 40));

    [Theory]
    [InlineData(4)]
    [InlineData(96)]
    [InlineData(573)]
    public void A_seed_goes_the_same_way_every_time(ulong seed)
    {
        var first = Campaign.Run(Scenario.FromSeed(seed), mutant: null);
        var second = Campaign.Run(Scenario.FromSeed(seed), mutant: null);

        Assert.Equal(first, second);
        Assert.True(first.Steps > 1_000);
    }

    [Fact]
    public void Clients_get_their_writes_acknowledged_while_things_go_wrong() =>
        Assert.True(Campaign.Run(Scenario.FromSeed(96), mutant: null).Acknowledged > 20);

    /// <summary>Seeds that once broke a promise; each found a fault that is mended now.</summary>
    [Theory]
    [InlineData(79)] // A firewall made a primary look dead to its voters, which then kept their grants shorter than it relied on them.
    [InlineData(96)] // A snapshot for the data a node had lost took acknowledged entries from the data it has.
    [InlineData(196)] // A write admitted with enough in sync was acknowledged with fewer after the set had shrunk.
    [InlineData(347)] // Refused failovers were proposed again at once and kept everybody else from the register.
    [InlineData(1592)] // A node that stayed out kept a past deadline, and was woken without pause.
    [InlineData(4205)] // Two of four voters took a successor's view, the other two kept granting the old primary its lease.
    [InlineData(4595)] // A replica whose node had come back with other data had a deadline that nothing could meet.
    [InlineData(29011)] // A primary died before it announced that a standby was in sync, and no survivor read the register.
    [InlineData(513536)] // Each copy of an acknowledgement started one more conversation that sent the same entries.
    [InlineData(2030758)] // A voter of an older release was added while the proposal to raise the level was in flight.
    [InlineData(3004213)] // A follower received no more entries per round trip than the primary executed.
    [InlineData(3008222)] // Each retry ended its batch, and the queue grew for good.
    [InlineData(4004423)] // Each retry of a large request was sent ahead again, although its result was known.
    public void Seeds_that_once_found_a_fault_stay_clean(ulong seed) =>
        Assert.Null(Campaign.Run(Scenario.FromSeed(seed), mutant: null).What);

    /// <summary>Its history has so many overlapping pipelines that checking it takes long.</summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void Four_distant_proposers_do_not_give_up_before_their_back_offs_separate_them() =>
        Seeds_that_once_found_a_fault_stay_clean(1005155);
}
