namespace Failover.Core.Tests.Consensus;

/// <summary>Whose replies a proposer needs. These tests ignore the order in which it asks the voters.</summary>
public sealed class QuorumTests : ProposerStories
{
    [Fact]
    public void Empty_voters_do_not_confirm_the_first_state_of_an_existing_formation()
    {
        var first = State(1, ViewOf(1, ReplicaA, ReplicaB));
        Learn(first);
        Propose(Pause);

        // b and c may have accepted later states before they lost their disks.
        Assert.Empty(Proposed([.. Promises(A, 1, first, acceptedIn: 1), .. PromisesEmpty(B), .. PromisesEmpty(C)]));

        Assert.NotEmpty(Proposed(Promises(B, 1, first, acceptedIn: 1)));
    }

    [Fact]
    public void A_change_of_voters_first_commits_the_state_that_it_builds_on()
    {
        Propose(new Change.AddVoter(M));

        ImmutableArray<ProposerEffect> effects =
        [
            .. Promises(A, 1, Current, acceptedIn: 3),
            .. Promises(B, 1, Current, acceptedIn: 2),
            .. Promises(C, 1, Current, acceptedIn: 2),
            .. Promises(M, 1, null),
        ];

        Assert.Same(Current, Assert.Single(Proposed(effects)));
    }

    [Fact]
    public void A_majority_of_outdated_voters_commits_nothing()
    {
        var ofCM = Current with { Version = 9, Voters = [C, M] };
        Propose(Pause);
        Promises(B, 1, Current, acceptedIn: 3);
        Promises(C, 1, ofCM, acceptedIn: 4);
        Promises(M, 1, ofCM, acceptedIn: 4);

        Assert.Empty(Accepts(B, 1).Concat(Accepts(C, 1)).OfType<ProposerEffect.Committed>());

        Assert.Single(Accepts(M, 1).OfType<ProposerEffect.Committed>());
    }

    private ImmutableArray<ProposerEffect> PromisesEmpty(NodeId voter) =>
        Step(
            new ProposerInput.Answered(
                voter,
                new RegisterMessage.Promise(Round(1), Ballot.None, null, []) { Forgetful = true }
            )
        );

    /// <summary>The states that any voter is asked to accept.</summary>
    private static IEnumerable<FormationState?> Proposed(ImmutableArray<ProposerEffect> effects) =>
        effects
            .OfType<ProposerEffect.Ask>()
            .Select(ask => ask.Message)
            .OfType<RegisterMessage.Accept>()
            .Select(accept => accept.State)
            .Distinct();
}
