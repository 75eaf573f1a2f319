using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Core.Tests;
using static Failover.Core.Tests.Cast;

namespace Failover.Monitor.Tests.Policy;

public sealed class SlowNodeTests : PolicyStories
{
    private const string Evidence = "a disk sync takes 200 ms";

    private readonly FormationState _state;

    public SlowNodeTests() => _state = GivenFormation();

    [Fact]
    public void A_slow_primary_hands_over_to_a_standby_that_is_not_slow()
    {
        IsSlow(ReplicaB, ReplicaRole.Standby);

        Spelled.Equal(
            [new PolicyEffect.MoveAway(P0, new(1), A, C, "a is slow", [Evidence])],
            Moves(IsSlow(ReplicaA, ReplicaRole.Primary))
        );
    }

    [Fact]
    public void A_slow_primary_does_not_hand_over_to_a_node_that_is_shutting_down()
    {
        Hears(Report(ReplicaB, ReplicaRole.Standby) with { IsStopping = true });
        Hears(Report(ReplicaC, ReplicaRole.Standby) with { IsStopping = true });

        Assert.Empty(Moves(IsSlow(ReplicaA, ReplicaRole.Primary)));
    }

    [Fact]
    public void A_refused_handover_calls_the_primary_slow()
    {
        IsSlow(ReplicaA, ReplicaRole.Primary);

        Spelled.Equal(
            [Alarm("partition 0: keeping its slow primary: b is not in sync")],
            Moves(Step(new PolicyInput.MoveEnded(P0, new(1), "b is not in sync")))
        );
    }

    [Fact]
    public void A_primary_that_is_no_slower_than_its_peers_stays() =>
        Assert.Empty(Moves(IsSlow(ReplicaA, ReplicaRole.Primary, isOutlier: false)));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_switchover_to_a_slow_node_is_undone_only_if_the_node_stays_slow(bool recovers)
    {
        var switchover = new Change.Promote(P0, new(1), ReplicaB, DecisionKind.Switchover, [], "asked for", []);
        Learns(Next(_state, switchover));
        Hears(Report(ReplicaA, ReplicaRole.Standby, epoch: 2));
        var slow = new PolicyInput.NodeObserved(
            B,
            Report(ReplicaB, ReplicaRole.Primary, epoch: 2),
            new Assessment(Verdict.Alive, [], Now)
        )
        {
            Slowness = new(Evidence, IsOutlier: true),
        };

        Assert.Empty(Moves(Step(slow)));
        Assert.Equal(Now + Ms(1_500), NextDeadline);
        Assert.Empty(Moves(Step(slow with { Slowness = slow.Slowness with { IsRecovering = recovers } })));

        Assert.Equal(recovers ? 0 : 1, After(1_500).OfType<PolicyEffect.MoveAway>().Count());
    }

    [Fact]
    public void A_slow_primary_stays_while_automatic_failover_is_paused()
    {
        Learns(_state with { Version = 2, Paused = true });

        Assert.Empty(Moves(IsSlow(ReplicaA, ReplicaRole.Primary)));
    }

    [Fact]
    public void A_failover_promotes_a_slow_standby_only_if_there_is_no_other()
    {
        IsSlow(ReplicaB, ReplicaRole.Standby);
        Assert.Equal(ReplicaC, Proposed<Change.Promote>(FindsDead(A)).Target);

        Given(OptionsOf(M, PolicyRole.Monitor));
        GivenFormation();
        IsSlow(ReplicaB, ReplicaRole.Standby);
        FindsDead(C);
        Assert.Equal(ReplicaB, Proposed<Change.Promote>(FindsDead(A)).Target);
    }

    [Fact]
    public void The_history_gets_one_entry_when_a_node_becomes_slow_and_one_when_it_recovers()
    {
        var state = _state with { Version = 2, Level = ProtocolLevel.Newest };
        Learns(state);

        var slow = Proposed<Change.RecordSlowness>(IsSlow(ReplicaB, ReplicaRole.Standby));
        state = Assert.IsType<ChangeResult.Next>(slow.ApplyTo(state, SignedByM)).State;
        Ended(slow, new ProposalOutcome.Done(state));

        Assert.Equal(
            (DecisionKind.NodeSlow, B, Evidence),
            (state.History[^1].Kind, state.History[^1].To, state.History[^1].Evidence[0])
        );
        Assert.Empty(IsSlow(ReplicaB, ReplicaRole.Standby));
        After(10_000);
        Assert.Equal(new(B, null), Proposed<Change.RecordSlowness>(Hears(Report(ReplicaB, ReplicaRole.Standby))));
    }

    private static IEnumerable<PolicyEffect> Moves(ImmutableArray<PolicyEffect> effects) =>
        effects.Where(effect => effect is not PolicyEffect.Propose { Change: Change.RecordSlowness });

    private static T Proposed<T>(ImmutableArray<PolicyEffect> effects) =>
        Assert.IsType<T>(Assert.IsType<PolicyEffect.Propose>(Assert.Single(effects)).Change);

    private ImmutableArray<PolicyEffect> IsSlow(ReplicaId replica, ReplicaRole role, bool isOutlier = true) =>
        Step(
            new PolicyInput.NodeObserved(replica.Node, Report(replica, role), new Assessment(Verdict.Alive, [], Now))
            {
                Slowness = new(Evidence, isOutlier),
            }
        );
}
