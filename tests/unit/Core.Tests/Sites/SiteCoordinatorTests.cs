using Failover.Core.Membership;
using Failover.Core.Sites;

namespace Failover.Core.Tests.Sites;

/// <summary>Site a began, b follows it. Ten seconds of silence allow a takeover; the active site relies on a grant for 9.09 s.</summary>
public sealed class SiteCoordinatorTests
{
    private static readonly SiteState Active = new("a", 1, "a", Formation);
    private static readonly SiteState Following = new("b", 1, "a", Formation);

    private readonly List<SiteEffect> _effects = [];
    private Instant _now = At(0);
    private SiteCoordinator _coordinator = null!;

    [Fact]
    public void The_active_site_may_acknowledge_from_when_it_asked_for_time()
    {
        Given("a", Active);
        Assert.Null(_coordinator.HeldUntil(_now));

        _now = At(200);
        Other(askedAt: 100, Following, granted: 1);

        Assert.Equal(At(100) + TimeSpan.FromSeconds(10) / 1.1, _coordinator.HeldUntil(_now));
    }

    [Fact]
    public void One_of_the_other_site_and_the_witness_is_enough()
    {
        Given("a", Active);
        Witness(new WitnessRecord(7, 1, "a"), isWritten: true);

        Assert.True(_coordinator.HeldUntil(_now) > _now);
    }

    [Fact]
    public void Time_granted_for_another_term_does_not_count()
    {
        Given("a", Active with { Term = 3 });
        Other(askedAt: 0, Following, granted: 1);
        Witness(new WitnessRecord(7, 1, "a"), isWritten: true);

        Assert.Null(_coordinator.HeldUntil(_now));
    }

    [Fact]
    public void A_silent_site_is_replaced_through_the_witness_first_and_the_own_register_second()
    {
        Given("b", Following);
        Other(askedAt: 0, Active);
        Witness(new WitnessRecord(7, 1, "a"));
        After(9_900);
        Assert.Empty(Takeovers());

        After(200);
        Assert.Equal([new SiteEffect.WriteWitness(_now, new WitnessRecord(8, 2, "b"))], Takeovers());

        Witness(new WitnessRecord(8, 2, "b"), isWritten: true);
        var take = Assert.IsType<Change.TakeSite>(Assert.IsType<SiteEffect.Propose>(Assert.Single(Takeovers())).Change);
        Assert.Equal((2, 0L), (take.Term, take.IfGrants));
    }

    [Fact]
    public void A_site_that_still_asks_the_witness_is_not_replaced()
    {
        Given("b", Following);
        Other(askedAt: 0, Active);
        Witness(new WitnessRecord(7, 1, "a"));
        After(6_000);
        Witness(new WitnessRecord(8, 1, "a"));
        After(6_000);

        Assert.Empty(Takeovers());
    }

    [Fact]
    public void A_site_that_still_asks_here_is_not_replaced()
    {
        Given("b", Following);
        Other(askedAt: 0, Active);
        Witness(new WitnessRecord(7, 1, "a"));
        After(6_000);
        Stands(Following with { Grants = 1 });
        After(6_000);

        Assert.Empty(Takeovers());
    }

    [Fact]
    public void An_old_copy_does_not_take_over_by_itself()
    {
        Given("b", Following with { Term = 2 });
        Other(askedAt: 0, Active with { Term = 2 });
        Witness(new WitnessRecord(7, 2, "a"));
        After(20_000);

        Assert.Empty(Takeovers());
    }

    [Fact]
    public void A_site_that_starts_after_the_other_has_failed_waits_for_an_operator()
    {
        Given("b", Following);
        Witness(new WitnessRecord(7, 1, "a"));
        After(9_900);
        Assert.Empty(_coordinator.Complaints());

        After(60_000);
        Assert.Empty(Takeovers());
        Assert.Contains("`failover site takeover`", Assert.Single(_coordinator.Complaints()), StringComparison.Ordinal);

        Step(SiteInput.TakeoverOrdered.Instance);
        Assert.IsType<SiteEffect.WriteWitness>(Assert.Single(Takeovers()));
    }

    [Theory]
    [InlineData(10_000, true)]
    [InlineData(10_001, false)]
    public void A_site_that_was_cut_off_takes_over_only_if_the_other_failed_soon_afterwards(
        int renewedAt,
        bool takesOver
    )
    {
        Given("b", Following);
        Other(askedAt: 0, Active);
        After(renewedAt);
        Witness(new WitnessRecord(7, 1, "a"));

        After(10_000);

        Assert.Equal(takesOver, Takeovers().Any());
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(10, false)]
    public void A_site_in_contact_takes_over_only_if_its_copy_keeps_up(int copiedPerSecond, bool takesOver)
    {
        Given("b", Following);
        for (var second = 1; second <= 30; second++)
        {
            After(1_000);
            Step(new SiteInput.OtherAnswered(_now, Report(Active, 100 * (second + 1)), null));
            Step(new SiteInput.Observed(Report(Following with { Grants = second }, copiedPerSecond * second)));
        }

        Witness(new WitnessRecord(7, 1, "a"));
        After(10_000);

        Assert.Equal(takesOver, Takeovers().Any());
    }

    [Fact]
    public void A_late_answer_of_the_witness_is_not_built_on()
    {
        Given("a", Active);
        Witness(new WitnessRecord(8, 2, "b"));
        Witness(new WitnessRecord(7, 1, "a"));

        Assert.Empty(Takeovers());
    }

