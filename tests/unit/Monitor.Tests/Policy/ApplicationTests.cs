using Failover.Core.Application;
using Failover.Core.Tests;
using static Failover.Core.Tests.Cast;

namespace Failover.Monitor.Tests.Policy;

/// <summary>The handlers' reports guide the choice of a primary.</summary>
public sealed class ApplicationTests : PolicyStories
{
    private readonly FormationState _state;

    public ApplicationTests() => _state = GivenFormation();

    [Fact]
    public void An_eligible_node_succeeds_the_primary_although_another_has_a_longer_log()
    {
        Hears(Of(ReplicaA, ServerRole.Primary, "1 a c", TermState.Serving, version: 2));
        Hears(With(Of(ReplicaB, ServerRole.Standby, "1 a b c"), r => r with { Last = Pos(1, 10) }));

        Assert.Equal(ReplicaC, Promoted(FindsDead(A)));
    }

    [Fact]
    public void Among_eligible_nodes_the_highest_position_wins()
    {
        Hears(Of(ReplicaB, ServerRole.Standby, "1 a b c", position: 5));
        Hears(Of(ReplicaC, ServerRole.Standby, "1 a b c", position: 6));

        Assert.Equal(ReplicaC, Promoted(FindsDead(A)));
    }

    [Fact]
    public void An_unhealthy_primary_without_an_eligible_standby_keeps_its_role()
    {
        var report = Of(ReplicaA, ServerRole.Stopped, "1 a", TermState.Failed);

        Assert.IsType<PolicyEffect.Alarm>(Assert.Single(Hears(With(report, r => r with { Fault = "stopped" }))));
    }

    [Fact]
    public void Without_an_eligible_node_the_store_fails_over_and_the_role_returns_without_a_back_off()
    {
        Hears(Of(ReplicaA, ServerRole.Primary, "1 a", TermState.Serving));
        var change = Assert.IsType<PolicyEffect.Propose>(Assert.Single(FindsDead(A))).Change;
        var promoted = Next(_state, change);
        Ended(change, new ProposalOutcome.Done(promoted));
        Hears(Of(ReplicaB, ServerRole.Standby, "1 a", TermState.Refused, epoch: 2, role: ReplicaRole.Primary));
        Hears(Of(ReplicaA, ServerRole.Stopped, "1 a", epoch: 2, role: ReplicaRole.Standby));

        Assert.Equal(A, MovedTo(Learns(Next(promoted, new Change.AddInSync(P0, new(2), ReplicaA)))));
    }

    /// <summary>A promotion may fail on every node. A server that has served shows that it does not.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_successor_whose_server_fails_waits_for_the_back_off_only_if_it_has_never_served(bool hasServed)
    {
        var change = Assert.IsType<PolicyEffect.Propose>(Assert.Single(FindsDead(A))).Change;
        Ended(change, new ProposalOutcome.Done(Next(_state, change)));
        Hears(Of(ReplicaC, ServerRole.Standby, "2 b c", epoch: 2));
        var state = hasServed ? TermState.Lost : TermState.Failed;
        var report = Of(ReplicaB, ServerRole.Stopped, "2 b c", state, epoch: 2, role: ReplicaRole.Primary);

        var effects = Hears(With(report, r => r with { Fault = "stopped" }));

        Assert.Equal(hasServed, effects.OfType<PolicyEffect.MoveAway>().Any());
    }

    [Theory]
    [InlineData(true, "c")]
    [InlineData(false, "b")]
    public void A_failed_promotion_returns_to_the_last_good_primary_unless_that_has_failed_too(
        bool wasGood,
        string next
    )
    {
        Hears(Of(ReplicaB, ServerRole.Standby, "1 a c b", position: 9));
        Hears(Of(ReplicaC, ServerRole.Stopped, "1 a c b", wasGood ? TermState.HandedOver : TermState.Failed));

        var failed = With(Of(ReplicaA, ServerRole.Standby, "1 a c b", TermState.Failed), r => r with { Fault = "no" });

        Assert.Equal(new NodeId(next), MovedTo(Hears(failed)));
    }

    [Fact]
    public void A_silent_node_whose_application_serves_is_replaced_only_after_a_second()
    {
        Hears(Of(ReplicaA, ServerRole.Primary, "1 a b c", TermState.Serving));

        Spelled.Equal([], FindsSilent(A, silentFor: 200));
        Assert.Equal(Now + Ms(800), NextDeadline);
        Assert.Equal(ReplicaB, Promoted(After(800)));
    }

    private static NodeReport Of(
        ReplicaId replica,
        ServerRole server,
        string set,
        TermState state = TermState.None,
        long version = 1,
        long? position = null,
        long epoch = 1,
        ReplicaRole? role = null
    ) =>
        Report(replica, role ?? (replica == ReplicaA ? ReplicaRole.Primary : ReplicaRole.Standby), epoch) with
        {
            Application = new(new(server, position), EligibleSet.Parse(set, version), new(epoch), state),
        };

    private static ReplicaId Promoted(ImmutableArray<PolicyEffect> effects) =>
        Assert.IsType<Change.Promote>(Assert.IsType<PolicyEffect.Propose>(Assert.Single(effects)).Change).Target;

    private static NodeId MovedTo(ImmutableArray<PolicyEffect> effects) =>
        Assert.IsType<PolicyEffect.MoveAway>(Assert.Single(effects)).Target;
}
