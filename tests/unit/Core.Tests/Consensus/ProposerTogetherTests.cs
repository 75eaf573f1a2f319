namespace Failover.Core.Tests.Consensus;

/// <summary>A node that dies may have led many partitions.</summary>
public sealed class ProposerTogetherTests : ProposerStories
{
    private static readonly PartitionId P1 = new(1);

    private static readonly Change PromoteBIn1 = (Change.Promote)PromoteB with { Partition = P1 };

    private static readonly FormationState Both = Current with
    {
        Views = Current.Views.Add(P1, ViewOf(1, ReplicaA, ReplicaB)),
    };

    private static readonly FormationState BothOfB = After(PromoteBIn1, After(PromoteB, Both));

    [Fact]
    public void Views_of_several_partitions_change_in_one_round()
    {
        Propose(PromoteB, id: 1);
        Spelled.Equal([], Propose(PromoteBIn1, id: 2));
        Promises(A, 1, Both, 3);

        Spelled.Equal(AskToAccept(1, BothOfB), Promises(C, 1, Both, 3));

        Accepts(A, 1);
        Spelled.Equal(
            [
                new ProposerEffect.Committed(BothOfB),
                Ends(new ProposalOutcome.Done(BothOfB), id: 2),
                Ends(new ProposalOutcome.Done(BothOfB), id: 1),
            ],
            Accepts(C, 1)
        );
    }

    [Fact]
    public void A_view_that_a_lease_guards_does_not_hold_up_the_others()
    {
        Propose(PromoteB, id: 1);
        Propose(PromoteBIn1, id: 2);
        var guarded = LeaseOfA(50) with { Partition = P1 };
        Promises(A, 1, Both, 3, guarded);

        Spelled.Equal(AskToAccept(1, After(PromoteB, Both)), Promises(C, 1, Both, 3, guarded));
    }

    [Fact]
    public void Views_that_different_voters_guard_do_not_share_a_round()
    {
        var third = new PartitionId(2);
        var all = Both with { Views = Both.Views.Add(third, ViewOf(1, ReplicaA, ReplicaB)) };
        Propose(PromoteB, id: 1);
        Propose(PromoteBIn1, id: 2);
        Propose((Change.Promote)PromoteB with { Partition = third }, id: 3);
        Promises(A, 1, all, 3, LeaseOfA(50), LeaseOfA(50) with { Partition = P1 });
        Promises(B, 1, all, 3);

        var asked = Promises(C, 1, all, 3, LeaseOfA(50) with { Partition = third });

        Spelled.Equal(AskToAccept(1, After(PromoteBIn1, After(PromoteB, all))), asked);
    }

    [Fact]
    public void Refusals_share_a_round_and_overtake_no_change_of_their_partition()
    {
        var third = new PartitionId(2);
        var all = Both with { Views = Both.Views.Add(third, ViewOf(1, ReplicaA, ReplicaB)) };
        Propose(new Change.AddInSync(P0, new(1), ReplicaB), id: 1);
        Propose(new Change.AddInSync(P1, new(9), ReplicaC), id: 2);
        Propose(new Change.AddInSync(third, new(1), ReplicaC), id: 3);
        Propose(new Change.RemoveInSync(third, new(1), ReplicaC, "slow"), id: 4);
        Promises(A, 1, all, 3);
        Spelled.Equal(AskToAccept(1, all), Promises(C, 1, all, 3));
        Accepts(A, 1);

        Spelled.Equal(
            [
                Ends(new ProposalOutcome.Refused("partition 1 is in epoch 1, not 9"), id: 2),
                Ends(new ProposalOutcome.Done(all), id: 1),
            ],
            Accepts(C, 1).OfType<ProposerEffect.Finished>().ToImmutableArray<ProposerEffect>()
        );
    }

    [Fact]
    public void All_are_tried_again_when_another_proposer_came_first()
    {
        Propose(PromoteB, id: 1);
        Propose(PromoteBIn1, id: 2);
        Promises(A, 1, Both, 3);
        Promises(C, 1, Both, 3);

        Conflicts(A, 1, promised: 4);
        Spelled.Equal(AskForPromises(5), After(100));

        Promises(A, 5, Both, 3);
        Spelled.Equal(AskToAccept(5, BothOfB), Promises(C, 5, Both, 3));
    }

    [Fact]
    public void A_change_that_was_withdrawn_on_the_way_may_happen()
    {
        Propose(PromoteB, id: 1);
        Propose(PromoteBIn1, id: 2);
        Promises(A, 1, Both, 3);
        Promises(C, 1, Both, 3);

        Spelled.Equal([Ends(new ProposalOutcome.Unknown("withdrawn"), id: 2)], Withdraw(2));

        Accepts(A, 1);
        Spelled.Equal(IsDone(BothOfB), Accepts(C, 1));
    }
}
