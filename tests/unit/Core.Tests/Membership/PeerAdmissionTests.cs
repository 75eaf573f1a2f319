using Failover.Core.Detection;
using Failover.Core.Membership;

namespace Failover.Core.Tests.Membership;

/// <summary>Which processes a node has to do with.</summary>
public sealed class PeerAdmissionTests : PeerAdmissionStories
{
    [Fact]
    public void A_node_asks_before_it_takes_part()
    {
        var asked = GivenStarted().Cast<AdmissionEffect.SendHandshake>().ToArray();

        Assert.Equal(["at-b", "at-c"], asked.Select(g => g.Address));
        Assert.All(asked, g => Assert.True(g.Handshake is { AnswerWanted: true, From.IsAdmitted: false }));
        Assert.Empty(ReceivesHandshake(Process(B)).OfType<AdmissionEffect.Admitted>());
    }

    [Fact]
    public void It_takes_part_as_soon_as_everybody_has_answered_and_meets_them_then()
    {
        GivenStarted();
        ReceivesHandshake(Process(B));

        Assert.Contains(AdmissionEffect.Entered.Instance, ReceivesHandshake(Process(C)));

        Assert.Equal((B, new Incarnation(1)), Met(ReceivesHandshake(Process(B))));
    }

    [Fact]
    public void It_takes_part_after_a_while_if_nobody_answers()
    {
        GivenStarted();

        Assert.DoesNotContain(AdmissionEffect.Entered.Instance, After(299));
        Assert.Contains(AdmissionEffect.Entered.Instance, After(1));
    }

    [Fact]
    public void A_process_that_was_started_again_takes_the_place_of_its_former_run()
    {
        GivenMember();

        Assert.Equal((B, new Incarnation(2)), Met(ReceivesHandshake(Process(B, run: 2))));

        Assert.True(Admission.Peers.Accepts(new Sender(Process(B, run: 2).Process, Formation)));
        Assert.False(Admission.Peers.Accepts(new Sender(Process(B).Process, Formation)));
    }

    [Fact]
    public void A_node_of_another_formation_is_refused_and_that_is_said_once()
    {
        GivenMember();
        var stranger = Process(B, run: 9, at: "elsewhere") with { Formation = Other };

        var refusal = ReceivesHandshake(stranger);

        Assert.StartsWith("formation e0000000", Refused(refusal), StringComparison.Ordinal);
        Assert.StartsWith(
            "a refuses b at elsewhere: formation e0000000",
            Said(refusal).Single(),
            StringComparison.Ordinal
        );
        Assert.Empty(Said(ReceivesHandshake(stranger)));
        Assert.Single(Admission.Refusals);
        Assert.False(Admission.Peers.Accepts(new Sender(Process(B).Process, Other)));
    }

    [Fact]
    public void A_refusal_that_is_not_repeated_is_forgotten()
    {
        GivenMember();
        ReceivesHandshake(Process(B, run: 9, at: "elsewhere") with { Formation = Other });

        After(5_000);

        Assert.Empty(Admission.Refusals);
    }

    [Fact]
    public void New_nodes_with_other_voters_found_a_formation_of_their_own()
    {
        GivenMember();
        var stranger = new PeerIdentity(new NodeId("x"), new(1), "at-x")
        {
            SupportedLevels = ProtocolLevelRange.Own,
            Voters = [new("x"), new("y")],
        };

        Assert.StartsWith(
            "a new formation (voters x, y) is not",
            Refused(ReceivesHandshake(stranger)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_empty_node_that_hears_of_two_formations_belongs_where_it_votes()
    {
        GivenStarted();
        ReceivesHandshake(Process(B));

        ReceivesHandshake(Process(C) with { Formation = Other, Voters = [B, C] });
        ReceivesHandshake(Process(B));

        Assert.NotNull(Refused(ReceivesHandshake(Process(C) with { Formation = Other, Voters = [B, C] })));
        Assert.Equal([B], Admission.Peers.ByNode.Keys);
    }

    [Fact]
    public void An_empty_node_that_cannot_tell_where_it_belongs_stays_out()
    {
        GivenStarted();
        ReceivesHandshake(Process(B));

        var said = Said(ReceivesHandshake(Process(C) with { Formation = Other }));

        Assert.Contains("cannot determine which formation to join", said.Single(), StringComparison.Ordinal);
        After(10_000);
        Assert.False(Admission.IsAdmitted);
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
        Step(new AdmissionInput.Learned(State(2, ViewOf(1, ReplicaA)) with { Level = new(level) }));

        var effects = ReceivesHandshake(OfRelease(supported));

        Assert.Equal([$"a refuses b at at-b: {reason}"], Said(effects));
        Assert.Empty(effects.OfType<AdmissionEffect.Admitted>());
    }

    [Theory]
    [InlineData(4, 4, true)]
    [InlineData(0, 5, true)]
    [InlineData(3, 4, false)]
    public void An_admitted_peer_is_checked_again_when_the_level_becomes_known(int level, int supported, bool stays)
    {
        GivenMember();
        Assert.Single(ReceivesHandshake(OfRelease(supported)).OfType<AdmissionEffect.Admitted>());

        Step(new AdmissionInput.Learned(State(2, ViewOf(1, ReplicaA)) with { Level = new(level) }));

        Assert.Equal(stays, Admission.Peers.ByNode.ContainsKey(B));
    }

    private static PeerIdentity OfRelease(int newestLevel) =>
        new(B, new(2), "at-b") { SupportedLevels = new(default, new(newestLevel)), IsAdmitted = true };

    [Fact]
    public void A_node_that_accepted_a_founding_which_came_to_nothing_belongs_to_no_formation_yet()
    {
        GivenStarted(remembered: State(1, ViewOf(1, ReplicaA)));

        Assert.Null(Admission.Peers.Formation);
    }

    [Fact]
    public void The_formation_that_the_disk_remembers_counts_from_the_start()
    {
        GivenStarted(Formation, State(3, ViewOf(1, ReplicaA)) with { Level = new(1), IsSigned = true });

        Assert.True(Admission.Peers.MustSign);
    }

    [Fact]
    public void A_greeting_without_the_secret_is_refused()
    {
        GivenMember();

        Assert.Contains(
            "failover.secret",
            Refused(ReceivesHandshake(Process(B, run: 2), trusted: false)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_guest_that_falls_silent_is_greeted_again()
    {
        GivenMember();
        Lives(B);
        Assert.DoesNotContain("at-b", HandshakeReceived(After(900)));

        Sees(B, Verdict.Suspected, silentFor: 1_500);

        Assert.Contains("at-b", HandshakeReceived(After(1_000)));
    }

    private static (NodeId, Incarnation) Met(IEnumerable<AdmissionEffect> effects) =>
        effects.OfType<AdmissionEffect.Admitted>().Select(m => (m.Peer.Node, m.Peer.Incarnation)).Single();

    private static IEnumerable<string> HandshakeReceived(IEnumerable<AdmissionEffect> effects) =>
        effects.OfType<AdmissionEffect.SendHandshake>().Select(g => g.Address);
}
