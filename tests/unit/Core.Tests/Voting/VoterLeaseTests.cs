using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Voting;

/// <summary>How the voters of a formation let a primary serve. Three claims after a death its lease is another's.</summary>
public sealed class VoterLeaseTests : VoterStories
{
    private static readonly TimeSpan ValidFor = new LeaseOptions().ValidFor;

    [Fact]
    public void A_majorities_grants_count_from_when_the_heartbeat_was_sent()
    {
        GivenPrimary();
        Assert.Null(Lease.HeldUntil);
        var sentAt = Now;
        Now += Ms(3);

        Grants(B, sentAt);

        Assert.Equal(new Lease(new(1), sentAt + ValidFor), Lease);
    }

    [Fact]
    public void A_node_that_leads_claims_twice_as_often_as_the_others_say_that_they_live()
    {
        GivenPrimary();
        Step(VoterInput.ReplicaChanged.Instance);

        Assert.Empty(After(12).OfType<VoterEffect.Beat>());
        Assert.Single(After(0.5).OfType<VoterEffect.Beat>());
    }

    [Fact]
    public void A_site_that_may_not_acknowledge_holds_no_lease_and_never_did()
    {
        NodeStatus.SiteHeldUntil = null;
        GivenPrimary();

        Grants(B, Now);

        Assert.Null(Lease.HeldUntil);
    }

    [Fact]
    public void A_replica_that_waits_for_its_lease_is_woken()
    {
        GivenPrimary();
        NodeStatus.LeaseOf(P0).Await(Lease);

        Spelled.Equal([new VoterEffect.TellReplica(P0, ReplicaInput.LeaseRenewed.Instance)], Grants(B, Now));
        Assert.Empty(Grants(C, Now));
    }

    [Fact]
    public void A_voter_that_cannot_be_reached_may_have_shortened_its_grant()
    {
        GivenPrimary();
        Grants(B, Now);

        Step(new VoterInput.LinkChanged(B, new(1), HeartbeatLinkState.Lost));

        Assert.Null(Lease.HeldUntil);
    }

    [Fact]
    public void The_end_of_a_lease_is_published_before_any_voter_hears_that_it_was_given_back()
    {
        GivenPrimary();
        Grants(B, Now);
        Posts(ReplicaRole.Draining, released: true);

        var beat = Assert.Single(Step(VoterInput.ReplicaChanged.Instance).OfType<VoterEffect.Beat>());

        Assert.Null(Lease.HeldUntil);
        Assert.True(beat.Heartbeat.Report.Of(P0)!.Released);
        // The answer to the heartbeat before.
        Grants(B, Now);
        Assert.Null(Lease.HeldUntil);
    }

    [Fact]
    public void A_claim_is_answered_on_the_connection_that_it_came_on_with_the_senders_instant()
    {
        GivenPrimary();
        Commits(State(2, ViewOf(2, ReplicaB)));

        var vote = Assert.Single(Hears(Claims(B, run: 1), LinkB, sentAt: 77).OfType<VoterEffect.Vote>());

        Assert.Equal((LinkB, A, At(77)), (vote.Link, vote.Responses.Voter, vote.Responses.SentAt));
        Assert.True(Assert.Single(vote.Responses.Answers).Granted);
    }

    [Fact]
    public void A_claim_that_had_to_wait_is_not_answered_to_the_next_process()
    {
        GivenPrimary();
        Commits(State(2, ViewOf(2, ReplicaB)));
        Step(new VoterInput.Received(C, new RegisterMessage.Prepare(new Ballot(9, C, new(1)))));
        Hears(Claims(B, run: 1), LinkB, sentAt: 77);

        Meets(B, run: 2);
        Hears(Of(B, run: 2), "another connection");

        Assert.Empty(Step(VoterInput.VotesSaved.Instance).OfType<VoterEffect.Vote>());
    }

    [Fact]
    public void A_lease_that_counts_by_former_voters_ends_when_the_new_ones_are_known()
    {
        GivenPrimary();
        Grants(B, Now);
        NodeId[] others = [new("d"), new("e")];

        Commits(State(2, ViewOf(1, ReplicaA, ReplicaB)) with { Voters = [A, .. others] });

        Assert.Null(Lease.HeldUntil);
    }

    private static NodeReport Claims(NodeId node, long run) =>
        Of(
            node,
            run,
            2,
            new ReplicaReport(P0, ReplicaB, ReplicaRole.Primary, new(2), Pos(1, 7), 7, false, TimeSpan.Zero, null)
        );
}
