using Failover.Core.Sites;

namespace Failover.Core.Tests.Sites;

/// <summary>Site a is active in term 1, and a node's settings differ from what the registers and the witness record.</summary>
public sealed class SiteSettingsTests
{
    private static readonly Guid Agreed = new("a0000000-0000-0000-0000-000000000000");
    private static readonly Guid Another = new("b0000000-0000-0000-0000-000000000000");
    private static readonly SiteState Active = new("a", 1, "a", Formation) { Witness = new(Agreed, 1) };
    private static readonly SiteState Following = Active with { Name = "b" };
    private static readonly WitnessRecord OfA = new(7, 1, "a") { Witness = Agreed };
    private static readonly SiteLeases ThirtySeconds = new([new SiteLease(7, Ms(30_000))]);

    /// <summary>The correct settings of site b. It takes over after 10 s.</summary>
    private static readonly SiteOptions AtB = new()
    {
        Name = "b",
        IsFirst = false,
        HasWitness = true,
        IsAutomatic = true,
    };

    private SiteCoordinator _coordinator = null!;

    [Fact]
    public void A_takeover_waits_for_a_longer_hold_in_the_register()
    {
        Given(AtB, Following with { Leases = ThirtySeconds }, OfA);

        Assert.Null(ClaimAt(29_999));
        Assert.NotNull(ClaimAt(30_000));
    }

    [Fact]
    public void A_takeover_waits_for_a_longer_hold_at_the_witness()
    {
        Given(AtB, Following, OfA with { Leases = ThirtySeconds });

        Assert.Null(ClaimAt(29_999));
        Assert.NotNull(ClaimAt(30_000));
    }

    [Fact]
    public void A_shorter_hold_does_not_end_a_longer_one()
    {
        Given(AtB, Following, OfA with { Number = 8, Leases = ThirtySeconds.With(new SiteLease(8, Ms(10_000))) });

        Assert.Null(ClaimAt(29_999));
        Assert.NotNull(ClaimAt(30_000));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_site_takes_over_only_through_the_agreed_witness(bool isAgreed)
    {
        Given(AtB, Following, OfA with { Witness = isAgreed ? Agreed : Another });

        Assert.Equal(isAgreed, ClaimAt(60_000) is not null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_site_takes_over_through_a_new_witness_only_after_the_active_site_has_switched(bool hasSwitched)
    {
        var proposed = new AgreedWitness(Another, 2, IsPending: !hasSwitched);
        Given(AtB, Following with { Witness = proposed }, WitnessRecord.None with { Witness = Another });

        Assert.Equal(hasSwitched, ClaimAt(60_000) is not null);
    }

    [Fact]
    public void A_node_without_a_witness_needs_a_site_lease_if_the_pair_has_one()
    {
        Given(AtB with { Name = "a", IsFirst = true, HasWitness = false, IsAutomatic = false }, Active, witness: null);

        Assert.Null(_coordinator.HeldUntil(At(60_000)));

        Step(new SiteInput.OtherAnswered(At(60_000), Report(Following), Granted: 1), At(60_000));
        Assert.Equal(At(60_000) + AtB.ValidFor, _coordinator.HeldUntil(At(60_000)));
    }

    [Fact]
    public void A_node_with_the_wrong_site_name_claims_the_witness_under_the_name_in_the_register()
    {
        Given(AtB with { Name = "a" }, Following, OfA);

        Assert.Equal("b", ClaimAt(60_000)?.Holder);
    }

    [Fact]
    public void A_node_of_the_second_site_begins_an_even_term_even_if_it_is_configured_as_first()
    {
        Given(AtB with { IsFirst = true }, Following, OfA);

        Assert.Equal(2, ClaimAt(60_000)?.Term);
    }

    private void Given(SiteOptions options, SiteState state, WitnessRecord? witness)
    {
        _coordinator = new SiteCoordinator(options, At(0));
        Step(new SiteInput.Observed(Report(state)), At(0));
        if (!state.IsActive)
            Step(
                new SiteInput.OtherAnswered(At(0), Report(state with { Name = "a" }) with { State = null }, null),
                At(0)
            );
        if (witness is not null)
            Step(new SiteInput.WitnessAnswered(At(0), witness, IsWritten: false), At(0));
    }

    /// <summary>The record with which the node begins a takeover, if the active site has been silent until then.</summary>
    private WitnessRecord? ClaimAt(double milliseconds) =>
        Step(SiteInput.DeadlineReached.Instance, At(milliseconds))
            .OfType<SiteEffect.WriteWitness>()
            .SingleOrDefault()
            ?.Record;

    private List<SiteEffect> Step(SiteInput input, Instant now)
    {
        List<SiteEffect> effects = [];
        _coordinator.Step(input, now, effects);
        return effects;
    }

    private static SiteReport Report(SiteState state) =>
        new(state.Name, state, [new SiteReport.Partition(P0, Pos(1_000_001, 5), Settled: true)]);
}
