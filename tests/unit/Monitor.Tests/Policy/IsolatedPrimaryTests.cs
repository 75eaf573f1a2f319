using static Failover.Core.Tests.Cast;

namespace Failover.Monitor.Tests.Policy;

/// <summary>The primary a has acknowledged nine entries at most, and steps down. Its standby b has restarted, and c is down.</summary>
public sealed class IsolatedPrimaryTests : PolicyStories
{
    public IsolatedPrimaryTests()
    {
        GivenFormation();
        FindsDead(C);
    }

    [Fact]
    public void A_standby_with_every_acknowledged_write_is_promoted_at_once_and_cleanly()
    {
        Restarts(ReplicaRole.Standby, last: 9);

        var promotion = Assert.Single(Promotions(StepsDown()));

        Assert.Equal((ReplicaB, false), (promotion.Target, promotion.MayLackWrites));
        Assert.Null(promotion.UnconfirmedAmong);
    }

    [Fact]
    public void The_primary_is_promoted_again_if_the_standby_has_lost_a_write()
    {
        Restarts(ReplicaRole.Standby, last: 8);

        Assert.Equal(ReplicaA, Assert.Single(Promotions(StepsDown())).Target);
    }

    [Fact]
    public void A_standby_that_is_loading_its_log_is_awaited()
    {
        Restarts(ReplicaRole.Starting, last: 0);
        Assert.Empty(Promotions(StepsDown()));

        Assert.Equal(ReplicaB, Assert.Single(Promotions(Restarts(ReplicaRole.Standby, last: 9))).Target);
    }

    private static IEnumerable<Change.Promote> Promotions(ImmutableArray<PolicyEffect> effects) =>
        effects.OfType<PolicyEffect.Propose>().Select(propose => propose.Change).OfType<Change.Promote>();

    private ImmutableArray<PolicyEffect> Restarts(ReplicaRole role, long last) =>
        Hears(With(Report(ReplicaB, role, last: last), report => report with { IsUnconfirmed = true }));

    private ImmutableArray<PolicyEffect> StepsDown() =>
        Hears(
            With(Report(ReplicaA, ReplicaRole.Candidate), report =>
                report with
                {
                    Unavailability = UnavailabilityCause.Isolated,
                }
            )
        );
}
