using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Voting;

/// <summary>Node a has learned that it leads epoch 2. It has not accepted that state itself, so it needs both other voters.</summary>
public sealed class LeaseWaitTests : VoterStories
{
    public LeaseWaitTests()
    {
        GivenPrimary();
        Commits(State(2, ViewOf(2, ReplicaA)));
        Posts(ReplicaRole.Promoting, epoch: 2);
        Step(VoterInput.ReplicaChanged.Instance);
    }

    private bool Waits => NodeStatus.LeaseOf(P0).AwaitsPredecessor;

    [Fact]
    public void A_successor_waits_until_the_grants_of_a_majority_have_ended()
    {
        Confirms(B, remaining: 2);
        Confirms(C, remaining: 9);
        After(8);
        Assert.True(Waits);
        Assert.Null(Lease.HeldUntil);
        Assert.Equal(Now + Ms(1), Voter.NextDeadline);

        Assert.Contains(new VoterEffect.TellReplica(P0, ReplicaInput.Flush.Instance), After(1));
        Assert.False(Waits);
        Assert.True(Lease.HeldUntil > Now);
    }

    [Fact]
    public void Without_a_majority_of_confirmations_it_waits_for_the_longest_overlap()
    {
        Confirms(B, remaining: 0);
        Confirms(B, remaining: 0);
        Confirms(C, remaining: 0, epoch: 1);
        Grants(C, Now, epoch: 2);

        After(109);
        Assert.True(Waits);
        After(1);
        Assert.False(Waits);
    }

    private void Confirms(NodeId voter, double remaining, long epoch = 2) =>
        Step(
            new VoterInput.LeaseResponsesReceived(
                new LeaseResponses(
                    voter,
                    Now,
                    [new LeaseAnswer(P0, new(epoch), true) { PredecessorEndsIn = Ms(remaining) }]
                )
                {
                    ValidFor = Terms.ValidFor,
                }
            )
        );
}
