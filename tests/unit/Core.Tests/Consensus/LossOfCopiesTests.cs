using Failover.Core.Membership;
using Failover.Core.Sites;

namespace Failover.Core.Tests.Consensus;

/// <summary>What the register keeps eligible when replicas fail, and how versions continue when writes are lost.</summary>
public sealed class LossOfCopiesTests
{
    private static readonly WallTime Today = new(1_800_000_000_000);
    private static readonly Epoch Clock = RestoredEpochs.At(Today);

    private static readonly Change.Promote ToB = new(P0, new(3), ReplicaB, DecisionKind.Failover, [ReplicaA], "", [])
    {
        MinInSync = InSyncMinimum.Auto,
        Retainable = [ReplicaA],
    };

    private static readonly Change.Promote Forced = ToB with { Target = ReplicaC, Kind = DecisionKind.Forced };

    [Fact]
    public void A_failover_retains_the_old_primary_if_the_minimum_needs_it()
    {
        Assert.Equal([ReplicaA, ReplicaB], After(ToB, Formation(ReplicaB)).InSync);
        Assert.Equal([ReplicaB, ReplicaC], After(ToB, Formation(ReplicaB, ReplicaC)).InSync);
    }

    [Fact]
    public void A_failover_retains_neither_a_wiped_replica_nor_one_that_no_other_could_replace()
    {
        Assert.Equal([ReplicaB], After(ToB with { Retainable = [] }, Formation(ReplicaB)).InSync);
        Assert.Equal([ReplicaB], After(ToB with { MinInSync = 2 }, Formation(ReplicaB) with { Copies = 2 }).InSync);
    }

    [Fact]
    public void A_removal_is_refused_if_the_set_has_shrunk_to_the_minimum_meanwhile()
    {
        var remove = new Change.RemoveInSync(P0, new(3), ReplicaB, "") { MinInSync = 2 };

        Assert.Equal([ReplicaA, ReplicaC], After(remove, Formation(ReplicaB, ReplicaC)).InSync);
        Assert.IsType<ChangeResult.Refused>(remove.ApplyTo(Formation(ReplicaB), SignedByM));
    }

    [Fact]
    public void A_promotion_that_may_lose_writes_raises_the_epoch_to_the_clock()
    {
        Assert.Equal(new(4), After(ToB, Formation(ReplicaB)).Epoch);
        Assert.Equal(Clock, After(ToB with { MayLackWrites = true }, Formation(ReplicaB)).Epoch);
        Assert.Equal(Clock, After(Forced, Formation(ReplicaB)).Epoch);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1_799_999_000_000)]
    [InlineData(9_000_000_000_000)]
    public void Versions_jump_even_if_the_clock_is_behind_or_implausible(long milliseconds)
    {
        var epoch = RestoredEpochs.Above(Clock, new WallTime(milliseconds));

        Assert.Equal(Clock.Value + 10_000_000, epoch.Value);
        Assert.Equal(RestoredEpochs.First, RestoredEpochs.Above(new Epoch(3), new WallTime(0)));
    }

    [Fact]
    public void One_clock_that_is_ahead_does_not_raise_the_epoch_into_the_future()
    {
        var author = new ChangeAuthor(new WallTime(Today.UnixMilliseconds + 86_400_000), M) { Earliest = Today };

        var next = Assert.IsType<ChangeResult.Next>(Forced.ApplyTo(Formation(ReplicaB), author));

        Assert.Equal(Clock, next.State.Views[P0].Epoch);
    }

    [Fact]
    public void An_active_site_is_not_writable_until_its_next_term()
    {
        var view = After(Forced, Formation(ReplicaB) with { Site = new SiteState("a", 0, "a", Cast.Formation) });

        Assert.Equal((new Epoch(4), Clock, Clock), (view.Epoch, view.Floor, view.WritableFrom));
    }

    private static FormationState Formation(params ReplicaId[] standbys) =>
        State(7, ViewOf(3, ReplicaA, standbys)) with
        {
            Level = ProtocolLevel.Newest,
            Members = new[] { A, B, C }.ToImmutableSortedDictionary(
                node => node,
                _ => new MemberRecord(MemberStage.Active, "", HasData: true, MayMonitor: true)
            ),
        };

    private static View After(Change change, FormationState state) =>
        Assert.IsType<ChangeResult.Next>(change.ApplyTo(state, new ChangeAuthor(Today, M))).State.Views[P0];
}
