using Failover.Core.Voting;

namespace Failover.Core.Tests.Voting;

/// <summary>A voter whose writes take long. A write stays in flight until a test completes it.</summary>
public sealed class SlowDiskTests : VoterStories
{
    private static readonly FormationState LedByB = State(1, ViewOf(1, ReplicaB, ReplicaC));
    private static readonly FormationState LedByC = State(2, ViewOf(2, ReplicaC));

    [Fact]
    public void A_lease_is_granted_while_a_promise_is_being_written()
    {
        GivenAccepted(LedByB);
        Prepares(round: 9);

        Assert.True(IsGranted(ReplicaB, epoch: 1));
    }

    [Fact]
    public void A_lease_is_granted_while_a_state_that_keeps_its_holder_is_being_written()
    {
        GivenAccepted(LedByB);
        Accepts(round: 9, State(2, ViewOf(1, ReplicaB)));

        Assert.True(IsGranted(ReplicaB, epoch: 1));
    }

    [Fact]
    public void A_primary_gets_no_lease_while_its_successor_is_being_written()
    {
        GivenAccepted(LedByB);
        Accepts(round: 9, LedByC);

        Assert.False(IsGranted(ReplicaB, epoch: 1));
        Assert.True(IsGranted(ReplicaC, epoch: 2));
    }

    [Fact]
    public void A_primary_gets_no_lease_while_a_crash_would_bring_back_its_successor()
    {
        GivenAccepted(LedByC);
        Accepts(round: 9, LedByB);
        Assert.False(IsGranted(ReplicaB, epoch: 1));

        Saved();

        Assert.True(IsGranted(ReplicaB, epoch: 1));
    }

    [Fact]
    public void An_empty_voter_grants_nothing_until_its_first_state_is_durable()
    {
        GivenStarted();
        Now += Ms(600);
        Prepares(round: 9);
        Saved();
        Accepts(round: 9, LedByB);
        Assert.False(IsGranted(ReplicaB, epoch: 1));

        Saved();

        Assert.True(IsGranted(ReplicaB, epoch: 1));
    }

    [Fact]
    public void A_grant_during_a_write_shows_in_the_promise_and_blocks_a_successor_that_was_waiting()
    {
        GivenAccepted(LedByB);
        Prepares(round: 9);
        Accepts(round: 9, LedByC);
        Now += Ms(1_000);
        Assert.True(IsGranted(ReplicaB, epoch: 1));

        var replies = Sent(Saved());

        Assert.Equal(2, replies.Length);
        Assert.Equal([new(P0, new(1), B, Ms(330))], Assert.IsType<RegisterMessage.Promise>(replies[0]).Leases);
        Assert.Equal(new RegisterMessage.Leased(BallotOf(9), Ms(330), B), replies[1]);
    }

    [Fact]
    public void A_release_during_a_write_does_not_reveal_the_promise()
    {
        GivenAccepted(LedByB);
        Assert.True(IsGranted(ReplicaB, epoch: 1));
        Prepares(round: 9);

        var effects = Claims(ReplicaB, epoch: 1, released: true);

        Assert.DoesNotContain(Sent(effects), message => message is RegisterMessage.Promise);
    }

    [Fact]
    public void A_backlog_of_ballots_costs_one_write()
    {
        GivenAccepted(LedByB);
        for (var round = 9; round <= 12; round++)
            Prepares(round);

        Assert.Equal(BallotOf(12), Assert.Single(Saved().OfType<VoterEffect.SaveVotes>()).State.Promised);

        var effects = Saved();
        Assert.Empty(effects.OfType<VoterEffect.SaveVotes>());
        Assert.Equal(
            [typeof(RegisterMessage.Promise), typeof(RegisterMessage.Conflict), typeof(RegisterMessage.Conflict)],
            Sent(effects).Select(message => message.GetType())
        );
    }

    [Fact]
    public void Heartbeats_report_the_sync_time_and_the_log_says_it_once()
    {
        GivenAccepted(LedByB);
        Prepares(round: 9);

        var slow = After(1_000);
        Assert.Equal(Ms(500), SyncTimeIn(slow));
        Assert.Contains(
            new VoterEffect.LogMessage(
                "disk",
                "the disk of a is slow: a sync takes 500 ms or more, which delays writes and failovers"
            ),
            slow
        );

        Saved();
        var later = After(25);
        Assert.Equal(Ms(500), SyncTimeIn(later));
        Assert.DoesNotContain(later, effect => effect is VoterEffect.LogMessage { Kind: "disk" });
    }

