namespace Failover.Core.Tests.Consensus;

/// <summary>A formation continues from one survivor or from a backup, and cannot know how far its predecessor got.</summary>
public sealed class RebuildTests
{
    private static readonly WallTime Today = new(1_800_000_000_000);
    private static readonly FormationId Rebuilt = new(new Guid("e0000000-0000-0000-0000-000000000000"));

    [Fact]
    public void A_recovered_formation_has_a_new_identity_and_none_of_the_former_voters()
    {
        var state = Recover();

        Assert.Equal(Rebuilt, state.Formation);
        Assert.Equal(A, Assert.Single(state.Voters));
    }

    [Fact]
    public void A_recovery_exceeds_epochs_that_the_survivor_never_saw() =>
        Assert.InRange(Recover().Views[P0].Epoch.Value, 1_000_000_000, RestoredEpochs.Last.Value);

    [Fact]
    public void The_first_version_after_a_restore_exceeds_those_of_a_longer_log()
    {
        var restored = new Position(RestoredEpochs.At(Today), 1);

        Assert.InRange(restored.Version, Pos(7, 1_000_000_000).Version + 1, long.MaxValue);
    }

    /// <summary>Node a survives, and last saw epoch 3.</summary>
    private static FormationState Recover() =>
        Recovery
            .Rebuild(
                State(5, ViewOf(3, ReplicaB, ReplicaA)),
                Rebuilt,
                new NodeProfile("", HasData: true, MayMonitor: true),
                new ChangeAuthor(Today, A),
                _ => (ReplicaA.Data, new Epoch(3))
            )
            .State!;
}
