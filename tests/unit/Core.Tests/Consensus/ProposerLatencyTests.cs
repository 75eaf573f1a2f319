namespace Failover.Core.Tests.Consensus;

/// <summary>Voters that are slow to reply, because of their disks or the size of the state.</summary>
public sealed class ProposerLatencyTests : ProposerStories
{
    [Fact]
    public void A_change_commits_although_each_reply_takes_longer_than_the_round_timeout()
    {
        Propose(Pause);
        After(100);
        After(50);
        Promised(round: 1);
        Spelled.Equal(AskForPromises(3), After(50));

        Spelled.Equal([], After(150));
        Spelled.Equal(AskToAccept(3, Paused), Promised(round: 3));
        Spelled.Equal([], After(150));
        Accepts(A, 3);
        Spelled.Equal(IsDone(Paused), Accepts(B, 3));
    }

    [Fact]
    public void A_slow_minority_does_not_lengthen_the_timeout()
    {
        Propose(Pause);
        After(100);
        After(50);
        Promises(A, 1, Current, 3);
        Promises(A, 1, Current, 3);
        After(50);

        Assert.Equal(Now + Ms(100), NextDeadline);
    }

    [Fact]
    public void The_timeout_is_short_again_as_soon_as_a_majority_replies_promptly()
    {
        Propose(Pause);
        After(90);
        Promised(round: 1);
        Assert.Equal(Now + Ms(260), NextDeadline);

        After(260);
        Promised(round: 2);

        Assert.Equal(Now + Ms(100), NextDeadline);
    }

    [Fact]
    public void A_long_pause_has_a_bounded_effect_that_expires()
    {
        Propose(Pause);
        Now += Ms(60_000);
        Promised(round: 1);
        Assert.Equal(Now + Ms(1_080), NextDeadline);
        Withdraw();

        After(5_000);
        Propose(Pause, id: 2);

        Assert.Equal(Now + Ms(100), NextDeadline);
    }

    [Fact]
    public void Slow_voters_are_asked_about_a_lease_less_often()
    {
        Propose(PromoteB);
        After(60);
        Promised(round: 1, LeaseOfA(300));

        Assert.Equal(Now + Ms(60), NextDeadline);
    }

    [Fact]
    public void A_proposer_that_loses_leaves_its_rival_time_for_both_phases()
    {
        Propose(Pause);
        After(60);
        Promised(round: 1);

        Conflicts(A, 1, promised: 2);

        Assert.InRange(NextDeadline!.Value - Now, Ms(120), Ms(240));
    }

    [Fact]
    public void A_proposer_that_has_lost_stops_waiting_for_the_disks_once_its_rival_has_committed()
    {
        Propose(Pause);
        After(90);
        Promised(round: 1);
        Conflicts(A, 1, promised: 2);
        Assert.True(NextDeadline - Now > Ms(160));

        Step(new ProposerInput.Learned(Current with { Version = Current.Version + 1 }));

        Assert.True(NextDeadline - Now < Ms(80));
    }

    private ImmutableArray<ProposerEffect> Promised(long round, params HeldLease[] leases)
    {
        Promises(A, round, Current, 3, leases);
        return Promises(B, round, Current, 3, leases);
    }
}
