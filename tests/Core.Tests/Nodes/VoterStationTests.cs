using Failover.Core.Nodes;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Nodes;

/// <summary>A voter in its place: its proposals' ends find those who asked, and deciders hear what it hears.</summary>
public sealed class VoterStationTests : IVoterHost, IDeciderHost, IDecider
{
    private static readonly Change Founding = new Change.Create(
        Formation,
        [A],
        ImmutableSortedDictionary<PartitionId, View>.Empty.Add(P0, ViewOf(1, ReplicaA))
    );

    private readonly VoterStation _station;
    private readonly DeciderStation _decider;
    private readonly List<ReplicaInput> _replicaHeard = [];
    private readonly List<PolicyInput> _deciderHeard = [];
    private readonly List<VoterEffect> _performed = [];
    private Change? _wanted;
    private bool _hasSlowDisk;

    public VoterStationTests()
    {
        var options = new VoterOptions
        {
            Self = A,
            Incarnation = new Incarnation(1),
            Voters = new Electorate([A], []),
        };
        _station = new VoterStation(
            new Voter(options, new StatusBoard(1), AcceptorState.Initial, formation: null, Now),
            this
        );
        _decider = new DeciderStation(this, this);
        _station.Add(_decider);
        _station.Tell(VoterInput.DeadlineReached.Instance);
    }

    public Instant Now { get; }

    public WallTime WallNow { get; } = new(5);

    public TimeSpan Patience => TimeSpan.FromSeconds(5);

    public Instant? NextDeadline => null;

    public bool IsSavingFormation { get; private set; }

    [Fact]
    public void The_end_of_a_replicas_proposal_goes_to_the_replica()
    {
        _station.Tell(new VoterInput.Propose(P0, Founding, WallNow, Patience));

        var ended = Assert.Single(_replicaHeard.OfType<ReplicaInput.ProposalEnded>());
        Assert.Same(Founding, ended.Change);
        Assert.IsType<ProposalOutcome.Done>(ended.Outcome);
    }

    [Fact]
    public void A_decider_proposes_and_hears_first_of_the_new_state_and_then_of_the_end()
    {
        _wanted = Founding;

        _decider.Tell(PolicyInput.DeadlineReached.Instance);

        var heard = _deciderHeard.SkipWhile(i => i is not PolicyInput.StateLearned { State: not null }).ToArray();
        Assert.Equal(Formation, Assert.IsType<PolicyInput.StateLearned>(heard[0]).State!.Formation);
        Assert.Same(Founding, Assert.Single(heard.OfType<PolicyInput.ProposalEnded>()).Change);
    }

    [Fact]
    public void A_decider_that_comes_later_is_told_all_that_is_known()
    {
        _station.Tell(new VoterInput.Propose(P0, Founding, WallNow, Patience));
        _deciderHeard.Clear();

        _station.Add(_decider);

        Assert.Equal(Formation, Assert.IsType<PolicyInput.StateLearned>(_deciderHeard[0]).State!.Formation);
        Assert.Equal(A, Assert.IsType<PolicyInput.NodeObserved>(_deciderHeard[1]).Node);
    }

    [Fact]
    public void Proposals_of_others_are_answered_by_the_host()
    {
        _station.Tell(new VoterInput.Propose("an operator", Founding, WallNow, Patience));

        Assert.Equal("an operator", Assert.Single(_performed.OfType<VoterEffect.ProposalEnded>()).Asker);
        Assert.Empty(_replicaHeard.OfType<ReplicaInput.ProposalEnded>());
    }

    [Fact]
    public void Only_heartbeats_go_on_while_the_formations_identity_is_being_written()
    {
        _hasSlowDisk = true;
        _station.Tell(new VoterInput.Propose(P0, Founding, WallNow, Patience));
        _station.Tell(VoterInput.ReplicaChanged.Instance);

        Assert.IsType<VoterEffect.Beat>(
            Assert.Single(_performed.SkipWhile(e => e is not VoterEffect.SaveFormation).Skip(1))
        );
        Assert.Empty(_replicaHeard.OfType<ReplicaInput.ProposalEnded>());

        IsSavingFormation = false;
        _station.FormationSaved();

        Assert.Single(_performed.OfType<VoterEffect.StateLearned>());
        Assert.Single(_replicaHeard.OfType<ReplicaInput.ProposalEnded>());
    }

    void IDecider.Step(PolicyInput input, Instant now, ICollection<PolicyEffect> effects)
    {
        _deciderHeard.Add(input);
        if (_wanted is { } change)
            effects.Add(new PolicyEffect.Propose(change));
        _wanted = null;
    }

    void IVoterHost.Tell(PartitionId partition, ReplicaInput input) => _replicaHeard.Add(input);

    void IVoterHost.Perform(VoterEffect effect)
    {
        _performed.Add(effect);
        IsSavingFormation |= _hasSlowDisk && effect is VoterEffect.SaveFormation;
        if (effect is VoterEffect.SaveVotes)
            _station.Tell(VoterInput.VotesSaved.Instance);
    }

    void IProposingHost.Tell(VoterInput input) => _station.Tell(input);

    void IDeciderHost.Perform(PolicyEffect effect, DeciderStation from) { }
}
