using Failover.Core.Detection;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Voting;

/// <summary>The messages of a voter, and their times.</summary>
public sealed class VoterTests : VoterStories
{
    private static readonly Ballot Round = new(9, B, new(1));

    [Fact]
    public void It_beats_each_interval_and_more_than_that_when_a_replica_changes()
    {
        GivenStarted();
        Assert.Single(After(0).OfType<VoterEffect.Beat>());
        Assert.Empty(After(24).OfType<VoterEffect.Beat>());
        Assert.Single(After(1).OfType<VoterEffect.Beat>());

        Posts(ReplicaRole.Joining);
        var beat = Assert.Single(Step(VoterInput.ReplicaChanged.Instance).OfType<VoterEffect.Beat>());

        Assert.Equal(ReplicaRole.Joining, beat.Heartbeat.Report.Of(P0)!.Role);
        // Later than the one before, which was sent in the same instant.
        Assert.Equal(Now + TimeSpan.FromTicks(1), beat.Heartbeat.SentAt);
    }

    [Fact]
    public void It_reads_the_formations_state_from_a_majority_before_anybody_here_acts_on_it()
    {
        GivenStarted();
        Posts(ReplicaRole.Starting);
        var asked = After(0).OfType<VoterEffect.Send>().ToArray();
        Assert.Equal([B, C], asked.Select(s => s.To));
        var ballot = Assert.IsType<RegisterMessage.Prepare>(asked[0].Message).Ballot;
        Assert.False(Voter.IsRead);

        // This node's own voter has no memory: the two others are a majority that has.
        var state = State(7, ViewOf(1, ReplicaB));
        var effects = Step(Promise(B, ballot, state)).AddRange(Step(Promise(C, ballot, state)));
        foreach (
            var accept in effects.OfType<VoterEffect.Send>().Where(s => s.Message is RegisterMessage.Accept).ToArray()
        )
            effects = effects.AddRange(Step(new VoterInput.Received(accept.To, new RegisterMessage.Accepted(ballot))));

        Assert.True(Voter.IsRead);
        Spelled.Same(state, Assert.Single(effects.OfType<VoterEffect.FormationRead>()).State);
        var told = new VoterEffect.TellReplica(P0, new ReplicaInput.FormationRead(state.ViewOf(P0), 7));
        Assert.Contains(told, effects);
        Spelled.Equal([told], Step(new VoterInput.ReplicaStarted(P0)));
    }

    /// <summary>
    /// The others may have accepted what is withdrawn. Then they grant the former primary no lease, and nobody else would ever ask
    /// them why.
    /// </summary>
    [Fact]
    public void It_reads_the_state_again_after_a_proposal_that_may_have_been_accepted()
    {
        GivenStarted();
        var state = State(7, ViewOf(1, ReplicaB));
        Accepted(Accepting(state, After(0)));
        Assert.Empty(Asked(After(25)));
        var failover = new VoterInput.Propose(this, new Change.SetPaused(true), default, Ms(10_000));

        Assert.NotEmpty(Accepting(state, Step(failover)));
        Step(new VoterInput.Withdraw(this, failover.Change));

        Assert.Equal([B, C], Asked(After(25)).Select(s => s.To));
    }

    [Fact]
    public void A_promise_is_on_disk_before_any_other_node_hears_of_it()
    {
        GivenStarted();

        Assert.IsType<VoterEffect.SaveVotes>(Assert.Single(Step(Ask(Round))));

        var told = Assert.IsType<VoterEffect.Send>(Assert.Single(Step(VoterInput.VotesSaved.Instance)));
        Assert.Equal((B, Round), (told.To, Assert.IsType<RegisterMessage.Promise>(told.Message).Ballot));
    }

    [Fact]
    public void While_the_disk_takes_its_time_questions_wait_and_heartbeats_go_on()
    {
        GivenStarted();
        Step(Ask(Round));

        Assert.Empty(Step(Ask(Round with { Round = 8 })));
        Assert.Single(After(50).OfType<VoterEffect.Beat>());

        var told = Step(VoterInput.VotesSaved.Instance).OfType<VoterEffect.Send>().Where(s => s.To == B).Take(2);
        Assert.Equal(
            [typeof(RegisterMessage.Promise), typeof(RegisterMessage.Conflict)],
            told.Select(s => s.Message.GetType())
        );
    }

    [Fact]
    public void A_voter_that_cannot_remember_votes_no_more_and_goes_on_beating()
    {
        GivenStarted();
        Step(Ask(Round));

        Spelled.Equal(
            [new VoterEffect.LogMessage("membership", "a has stopped voting: disk full")],
            Step(new VoterInput.VotesLost("disk full"))
        );

        Assert.Empty(Step(Ask(Round with { Round = 10 })));
        Assert.Single(After(50).OfType<VoterEffect.Beat>());
    }

    [Fact]
    public void The_first_committed_state_says_which_formation_this_node_belongs_to()
    {
        GivenStarted();
        var state = State(3, ViewOf(1, ReplicaB));

        var effects = Commits(state);
        Assert.Equal(
            [new VoterEffect.SaveFormation(Formation), new VoterEffect.StateLearned(state)],
            effects.Where(e => e is VoterEffect.SaveFormation or VoterEffect.StateLearned)
        );
        Assert.Empty(Commits(state));

        var other = State(9, ViewOf(5, ReplicaB)) with { Formation = new(Guid.Empty) };
        Assert.Contains(
            "does not participate",
            Assert.IsType<VoterEffect.LogMessage>(Assert.Single(Commits(other))).Message
        );
        Assert.Empty(Commits(other));
        Assert.Equal(3, Voter.State!.Version);
    }

