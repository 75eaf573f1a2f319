using Failover.Core.Detection;
using Failover.Core.Membership;

namespace Failover.Core.Tests.Membership;

/// <summary>Which processes a node has to do with.</summary>
public sealed class DoorkeeperTests : DoorkeeperStories
{
    [Fact]
    public void A_node_asks_before_it_takes_part()
    {
        var asked = GivenStarted().Cast<DoorEffect.Greet>().ToArray();

        Assert.Equal(["at-b", "at-c"], asked.Select(g => g.Address));
        Assert.All(asked, g => Assert.True(g.Greeting is { AnswerWanted: true, From.TakesPart: false }));
        Assert.Empty(Greets(Process(B)).OfType<DoorEffect.Met>());
    }

    [Fact]
    public void It_takes_part_as_soon_as_everybody_has_answered_and_meets_them_then()
    {
        GivenStarted();
        Greets(Process(B));

        Assert.Contains(DoorEffect.Entered.Instance, Greets(Process(C)));

        Assert.Equal((B, new Incarnation(1)), Met(Greets(Process(B))));
    }

    [Fact]
    public void It_takes_part_after_a_while_if_nobody_answers()
    {
        GivenStarted();

        Assert.DoesNotContain(DoorEffect.Entered.Instance, After(299));
        Assert.Contains(DoorEffect.Entered.Instance, After(1));
    }

    [Fact]
    public void A_process_that_was_started_again_takes_the_place_of_its_former_run()
    {
        GivenMember();

        Assert.Equal((B, new Incarnation(2)), Met(Greets(Process(B, run: 2))));

        Assert.True(Door.Guests.Hears(new Sender(Process(B, run: 2).Process, Formation)));
        Assert.False(Door.Guests.Hears(new Sender(Process(B).Process, Formation)));
    }

    [Fact]
    public void A_node_of_another_formation_is_refused_and_that_is_said_once()
    {
        GivenMember();
        var stranger = Process(B, run: 9, at: "elsewhere") with { Formation = Other };

        var refusal = Greets(stranger);

        Assert.StartsWith("formation e0000000", Refused(refusal), StringComparison.Ordinal);
        Assert.StartsWith(
            "a refuses b at elsewhere: formation e0000000",
            Said(refusal).Single(),
            StringComparison.Ordinal
        );
        Assert.Empty(Said(Greets(stranger)));
        Assert.Single(Door.Refusals);
        Assert.False(Door.Guests.Hears(new Sender(Process(B).Process, Other)));
    }

    [Fact]
    public void A_refusal_that_is_not_repeated_is_forgotten()
    {
        GivenMember();
        Greets(Process(B, run: 9, at: "elsewhere") with { Formation = Other });

        After(5_000);

        Assert.Empty(Door.Refusals);
    }

    [Fact]
    public void New_nodes_with_other_voters_found_a_formation_of_their_own()
    {
        GivenMember();
        var stranger = new Caller(new NodeId("x"), new(1), "at-x")
        {
            Speaks = LevelRange.Own,
            Voters = [new("x"), new("y")],
        };

        Assert.StartsWith("a new formation (voters x, y) is not", Refused(Greets(stranger)), StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_node_that_hears_of_two_formations_belongs_where_it_votes()
    {
        GivenStarted();
        Greets(Process(B));

        Greets(Process(C) with { Formation = Other, Voters = [B, C] });
        Greets(Process(B));

        Assert.NotNull(Refused(Greets(Process(C) with { Formation = Other, Voters = [B, C] })));
        Assert.Equal([B], Door.Guests.Guests.Keys);
    }

    [Fact]
    public void An_empty_node_that_cannot_tell_where_it_belongs_stays_out()
    {
        GivenStarted();
        Greets(Process(B));

        var said = Said(Greets(Process(C) with { Formation = Other }));

        Assert.Contains("cannot determine which formation to join", said.Single(), StringComparison.Ordinal);
        After(10_000);
        Assert.False(Door.TakesPart);
    }

    [Theory]
    [InlineData(5, 4, "its release supports protocol level 4 at most, but the formation is at level 5")]
    [InlineData(3, 3, "its release is older than 0.4.0: stop all nodes, upgrade them, and start them again")]
    [InlineData(
        3,
        4,
        "the formation is at protocol level 3: run `failover upgrade` with release 0.4.0 first, or upgrade all nodes at once"
    )]
    public void A_release_that_is_too_old_is_refused_by_name(int level, int supported, string reason)
    {
        GivenMember();
        Step(new DoorInput.Learned(State(2, ViewOf(1, ReplicaA)) with { Level = new(level) }));

        var effects = Greets(OfRelease(supported));

        Assert.Equal([$"a refuses b at at-b: {reason}"], Said(effects));
        Assert.Empty(effects.OfType<DoorEffect.Met>());
    }

    [Theory]
    [InlineData(4, 4, true)]
    [InlineData(0, 5, true)]
    [InlineData(3, 4, false)]
    public void An_admitted_peer_is_checked_again_when_the_level_becomes_known(int level, int supported, bool stays)
    {
        GivenMember();
        Assert.Single(Greets(OfRelease(supported)).OfType<DoorEffect.Met>());

        Step(new DoorInput.Learned(State(2, ViewOf(1, ReplicaA)) with { Level = new(level) }));

        Assert.Equal(stays, Door.Guests.Guests.ContainsKey(B));
    }

    private static Caller OfRelease(int newestLevel) =>
        new(B, new(2), "at-b") { Speaks = new(default, new(newestLevel)), TakesPart = true };

    [Fact]
    public void A_node_that_accepted_a_founding_which_came_to_nothing_belongs_to_no_formation_yet()
    {
        GivenStarted(remembered: State(1, ViewOf(1, ReplicaA)));

        Assert.Null(Door.Guests.Formation);
    }

    [Fact]
    public void The_formation_that_the_disk_remembers_counts_from_the_start()
    {
        GivenStarted(Formation, State(3, ViewOf(1, ReplicaA)) with { Level = new(1), IsSigned = true });

        Assert.True(Door.Guests.MustSign);
    }

    [Fact]
    public void A_greeting_without_the_secret_is_refused()
    {
        GivenMember();

        Assert.Contains(
            "failover.secret",
            Refused(Greets(Process(B, run: 2), trusted: false)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_guest_that_falls_silent_is_greeted_again()
    {
        GivenMember();
        Lives(B);
        Assert.DoesNotContain("at-b", Greeted(After(900)));

        Sees(B, Verdict.Suspected, silentFor: 1_500);

        Assert.Contains("at-b", Greeted(After(1_000)));
    }

    private static (NodeId, Incarnation) Met(IEnumerable<DoorEffect> effects) =>
        effects.OfType<DoorEffect.Met>().Select(m => (m.Guest.Node, m.Guest.Incarnation)).Single();

    private static IEnumerable<string> Greeted(IEnumerable<DoorEffect> effects) =>
        effects.OfType<DoorEffect.Greet>().Select(g => g.Address);
}
