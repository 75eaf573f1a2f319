using static Failover.Core.Tests.Cast;

namespace Failover.Monitor.Tests.Policy;

/// <summary>The primary a is down, and its standby b has restarted with five entries.</summary>
public sealed class RecoveryTests : PolicyStories
{
    public RecoveryTests()
    {
        Learns(State(1, ViewOf(1, ReplicaA, ReplicaB, ReplicaC)));
        FindsDead(A);
        Assert.Equal(
            [Alarm("partition 0: b has restarted and may lack writes; waiting up to 30 s for a, c")],
            Restarts(ReplicaB, ReplicaRole.Standby, last: 5).ToArray()
        );
    }

    [Fact]
    public void The_longest_log_wins_once_all_have_reported()
    {
        Assert.Empty(Restarts(ReplicaC, ReplicaRole.Standby, last: 7).OfType<PolicyEffect.Propose>());

        var promotion = Promotion(Restarts(ReplicaA, ReplicaRole.Candidate, last: 9));

        Assert.Equal(ReplicaA, promotion.Target);
        Assert.Empty(promotion.Lost);
        Assert.False(promotion.MayLackWrites);
    }

    [Fact]
    public void A_live_standby_is_promoted_at_once() =>
        Assert.Equal(ReplicaC, Promotion(Hears(Report(ReplicaC, ReplicaRole.Standby, last: 4))).Target);

    [Fact]
    public void After_the_wait_the_missing_replicas_leave_the_in_sync_set()
    {
        Assert.Empty(After(29_999));

        var promotion = Promotion(After(1));

        Assert.Equal([ReplicaA, ReplicaC], promotion.Lost.ToArray());
        Assert.True(promotion.MayLackWrites);
        Assert.Contains("b has restarted, and a, c may have writes that it lacks", promotion.Evidence.ToArray());
    }

    [Fact]
    public void An_operator_ends_the_wait_and_gets_the_longest_log_that_has_reported()
    {
        Restarts(ReplicaA, ReplicaRole.Candidate, last: 9);

        Assert.Equal(ReplicaA, Promotion(Forced(acceptDataLoss: false)).Target);
    }

    [Fact]
    public void The_promotion_is_refused_if_a_replica_that_was_not_compared_is_in_sync()
    {
        var promotion = Promotion(After(30_000));
        var unknown = ReplicaOn(new NodeId("d"), 1);

        Assert.IsType<ChangeResult.Next>(
            promotion.ApplyTo(State(2, ViewOf(1, ReplicaA, ReplicaB, ReplicaC)), SignedByM)
        );
        Assert.IsType<ChangeResult.Refused>(
            promotion.ApplyTo(State(2, ViewOf(1, ReplicaA, ReplicaB, ReplicaC, unknown)), SignedByM)
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_only_replica_may_lack_writes_unless_it_was_stopped_gracefully(bool wasStopped)
    {
        Given(OptionsOf(M, PolicyRole.Monitor));
        Learns(State(1, ViewOf(1, ReplicaA)));
        var restarted = With(Report(ReplicaA, ReplicaRole.Candidate), report => report with { IsUnconfirmed = true });

        Assert.Equal(!wasStopped, Promotion(Hears(restarted with { WasStopped = wasStopped })).MayLackWrites);
    }

    private ImmutableArray<PolicyEffect> Restarts(ReplicaId replica, ReplicaRole role, long last) =>
        Hears(With(Report(replica, role, last: last), report => report with { IsUnconfirmed = true }));

    private static Change.Promote Promotion(ImmutableArray<PolicyEffect> effects) =>
        Assert.IsType<Change.Promote>(Assert.Single(effects.OfType<PolicyEffect.Propose>()).Change);
}