    [Fact]
    public void A_voter_that_is_behind_asks_and_is_told()
    {
        GivenStarted();
        Spelled.Equal(
            [new VoterEffect.Send(B, RegisterMessage.StateRequest.Instance)],
            Hears(Of(B, version: 4), LinkB).OfType<VoterEffect.Send>()
        );
        var state = State(4, ViewOf(1, ReplicaB));
        Commits(state);

        Spelled.Equal(
            [new VoterEffect.Send(C, new RegisterMessage.Committed(state))],
            Step(new VoterInput.Received(C, RegisterMessage.StateRequest.Instance))
        );
        Assert.Empty(Hears(Of(B, version: 4), LinkB).OfType<VoterEffect.Send>());
    }

    [Fact]
    public void A_voter_that_is_behind_asks_again_only_after_a_timeout_or_an_answer()
    {
        GivenStarted();
        bool Asks(double after, long version)
        {
            Now += Ms(after);
            return Hears(Of(B, version: version), LinkB)
                .Any(effect => effect is VoterEffect.Send { Message: RegisterMessage.StateRequest });
        }

        Assert.True(Asks(after: 1, version: 4));
        Assert.False(Asks(after: 99, version: 4));
        Assert.True(Asks(after: 1, version: 4));
        Commits(State(4, ViewOf(1, ReplicaB)));
        Assert.True(Asks(after: 1, version: 5));
    }

    [Fact]
    public void A_death_is_told_at_once_with_what_the_others_hold()
    {
        GivenStarted();
        Posts(ReplicaRole.Joining);
        Hears(Of(B), LinkB);
        Hears(Of(C), LinkC);

        var effects = Step(new VoterInput.LinkChanged(B, new(1), HeartbeatLinkState.Refused));

        Assert.Equal(
            [(A, Verdict.Alive), (C, Verdict.Alive), (B, Verdict.Dead)],
            effects.OfType<VoterEffect.Observed>().Select(o => (o.Node, o.Assessment.Verdict))
        );
        Assert.Equal([Gone(B)], effects.OfType<VoterEffect.TellReplica>());
        Assert.StartsWith(
            "b is gone: ",
            Assert.Single(effects.OfType<VoterEffect.LogMessage>()).Message,
            StringComparison.Ordinal
        );
        Assert.Equal(Verdict.Dead, Voter.PeerStatuses(Now)[B].Verdict);
    }

    [Fact]
    public void An_entry_stored_just_after_a_death_reaches_the_deciders_with_the_next_heartbeat()
    {
        GivenStarted(formation: Formation);
        Posts(ReplicaRole.Standby);
        Hears(Of(B), LinkB);
        After(25);
        Step(new VoterInput.LinkChanged(B, new(1), HeartbeatLinkState.Refused));

        NodeStatus.Post(NodeStatus.Of(P0)! with { Last = Pos(1, 8) });

        var seen = Assert.Single(After(50).OfType<VoterEffect.Observed>());
        Assert.Equal((A, Pos(1, 8)), (seen.Node, seen.Report!.Of(P0)!.Last));
    }

    [Fact]
    public void Silence_becomes_a_suspicion_and_the_next_heartbeat_ends_it()
    {
        GivenStarted();
        for (var i = 0; i < 5; i++)
        {
            Now += Ms(50);
            Hears(Of(B), LinkB);
        }

        Assert.Equal(Verdict.Suspected, Told(After(250)));
        Assert.Equal(Verdict.Alive, Told(Hears(Of(B), LinkB)));
    }

    [Fact]
    public void A_replica_that_begins_to_lead_hears_who_is_gone()
    {
        GivenPrimary();
        Step(new VoterInput.LinkChanged(C, new(1), HeartbeatLinkState.Refused));
        Assert.Empty(Step(VoterInput.ReplicaChanged.Instance).OfType<VoterEffect.TellReplica>());

        Posts(ReplicaRole.Promoting, epoch: 2);

        Assert.Contains(Gone(C), Step(VoterInput.ReplicaChanged.Instance));
    }

    private static VoterEffect.TellReplica Gone(NodeId node) => new(P0, new ReplicaInput.ProcessGone(node));

    private static Verdict Told(IEnumerable<VoterEffect> effects) =>
        effects.OfType<VoterEffect.Observed>().Last(o => o.Node == B).Assessment.Verdict;

    private static VoterInput.Received Ask(Ballot ballot) => new(B, new RegisterMessage.Prepare(ballot));

    private static IEnumerable<VoterEffect.Send> Asked(IEnumerable<VoterEffect> effects) =>
        effects.OfType<VoterEffect.Send>().Where(s => s.Message is RegisterMessage.Prepare);

    /// <summary>The others promise, and tell the state: this node asks them to accept.</summary>
    private ImmutableArray<VoterEffect.Send> Accepting(FormationState state, IEnumerable<VoterEffect> asked)
    {
        var ballot = ((RegisterMessage.Prepare)Asked(asked).First().Message).Ballot;
        return
        [
            .. Step(Promise(B, ballot, state))
                .AddRange(Step(Promise(C, ballot, state)))
                .OfType<VoterEffect.Send>()
                .Where(s => s.Message is RegisterMessage.Accept),
        ];
    }

    private void Accepted(IEnumerable<VoterEffect.Send> accepting)
    {
        foreach (var accept in accepting)
            Step(
                new VoterInput.Received(
                    accept.To,
                    new RegisterMessage.Accepted(((RegisterMessage.Accept)accept.Message).Ballot)
                )
            );
    }

    private static VoterInput.Received Promise(NodeId from, Ballot ballot, FormationState state) =>
        new(from, new RegisterMessage.Promise(ballot, new Ballot(1, B, new(1)), state, []));
}
