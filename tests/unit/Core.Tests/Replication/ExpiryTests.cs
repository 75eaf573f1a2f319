using Failover.Core.Store;

namespace Failover.Core.Tests.Replication;

/// <summary>Only the primary deletes an expired key, and it does so through the log.</summary>
public sealed class ExpiryTests : ReplicaStories
{
    private static readonly Command Lock = new Command.Put("lock", "1", Ttl: Ms(250));

    [Fact]
    public void The_primary_deletes_a_key_after_its_deadline()
    {
        GivenLocked();
        Assert.Equal(Now + Ms(251), Replica.NextDeadline);

        Spelled.Equal([], After(250));
        Assert.Equal([EffectKind.Expire], KeyChanges(After(1)));
        Persisted(1, 3);

        Assert.Empty(Replica.Committed);
    }

    [Fact]
    public void A_queued_write_goes_first_and_keeps_its_key()
    {
        GivenLocked();
        Writes(8, "lock");

        Assert.Equal(EffectKind.Set, KeyChanges(After(251))[^1]);
        Persisted(1, Replica.Last.Sequence);

        Spelled.Equal([Found(9, 3)], ReadsKey(9, "lock"));
    }

    [Fact]
    public void A_standby_deletes_nothing_until_it_is_promoted()
    {
        GivenStandby();
        Receives(B, Replicate(1, Pos(1, 1), [Executed(Pos(1, 2), Lock)], 1));
        Persisted(1, 2);
        Receives(B, News(1, Pos(1, 2), 2));
        Spelled.Equal([], After(300));

        Sees(ViewOf(2, ReplicaA));

        Assert.Equal([EffectKind.Expire], KeyChanges(Persisted(2, 3)));
    }

    private void GivenLocked()
    {
        GivenPrimary();
        Step(new ReplicaInput.Write(new(7), Lock, null));
        Flushes();
        Persisted(1, 2);
    }

    private static EffectKind[] KeyChanges(ImmutableArray<ReplicaEffect> effects) =>
        [
            .. from append in effects.OfType<ReplicaEffect.Append>()
            from entry in append.Entries
            from change in Effect.ReadAll(((Command.Effects)entry.Command).Changes)
            where change.ChangesKey
            select change.Kind,
        ];
}
