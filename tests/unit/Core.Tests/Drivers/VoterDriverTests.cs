using Failover.Core.Drivers;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Drivers;

/// <summary>A voter in its place: its proposals' ends find those who asked, and deciders hear what it hears.</summary>
public sealed class VoterDriverTests : IVoterHost, IPolicyHost, IFailoverPolicy
{
    private static readonly Change Bootstrap = new Change.Create(
        Formation,
        [A],
        ImmutableSortedDictionary<PartitionId, View>.Empty.Add(P0, ViewOf(1, ReplicaA))
    );

    private readonly VoterDriver _driver;
    private readonly PolicyDriver _policy;
    private readonly List<ReplicaInput> _replicaHeard = [];
    private readonly List<PolicyInput> _policyHeard = [];
    private readonly List<VoterEffect> _performed = [];
    private Change? _wanted;
    private bool _hasSlowDisk;

    public VoterDriverTests()
    {
        var options = new VoterOptions
        {
            Self = A,
            Incarnation = new Incarnation(1),
            Voters = new VoterConfiguration([A], []),
        };
        _driver = new VoterDriver(
            new Voter(options, new SharedNodeStatus(1), AcceptorState.Initial, formation: null, Now),
            this
        );
        _policy = new PolicyDriver(this, this);
        _driver.Add(_policy);
        _driver.Tell(VoterInput.DeadlineReached.Instance);
    }

    private Instant Now { get; }

    Instant IHost.Now => Now;

    private WallTime WallNow { get; } = new(5);

    WallTime IHost.WallNow => WallNow;

    public TimeSpan Timeout => TimeSpan.FromSeconds(5);

    Instant? IFailoverPolicy.NextDeadline => null;

    public bool IsSavingFormation { get; private set; }

    [Fact]
    public void The_end_of_a_replicas_proposal_goes_to_the_replica()
    {
        _driver.Tell(new VoterInput.Propose(P0, Bootstrap, WallNow, Timeout));

        var ended = Assert.Single(_replicaHeard.OfType<ReplicaInput.ProposalEnded>());
        Assert.Same(Bootstrap, ended.Change);
        Assert.IsType<ProposalOutcome.Done>(ended.Outcome);
    }

    [Fact]
    public void A_decider_proposes_and_hears_first_of_the_new_state_and_then_of_the_end()
    {
        _wanted = Bootstrap;

        _policy.Tell(PolicyInput.DeadlineReached.Instance);

        var heard = _policyHeard.SkipWhile(i => i is not PolicyInput.StateLearned { State: not null }).ToArray();
        Assert.Equal(Formation, Assert.IsType<PolicyInput.StateLearned>(heard[0]).State!.Formation);
        Assert.Same(Bootstrap, Assert.Single(heard.OfType<PolicyInput.ProposalEnded>()).Change);
    }

    [Fact]
    public void A_decider_that_comes_later_is_told_all_that_is_known()
    {
        _driver.Tell(new VoterInput.Propose(P0, Bootstrap, WallNow, Timeout));
        _policyHeard.Clear();

        _driver.Add(_policy);

        Assert.Equal(Formation, Assert.IsType<PolicyInput.StateLearned>(_policyHeard[0]).State!.Formation);
        Assert.Equal(A, Assert.IsType<PolicyInput.NodeObserved>(_policyHeard[1]).Node);
    }

    [Fact]
    public void Proposals_of_others_are_answered_by_the_host()
    {
        _driver.Tell(new VoterInput.Propose("an operator", Bootstrap, WallNow, Timeout));

        Assert.Equal("an operator", Assert.Single(_performed.OfType<VoterEffect.ProposalEnded>()).ReplyTo);
        Assert.Empty(_replicaHeard.OfType<ReplicaInput.ProposalEnded>());
    }

    [Fact]
    public void Only_heartbeats_go_on_while_the_formations_identity_is_being_written()
    {
        _hasSlowDisk = true;
        _driver.Tell(new VoterInput.Propose(P0, Bootstrap, WallNow, Timeout));
        _driver.Tell(VoterInput.ReplicaChanged.Instance);

        Assert.IsType<VoterEffect.Beat>(
            Assert.Single(_performed.SkipWhile(e => e is not VoterEffect.SaveFormation).Skip(1))
        );
        Assert.Empty(_replicaHeard.OfType<ReplicaInput.ProposalEnded>());

        IsSavingFormation = false;
        _driver.FormationSaved();

        Assert.Single(_performed.OfType<VoterEffect.StateLearned>());
        Assert.Single(_replicaHeard.OfType<ReplicaInput.ProposalEnded>());
    }

    void IFailoverPolicy.Step(PolicyInput input, Instant now, ICollection<PolicyEffect> effects)
    {
        _policyHeard.Add(input);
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
            _driver.Tell(VoterInput.VotesSaved.Instance);
    }

    void IProposingHost.Tell(VoterInput input) => _driver.Tell(input);

    void IPolicyHost.Perform(PolicyEffect effect, PolicyDriver from) { }
}
