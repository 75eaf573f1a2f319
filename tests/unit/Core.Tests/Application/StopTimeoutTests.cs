using Failover.Core.Application;
using Failover.Core.Leases;

namespace Failover.Core.Tests.Application;

public sealed class StopTimeoutTests
{
    private readonly RoleReconciler _reconciler = new(new RoleReconcilerOptions(Timeout: Ms(1_000), Ms(55), Ms(2_000)));

    [Fact]
    public void A_successor_waits_for_the_longer_stop_timeout_of_the_former_primary()
    {
        var state = State(5, ViewOf(2, ReplicaA, ReplicaB));
        state = state with { Limits = state.Limits.Add(B, new NodeLimits(Ms(300), Ms(55), StopsWithin: Ms(5_000))) };

        Assert.False(StartsService(state, At(0)));
        Assert.False(StartsService(state, At(4_999)));
        Assert.True(StartsService(state, At(5_000)));
    }

    /// <summary>Node a is the new primary, and b does not report that its service has stopped.</summary>
    [Fact]
    public void A_restarted_successor_waits_for_a_node_that_it_has_not_met_even_if_that_is_no_voter()
    {
        var state = State(2, ViewOf(2, ReplicaA)) with { Voters = [A, C] };
        state = state with { Limits = state.Limits.Add(B, new NodeLimits(Ms(300), Ms(55), StopsWithin: Ms(5_000))) };
        var primary = new DesiredRole(ApplicationRole.Primary, new(2), null);
        List<RoleReconcilerEffect> effects = [];

        _reconciler.Step(new RoleReconcilerInput.Observed(primary, [], []) { State = state, Self = A }, At(0), effects);

        Assert.Equal([new RoleReconcilerEffect.RequestDemotion(B, new(2))], effects);
    }

    private bool StartsService(FormationState state, Instant now)
    {
        var primary = new DesiredRole(ApplicationRole.Primary, new Epoch(2), A);
        List<RoleReconcilerEffect> effects = [];
        _reconciler.Step(new RoleReconcilerInput.Observed(primary, [B], []) { State = state, Self = A }, now, effects);
        return effects.Contains(new RoleReconcilerEffect.Run(primary));
    }
}