    [Fact]
    public void A_sync_time_expires()
    {
        GivenAccepted(LedByB);
        Prepares(round: 9);
        Now += Ms(1_000);
        Saved();

        Assert.Equal(TimeSpan.Zero, SyncTimeIn(After(10_000)));
    }

    [Fact]
    public void A_slow_write_with_fast_syncs_is_not_blamed_on_the_disk()
    {
        GivenAccepted(LedByB);
        Voter.MeasuredSyncTime = Ms(2);
        Prepares(round: 9);

        Assert.Equal(TimeSpan.Zero, SyncTimeIn(After(1_000)));
    }

    [Fact]
    public void A_round_waits_for_disks_that_have_just_become_slow()
    {
        GivenAccepted(LedByB);
        var ballot = Assert.Single(Prepared(After(0)));

        Assert.Empty(Prepared(WhileSyncing(1_000, B)));
        Saved();
        var promise = new RegisterMessage.Promise(ballot, BallotOf(0), LedByB, []);
        Assert.Contains(new RegisterMessage.Accept(ballot, LedByB), Sent(Step(new VoterInput.Received(B, promise))));

        Assert.Empty(Prepared(WhileSyncing(1_200, B)));
        Saved();
        Step(new VoterInput.Received(B, new RegisterMessage.Accepted(ballot)));
        Assert.True(Voter.IsRead);
    }

    [Fact]
    public void A_slow_disk_outside_the_fastest_majority_does_not_lengthen_a_round()
    {
        GivenAccepted(LedByB);
        After(0);

        Assert.Single(Prepared(WhileSyncing(100, B, C)));
    }

    [Fact]
    public void A_read_that_fails_because_of_a_disk_does_not_blame_the_network()
    {
        GivenAccepted(LedByB);
        After(0);

        Assert.Equal(
            "the formation's state cannot be read yet: the voters did not store the decision in time: a disk sync takes 2000 ms or more on a",
            Assert.Single(WhileSyncing(25_000, B).OfType<VoterEffect.LogMessage>(), n => n.Kind == "membership").Message
        );
    }

    private static Ballot BallotOf(long round) => new(round, C, new(1));

    private static RegisterMessage[] Sent(IEnumerable<VoterEffect> effects) =>
        [.. effects.OfType<VoterEffect.Send>().Select(send => send.Message)];

    private static Ballot[] Prepared(IEnumerable<VoterEffect> effects) =>
        [.. Sent(effects).OfType<RegisterMessage.Prepare>().Select(prepare => prepare.Ballot).Distinct()];

    private static TimeSpan SyncTimeIn(IEnumerable<VoterEffect> effects) =>
        Assert.Single(effects.OfType<VoterEffect.Beat>()).Heartbeat.Report.SyncTime;

    /// <summary>The quarantine after the start is over.</summary>
    private void GivenAccepted(FormationState state)
    {
        GivenStarted(new AcceptorState(BallotOf(0), BallotOf(0), state), Formation);
        Now += Ms(600);
    }

    private void Prepares(long round) => Step(new VoterInput.Received(C, new RegisterMessage.Prepare(BallotOf(round))));

    private void Accepts(long round, FormationState state) =>
        Step(new VoterInput.Received(C, new RegisterMessage.Accept(BallotOf(round), state)));

    private ImmutableArray<VoterEffect> Saved() => Step(VoterInput.VotesSaved.Instance);

    private ImmutableArray<VoterEffect> Claims(ReplicaId primary, long epoch, bool released = false)
    {
        ReplicaReport replica = new(P0, primary, ReplicaRole.Primary, new(epoch), default, 0, released, default, null);
        return Hears(Of(primary.Node, replicas: replica), LinkB);
    }

    private bool IsGranted(ReplicaId primary, long epoch) =>
        Assert.Single(Assert.Single(Claims(primary, epoch).OfType<VoterEffect.Vote>()).Responses.Answers).Granted;

    /// <summary>Time passes, and the live peers report fast disks.</summary>
    private List<VoterEffect> WhileSyncing(int milliseconds, params NodeId[] live)
    {
        List<VoterEffect> effects = [];
        for (var passed = 0; passed < milliseconds; passed += 25)
        {
            foreach (var node in live)
                Hears(Of(node), LinkB);
            effects.AddRange(After(25));
        }

        return effects;
    }
}
