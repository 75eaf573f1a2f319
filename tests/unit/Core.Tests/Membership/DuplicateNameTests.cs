using Failover.Core.Detection;
using Failover.Core.Membership;

namespace Failover.Core.Tests.Membership;

/// <summary>Two processes with one name: somebody copied a configuration, or a whole disk.</summary>
public sealed class DuplicateNameTests : PeerAdmissionStories
{
    private static readonly Rejection InUse = new(RejectionKind.NameInUse, "the name a is in use by the node at first");

    [Fact]
    public void While_the_first_one_lives_the_second_is_refused_and_told_where_the_first_one_is()
    {
        GivenMember();

        Assert.Equal(
            "the name b is in use by the node at at-b",
            Refused(ReceivesHandshake(Process(B, run: 9, at: "elsewhere")))
        );
        Assert.True(Admission.Peers.Accepts(new Sender(Process(B).Process, Formation)));
    }

    [Theory]
    [InlineData(Verdict.Dead, 0, false, true)]
    [InlineData(Verdict.Suspected, 900, false, false)]
    [InlineData(Verdict.Suspected, 1_100, false, true)]
    [InlineData(Verdict.Suspected, 1_100, true, false)]
    [InlineData(Verdict.Suspected, 10_100, true, true)]
    internal void A_replacement_is_let_in_once_the_first_one_is_gone(
        Verdict verdict,
        double silentFor,
        bool wasTurnedAway,
        bool isLetIn
    )
    {
        GivenMember();
        After(20_000);
        Sees(B, verdict, silentFor);

        var effects = ReceivesHandshake(Process(B, run: 9, at: "elsewhere") with { Waits = wasTurnedAway });

        Assert.Equal(isLetIn, effects.OfType<AdmissionEffect.Admitted>().Any());
    }

    [Fact]
    public void A_namesake_of_another_formation_is_a_stranger_and_keeps_nobody_out()
    {
        GivenMember();
        var stranger = Process(A, run: 9, at: "elsewhere") with { Formation = Other, IsAdmitted = false };

        Assert.StartsWith("formation e0000000", Refused(ReceivesHandshake(stranger)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_takes_part_keeps_its_name()
    {
        GivenMember();

        Assert.Equal(
            "the name a is in use by the node at at-a",
            Refused(ReceivesHandshake(Process(A, run: 9, at: "elsewhere") with { IsAdmitted = false }))
        );
    }

    [Fact]
    public void A_node_that_was_started_again_is_not_kept_out_by_one_that_waits_for_its_name()
    {
        GivenStarted(Formation);

        var waiting = Process(A, run: 0, at: "elsewhere") with { IsAdmitted = false, Waits = true };

        Assert.NotNull(Refused(ReceivesHandshake(waiting)));
    }

    [Fact]
    public void A_second_node_without_data_waits_until_the_name_is_free()
    {
        GivenStarted();

        ReceivesHandshake(Process(B), InUse);
        ReceivesHandshake(Process(C), InUse);

        After(9_999);
        Assert.False(Admission.IsAdmitted);
        Assert.Contains(AdmissionEffect.Entered.Instance, After(1));
    }

    [Fact]
    public void A_second_node_with_data_stays_out_until_a_person_says_that_they_are_the_newest()
    {
        GivenStarted(Formation);

        var said = Said(ReceivesHandshake(Process(B), InUse));

        Assert.Contains(said, s => s.StartsWith("a will not join", StringComparison.Ordinal));
        After(60_000);
        Assert.True(Admission.IsExcluded);
        Assert.False(Admission.IsAdmitted);
        Assert.StartsWith("a will not join", Admission.Refusals[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_stays_out_does_not_spin_on_a_past_deadline()
    {
        GivenStarted(Formation);
        ReceivesHandshake(Process(B), InUse);

        After(60_000);

        Assert.True(Admission.NextDeadline > Now);
    }

    [Fact]
    public void A_node_that_others_listen_to_goes_on_although_somebody_takes_another_one_for_it()
    {
        GivenMember();

        ReceivesHandshake(Process(B), InUse);

        Assert.True(Admission.IsAdmitted);
    }

    [Fact]
    public void A_node_that_lost_its_disk_while_its_clock_is_behind_is_told_what_to_outgrow()
    {
        GivenMember();
        ReceivesHandshake(Process(B, run: 9));
        Sees(B, Verdict.Dead);

        var told = ReceivesHandshake(Process(B, run: 3))
            .OfType<AdmissionEffect.SendHandshake>()
            .Single(g => g.Handshake.Rejection is not null);

        Assert.Equal(new Incarnation(9), told.Handshake.Rejection!.Known);
    }

    [Fact]
    public void A_node_that_hears_of_a_newer_run_of_itself_starts_again_above_it()
    {
        GivenStarted(Formation);

        var effects = ReceivesHandshake(Process(B), new Rejection(RejectionKind.Outdated, "", new Incarnation(9)));

        Assert.Contains(new AdmissionEffect.RestartWithIncarnation(new Incarnation(9)), effects);
    }
}
