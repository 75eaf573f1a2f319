namespace Failover.Core.Tests.Replication;

/// <summary>Replicas that the register adds to a node, or takes away from it.</summary>
public sealed class PlacementTests : ReplicaStories
{
    private static readonly View Elsewhere = ViewOf(1, ReplicaB, ReplicaC) with { Placement = [B, C], PlacedAt = 7 };

    [Fact]
    public void A_replica_that_has_moved_away_is_deleted()
    {
        GivenStandby();

        Spelled.Equal([ReplicaEffect.Delete.Instance], Step(new ReplicaInput.Retire(Elsewhere)));
    }

    [Fact]
    public void Its_entries_are_kept_if_a_primary_was_forced_since_it_last_followed_one()
    {
        GivenStandby();
        Receives(B, Replicate(1, Pos(1, 1), [Put(1, 2)], 2));

        var effects = Step(new ReplicaInput.Retire((Elsewhere with { Epoch = new(2) }).AsUnclean()));

        Assert.Equal(Pos(1, 2), Assert.Single(Assert.IsType<ReplicaEffect.KeepTail>(effects[0]).Tail.Entries).Position);
        Assert.IsType<ReplicaEffect.Delete>(effects[1]);
    }

    [Fact]
    public void An_acknowledgement_from_before_the_current_placement_brings_no_replica_in_sync()
    {
        GivenPrimary();
        Sees(ViewOf(1, ReplicaA) with { Placement = [A, C], PlacedAt = 7 });
        Attaches(ReplicaC, Position.Zero);

        Assert.DoesNotContain(Acks(ReplicaC, 1), effect => effect is ReplicaEffect.Propose);
        Assert.Contains(
            Propose(Add(ReplicaC) with { PlacedAt = 7 }),
            Receives(C, new ReplicaMessage.Ack(new(1), ReplicaC, 1) { PlacedAt = 7 })
        );
    }
}