    [Fact]
    public void A_site_that_hands_over_need_not_be_waited_for()
    {
        Given("b", Following);
        Witness(new WitnessRecord(7, 1, "a"));
        Other(askedAt: 0, Active with { Active = "b", IsCeded = true });

        Assert.Equal([new SiteEffect.WriteWitness(_now, new WitnessRecord(8, 2, "b"))], Takeovers());
    }

    [Fact]
    public void A_site_that_took_the_role_back_is_waited_for_again()
    {
        Given("b", Following);
        Other(askedAt: 0, Active with { Active = "b", IsCeded = true });
        Witness(new WitnessRecord(9, 3, "a"));

        Assert.Empty(Takeovers());
    }

    [Fact]
    public void Without_a_witness_only_an_operator_lets_a_site_take_over()
    {
        Given("b", Following, hasWitness: false);
        After(60_000);
        Assert.Empty(Takeovers());

        Step(SiteInput.TakeoverOrdered.Instance);

        var take = Assert.IsType<Change.TakeSite>(Assert.IsType<SiteEffect.Propose>(Assert.Single(Takeovers())).Change);
        Assert.Equal((2, null), (take.Term, take.IfGrants));
    }

    [Fact]
    public void An_operator_is_told_to_let_an_active_site_hand_over()
    {
        Given("b", Following);
        Other(askedAt: 0, Active);

        Assert.Equal("site a is active and reachable: use a handover instead", _coordinator.WhyNotTakeOver(_now));
    }

    [Fact]
    public void A_site_that_hears_of_a_later_term_follows()
    {
        Given("a", Active);
        Other(askedAt: 0, new SiteState("b", 2, "b", Formation));

        Assert.Equal([new SiteEffect.Propose(new Change.GrantSite("b", 2, Formation))], Takeovers());
    }

    [Fact]
    public void A_site_that_was_founded_anew_is_a_stranger()
    {
        Given("b", Following);
        Other(askedAt: 0, Active with { Term = 5, Pair = new FormationId(Guid.Empty) });

        Assert.True(_coordinator.IsForeignSite);
        Assert.Empty(Takeovers());
    }

    [Theory]
    [InlineData("b", 1, "both sites are named b")]
    [InlineData("a", 2, "failover.partitions is 1 at site b and 2 at site a")]
    public void A_site_does_not_join_one_with_its_own_name_or_another_partition_count(
        string name,
        int partitions,
        string alarm
    )
    {
        Given("b", Following);
        Step(new SiteInput.Observed(Report(Following) with { State = null }));
        var other = Report(Active with { Name = name, Active = name });

        Step(
            new SiteInput.OtherAnswered(
                _now,
                other with
                {
                    Partitions = [.. Enumerable.Repeat(other.Partitions[0], partitions)],
                },
                null
            )
        );

        Assert.Empty(Takeovers());
        Assert.StartsWith(alarm, Assert.Single(_coordinator.Complaints()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a", true)]
    [InlineData("b", false)]
    public void Neither_site_begins_if_both_or_none_are_first(string site, bool isFirst)
    {
        Given(site, Following, hasWitness: false);
        var unjoined = Report(Following) with { State = null, IsFirst = isFirst };
        Step(new SiteInput.Observed(unjoined));

        Step(new SiteInput.OtherAnswered(_now, unjoined with { Name = "c" }, null));

        Assert.Empty(Takeovers());
        Assert.Contains("at both sites", Assert.Single(_coordinator.Complaints()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_without_the_agreed_witness_takes_over_only_by_force()
    {
        Given("b", Following with { Witness = new(Formation.Value, 1) }, hasWitness: false);
        Assert.Contains("--force", _coordinator.WhyNotTakeOver(_now), StringComparison.Ordinal);
        Step(SiteInput.TakeoverOrdered.Instance);
        Assert.Empty(Takeovers());

        Step(new SiteInput.TakeoverOrdered { IsForced = true });

        var take = Assert.IsType<Change.TakeSite>(Assert.IsType<SiteEffect.Propose>(Assert.Single(Takeovers())).Change);
        Assert.Equal(new AgreedWitness(Guid.Empty, 2), take.Witness);
    }

    private void Given(string site, SiteState state, bool hasWitness = true)
    {
        _coordinator = new SiteCoordinator(
            new SiteOptions
            {
                Name = site,
                IsFirst = site == "a",
                HasWitness = hasWitness,
                IsAutomatic = hasWitness,
            },
            _now
        );
        Stands(state);
    }

    private void Stands(SiteState state) => Step(new SiteInput.Observed(Report(state)));

    private void Other(double askedAt, SiteState state, long? granted = null) =>
        Step(new SiteInput.OtherAnswered(At(askedAt), Report(state), granted));

    private void Witness(WitnessRecord newest, bool isWritten = false) =>
        Step(new SiteInput.WitnessAnswered(_now, newest, isWritten));

    private void After(double milliseconds)
    {
        _now += Ms(milliseconds);
        Step(SiteInput.DeadlineReached.Instance);
    }

    private void Step(SiteInput input)
    {
        _effects.Clear();
        _coordinator.Step(input, _now, _effects);
    }

    /// <summary>The other effects of the last step, besides questions.</summary>
    private IEnumerable<SiteEffect> Takeovers() =>
        _effects.Where(e => e is not (SiteEffect.AskOther or SiteEffect.ReadWitness));

    /// <summary>Both hold the same, and something of term 1.</summary>
    private static SiteReport Report(SiteState state, long last = 5) =>
        new(state.Name, state, [new SiteReport.Partition(P0, Pos(1_000_001, last), Settled: true)]);
}
