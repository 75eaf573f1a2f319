namespace Failover.Core.Tests.Consensus;

/// <summary>States that a voter must not accept although their ballot is the highest.</summary>
public sealed class AcceptanceTests : AcceptorStories
{
    [Fact]
    public void A_voter_that_lost_its_disk_accepts_no_state_even_after_every_lease_has_expired()
    {
        GivenNoMemory();
        Now += Ms(60_000);
        Ask(new RegisterMessage.Prepare(Round(2)));

        Assert.False(Accepts(OfB));
    }

    [Fact]
    public void A_change_of_voters_does_not_advance_while_a_lease_counts_only_the_former_voters()
    {
        var joint = After(new Change.AddVoter(M), OfA);
        var next = After(new Change.SettleVoters(), joint);
        GivenAccepted(joint);
        Assert.True(Claim(A, FirstRun, epoch: 1));

        Assert.False(Accepts(next));

        Now += Ms(60_000);
        Assert.True(Accepts(next));
    }

    private bool Accepts(FormationState state) =>
        Accept(2, state).Contains(Tell(new RegisterMessage.Accepted(Round(2))));

    private static FormationState After(Change change, FormationState state) =>
        Assert.IsType<ChangeResult.Next>(change.ApplyTo(state, SignedByM)).State;
}
