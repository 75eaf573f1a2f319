using Failover.Core.Membership;
using static Failover.Core.Tests.Cast;

namespace Failover.Monitor.Tests.Policy;

/// <summary>A node that fails may have led hundreds of partitions.</summary>
public sealed class ManyPartitionsTests : PolicyStories
{
    private const int Count = 300;

    private FormationState _state = State(1, ViewOf(1, ReplicaA, ReplicaB, ReplicaC)) with
    {
        Level = ProtocolLevel.Newest,
        Views = Enumerable
            .Range(0, Count)
            .ToImmutableSortedDictionary(i => new PartitionId(i), _ => ViewOf(1, ReplicaA, ReplicaB, ReplicaC)),
    };

    [Fact]
    public void The_history_lists_the_first_failovers_and_counts_the_rest()
    {
        var promotions = FailsOver();

        Assert.Equal(Count, promotions.Length);
        Assert.Equal(8, _state.History.Length);
        Assert.Equal("the process of a is gone (and 292 more partitions)", _state.History[^1].Explanation);
        Assert.All(promotions, again => Assert.IsType<ChangeResult.Unchanged>(again.ApplyTo(_state, SignedByM)));
        Assert.IsType<ChangeResult.Refused>((promotions[^1] with { Target = ReplicaC }).ApplyTo(_state, SignedByM));
    }

    [Fact]
    public void Times_are_recorded_only_for_the_failovers_that_the_history_lists()
    {
        FailsOver();

        Assert.Equal(8, Proposed<Change.RecordPhases>(Hears(All(ReplicaB, ReplicaRole.Primary, epoch: 2))).Length);
    }

    [Fact]
    public void The_back_off_applies_to_the_counted_failovers_too()
    {
        FailsOver();
        Hears(All(ReplicaB, ReplicaRole.Primary, epoch: 2));

        Assert.Empty(FindsDead(B));
        Assert.Equal(Count, Proposed<Change.Promote>(After(1_000)).Length);
    }

    [Fact]
    public void One_alarm_counts_all_partitions()
    {
        Learns(_state);
        Hears(All(ReplicaA, ReplicaRole.Primary));

        Assert.Equal(
            Alarm(
                "300 partitions (0, 1, 2, 3, ...): the process of a is gone, and no other in-sync replica can take over"
            ),
            Assert.Single(FindsDead(A))
        );
    }

    [Fact]
    public void A_bootstrap_waits_for_a_node_whose_replicas_are_partly_started()
    {
        Given(OptionsOf(M, PolicyRole.Monitor, Count));
        Learns(null);
        Hears(Empty(ReplicaA, Count));
        Hears(Empty(ReplicaC, Count));
        Hears(With(Empty(ReplicaB, Count), r => r.Partition.Value < 9 ? r : r with { Role = ReplicaRole.Starting }));
        Assert.Empty(After(60_000));

        var create = Assert.Single(Proposed<Change.Create>(Hears(Empty(ReplicaB, Count))));

        Assert.All(create.Views.Values, view => Assert.Equal(3, view.InSync.Length));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(50)]
    public void A_rebalance_spreads_1024_partitions_over_50_nodes(int copies)
    {
        ReplicaId[] nodes = [.. Enumerable.Range(0, 50).Select(i => ReplicaA with { Node = new($"n{i:00}") })];
        var views = Enumerable.Range(0, 1024).ToImmutableSortedDictionary(i => new PartitionId(i), ViewAt);

        var plan = Rebalancing.Plan(_state with { Views = views }, _ => true);

        var moves = plan.Moves.ToDictionary(move => move.Partition, move => move.To);
        var loads = views.CountBy(v => moves.GetValueOrDefault(v.Key, v.Value.Primary.Node)).ToArray();
        Assert.Equal(50, loads.Length);
        Assert.All(loads, load => Assert.InRange(load.Value, 20, 21));

        View ViewAt(int i)
        {
            ImmutableArray<ReplicaId> inSync = [.. nodes.Where((_, n) => (n + i) % 50 < copies)];
            return new View(new(1), inSync[0], inSync);
        }
    }

    private Change.Promote[] FailsOver()
    {
        Learns(_state);
        Hears(All(ReplicaA, ReplicaRole.Primary));
        Hears(All(ReplicaB, ReplicaRole.Standby));
        Hears(All(ReplicaC, ReplicaRole.Standby));
        var promotions = Proposed<Change.Promote>(FindsDead(A));
        _state = promotions.Aggregate(_state, Next);
        Learns(_state);
        foreach (var promotion in promotions)
            Assert.Empty(Ended(promotion, new ProposalOutcome.Done(_state)));
        return promotions;
    }

    private static NodeReport All(ReplicaId replica, ReplicaRole role, long epoch = 1)
    {
        var report = Report(replica, role, epoch);
        return report with
        {
            Replicas = [.. Enumerable.Range(0, Count).Select(i => report.Replicas[0] with { Partition = new(i) })],
        };
    }

    private static T[] Proposed<T>(ImmutableArray<PolicyEffect> effects) =>
        [.. effects.OfType<PolicyEffect.Propose>().Select(propose => propose.Change).OfType<T>()];
}
