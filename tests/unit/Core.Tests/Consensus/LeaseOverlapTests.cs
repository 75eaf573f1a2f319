using Failover.Core.Leases;
using Failover.Core.Membership;

namespace Failover.Core.Tests.Consensus;

/// <summary>Node a relies on its grant for 50 ms, which are 55 ms to the voter.</summary>
public sealed class LeaseOverlapTests : AcceptorStories
{
    private static readonly FormationState Successor = OfB;

    public LeaseOverlapTests()
    {
        GivenAccepted(OfA);
        Claims(A, epoch: 1);
    }

    [Fact]
    public void The_successor_learns_how_long_the_grant_lasts()
    {
        GivenSuccessorAccepted();
        Now += Ms(20);

        Assert.Equal(Ms(35), Claims(B, epoch: 2).PredecessorEndsIn);
        Assert.False(Claims(A, epoch: 1).Granted);
        Now += Ms(40);
        Assert.Equal(TimeSpan.Zero, Claims(B, epoch: 2).PredecessorEndsIn);
    }

    [Fact]
    public void A_silent_primary_keeps_its_whole_grant()
    {
        Now += Ms(320);

        Spelled.Equal([Leased(2, 10, A)], Accept(2, Successor));
    }

    [Fact]
    public void A_primary_that_claims_again_is_not_taken_for_exited()
    {
        Exits();
        Claims(A, epoch: 1);
        Now += Ms(320);

        Spelled.Equal([Leased(2, 10, A)], Accept(2, Successor));
    }

    [Fact]
    public void A_grant_that_outlasts_the_longest_overlap_blocks()
    {
        Claims(A, epoch: 1, validFor: 100);
        Exits();

        Spelled.Equal([Leased(2, 110, A)], Accept(2, Successor));
    }

    [Fact]
    public void Only_a_clean_direct_successor_is_accepted_early()
    {
        Exits();
        View[] views =
        [
            ViewOf(2, ReplicaB).AsUnclean(),
            ViewOf(2, ReplicaB) with
            {
                Follows = true,
            },
            ViewOf(3, ReplicaB),
        ];

        foreach (var view in views)
            Spelled.Equal([Leased(2, 55, A)], Accept(2, State(2, view)));
    }

    [Fact]
    public void The_grant_still_blocks_a_later_epoch_and_a_change_of_voters()
    {
        GivenSuccessorAccepted();
        Claims(B, epoch: 2);
        Claim(B, FirstRun, 2, released: true);

        Spelled.Equal([Leased(3, 55, A)], Accept(3, State(3, ViewOf(3, ReplicaC))));
        Spelled.Equal([Leased(3, 55, A)], Accept(3, Successor with { Version = 3, LeasesNeed = 3 }));
    }

    [Fact]
    public void A_voter_that_has_not_accepted_the_epoch_confirms_nothing() =>
        Assert.Equal(new LeaseAnswer(P0, new(2), true), Claims(B, epoch: 2));

    [Fact]
    public void A_restarted_voter_confirms_nothing()
    {
        GivenSuccessorAccepted();
        Restarts();

        Assert.Equal(new LeaseAnswer(P0, new(2), true), Claims(B, epoch: 2));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_delayed_accept_does_not_bring_the_predecessor_back(bool restarts)
    {
        GivenSuccessorAccepted();
        Claims(B, epoch: 2);
        if (restarts)
            Restarts();

        Spelled.Equal([Leased(3, 110, B)], Accept(3, OfA));
    }

    private void Exits() => Step(new AcceptorInput.ProcessGone(A, FirstRun));

    private void GivenSuccessorAccepted()
    {
        Exits();
        Accept(2, Successor);
        Spelled.Same(Successor, Kept.State);
    }

    private LeaseAnswer Claims(NodeId node, long epoch, double validFor = 50)
    {
        var claim = new LeaseClaim(P0, new(epoch), false) { IsPromoting = epoch > 1 };
        var claimed = new AcceptorInput.Claimed(node, FirstRun, 0, Now, [claim])
        {
            Terms = new LeaseTerms(Ms(validFor), Ms(300)),
        };
        return Step(claimed).OfType<AcceptorEffect.AnswerClaims>().Single().Answers[0];
    }
}
