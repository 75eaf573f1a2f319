using Failover.Core.Membership;
using static Failover.Core.Tests.Cast;

namespace Failover.Monitor.Tests.Policy;

/// <summary>Plans are executed on a model in which every live replica catches up at once.</summary>
public sealed class PlacementTests
{
    private readonly HashSet<NodeId> _down = [];
    private FormationState _state = null!;
    private int _added;
    private long _partitionBytes;
    private readonly Dictionary<NodeId, long> _limits = [];

    [Theory]
    [InlineData(2, 6, 16, 2)]
    [InlineData(3, 7, 64, 3)]
    [InlineData(1, 5, 33, 1)]
    public void Added_nodes_get_an_even_share_and_no_replica_moves_twice(int first, int all, int partitions, int copies)
    {
        Given(first, partitions, copies);
        for (var n = first; n < all; n++)
            Apply(new Change.ChangeMembers((Node(n), Profile(n, zones: 1)), null));

        Settle();

        Assert.Equal(all, Loads.Count);
        Assert.InRange(Loads.Values.Max() - Loads.Values.Min(), 0, 1);
        Assert.Equal(Enumerable.Range(first, all - first).Sum(n => Loads[Node(n)]), _added);
    }

    [Theory]
    [InlineData(14, "no node has room for 6 copies of partitions, with 84 MiB of data")]
    [InlineData(9, null)]
    public void A_node_is_removed_only_if_the_others_have_room(int mebibytes, string? refusal)
    {
        Given(4, partitions: 12, copies: 2);
        _partitionBytes = mebibytes << 20;
        Apply(new Change.ChangeMembers(null, Node(3)));

        Assert.Equal(refusal, MemberDirectory.WhyNoCapacity(null, Node(3))?.Split(';')[0]);
    }

    [Fact]
    public void Of_two_removals_that_were_checked_in_the_same_state_only_the_first_applies()
    {
        Given(4, partitions: 4, copies: 2);
        var first = new Change.ChangeMembers(null, Node(3)) { Checked = _state };
        var second = first with { Remove = Node(2) };

        Apply(first);

        Assert.IsType<ChangeResult.Refused>(second.ApplyTo(_state, SignedByM));
        Assert.IsType<ChangeResult.Unchanged>(first.ApplyTo(_state, SignedByM));
        Assert.IsType<ChangeResult.Next>((second with { Checked = _state }).ApplyTo(_state, SignedByM));
    }

    [Fact]
    public void A_rebuild_waits_for_a_node_with_room()
    {
        Given(4, partitions: 12, copies: 2);
        _partitionBytes = 14 << 20;
        _down.Add(Node(3));

        Settle();

        Assert.Equal(0, _added);
        Assert.StartsWith("no node has room for 6 copies", MemberDirectory.Shortage(), StringComparison.Ordinal);

        Apply(new Change.ChangeMembers((Node(4), Profile(4, zones: 1)), null));
        Settle();

        Assert.Equal(6, Loads[Node(4)]);
        Assert.Null(MemberDirectory.Shortage());
    }

    [Fact]
    public void More_copies_are_made_only_as_far_as_they_fit()
    {
        Given(4, partitions: 12, copies: 2);
        _partitionBytes = 12 << 20;
        Apply(new Change.SetCopies(3));

        Settle();

        Assert.All(Loads.Values, load => Assert.Equal(7, load));
        Assert.StartsWith("no node has room for 8 copies", MemberDirectory.Shortage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(50, false)]
    public void A_full_node_is_replaced_only_by_one_as_large(int mebibytes, bool isAccepted)
    {
        Given(4, partitions: 12, copies: 2);
        (_partitionBytes, _limits[Node(4)]) = (17 << 20, mebibytes << 20);
        Apply(new Change.ChangeMembers((Node(4), Profile(4, zones: 1)), Node(3)));

        Assert.Equal(isAccepted, MemberDirectory.WhyNoCapacity(Node(4), Node(3)) is null);
    }

    /// <summary>With five nodes one zone has a single node, which an even load alone would not give every partition.</summary>
    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public void Copies_of_a_lost_zone_are_rebuilt_in_the_others_and_spread_again_when_it_returns(int nodes)
    {
        Given(nodes, partitions: 12, copies: 3, zones: 3);
        _down.UnionWith([Node(2), Node(5)]);

        Settle(isLost: false);
        Assert.Equal(0, _added);
        Settle();
        Assert.All(_state.Views.Values, v => Assert.Equal((3, 2), (v.InSync.Length, Zones(v))));

        _down.Clear();
        Settle();
        Assert.All(_state.Views.Values, v => Assert.Equal((3, 3), (v.InSync.Length, Zones(v))));
    }

    /// <summary>Maintenance blocks every hand-over, so a primary's surplus replica cannot be dropped.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Moves_come_to_an_end_while_surplus_replicas_wait_to_be_dropped(int zones)
    {
        var random = new Random(zones);
        for (var run = 0; run < 300; run++)
        {
            Given(nodes: 6, partitions: 2 + random.Next(6), copies: 3, zones);
            _state = _state with
            {
                Maintenance = [.. _state.Members.Keys],
                Views = _state.Views.ToImmutableSortedDictionary(v => v.Key, _ => AnyView()),
            };

            Settle();

            Assert.All(_state.Views.Values, v => Assert.InRange(v.InSync.Length, 3, 4));
        }

        View AnyView()
        {
            var nodes = _state.Members.Keys.OrderBy(_ => random.Next()).Take(3 + random.Next(2)).ToArray();
            return new(new Epoch(1), Replica(nodes[0]), [.. nodes.Order().Select(Replica)])
            {
                Placement = [.. nodes.Order()],
            };
        }
    }

    [Fact]
    public void A_node_receives_only_so_many_replicas_at_a_time()
    {
        Given(nodes: 2, partitions: 16, copies: 2);
        Apply(new Change.ChangeMembers((Node(2), Profile(2, 1)), null));

        var plan = new PlacementPlan(MemberDirectory, _ => false, concurrentMoves: 3);
        Apply(new Change.Place([.. plan.Steps], ""));

        Assert.Equal((3, 10), (plan.Added, plan.Moving.Count));
        Assert.Empty(new PlacementPlan(MemberDirectory, _ => false, concurrentMoves: 3).Steps);
    }

    [Fact]
    public void A_leaving_node_keeps_its_replicas_until_another_node_can_take_them()
    {
        Given(nodes: 2, partitions: 4, copies: 2);
        Apply(new Change.ChangeMembers(null, Node(0)));

        Settle();
        Assert.Equal(4, Loads[Node(0)]);
        Assert.IsType<ChangeResult.Refused>(new Change.FinishRemoval(Node(0)).ApplyTo(_state, SignedByM));

        Apply(new Change.ChangeMembers((Node(2), Profile(2, 1)), null));
        Settle();
        Assert.Equal([Node(1), Node(2)], Loads.Keys.Order());
    }

    [Fact]
    public void A_drop_is_void_once_a_replica_that_justified_it_has_left_the_in_sync_set()
    {
        Given(nodes: 3, partitions: 1, copies: 3);
        var view = _state.Views[P0];
        var drop = new PlacementStep(P0, view.PlacedAt, [Node(0), Node(1)], [Replica(Node(0)), Replica(Node(1))]);
        Assert.Equal(2, drop.Apply(view, _state)!.InSync.Length);

        Apply(new Change.RemoveInSync(P0, view.Epoch, Replica(Node(1)), "gone"));

        Assert.Null(drop.Apply(_state.Views[P0], _state));
    }

    [Fact]
    public void The_only_copy_is_not_removed_with_its_dead_node()
    {
        Given(nodes: 4, partitions: 4, copies: 1);
        _down.Add(Node(3));
        Apply(new Change.ChangeMembers(null, Node(3)));

        Assert.Contains(
            "only copy of 1 of 4 partitions",
            MemberDirectory.WhyNotRemove(Node(3), allowFewVoters: true),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(4, 3)]
    [InlineData(5, 5)]
    [InlineData(9, 5)]
    public void The_voters_are_odd_and_no_zone_has_a_majority_of_them(int nodes, int voters)
    {
        Given(nodes, partitions: 1, copies: 2, zones: 3);
        _state = _state with { Voters = [Node(0), Node(3)] };

        var wanted = MemberDirectory.WantedVoters();

        Assert.Equal(voters, wanted.Length);
        Assert.All(wanted.CountBy(MemberDirectory.ZoneOf), zone => Assert.True(zone.Value <= voters / 2));
    }

    private MemberDirectory MemberDirectory => new(_state, ReportOf);

    private Dictionary<NodeId, int> Loads =>
        _state.Views.Values.SelectMany(v => v.InSync).CountBy(r => r.Node).ToDictionary();

    private static NodeId Node(int number) => new($"n{number}");

    private static ReplicaId Replica(NodeId node) => ReplicaOn(node, 1);

    private static NodeProfile Profile(int number, int zones) =>
        new($"z{number % zones}", HasData: true, MayMonitor: true);

    private int Zones(View view) => view.InSync.DistinctBy(r => MemberDirectory.ZoneOf(r.Node)).Count();

    private void Given(int nodes, int partitions, int copies, int zones = 1)
    {
        var members = Enumerable
            .Range(0, nodes)
            .ToImmutableSortedDictionary(Node, n => Profile(n, zones).As(MemberStage.Active));
        var everywhere = new View(new Epoch(1), Replica(Node(0)), [.. members.Keys.Select(Replica)]);
        var state = State(1, [.. Enumerable.Repeat(everywhere, partitions)]);
        _state = state with
        {
            Level = ProtocolLevel.Newest,
            Voters = [.. members.Keys.Take(3)],
            Members = members,
            Copies = copies,
            Views = PlacementPlan.Initial(state.Views, copies, node => members[node].Zone),
        };
    }

    private NodeReport? ReportOf(NodeId node) =>
        _down.Contains(node)
            ? null
            : new(
                node,
                new(1),
                Formation,
                _state.Version,
                false,
                [
                    .. _state
                        .Views.Where(v => v.Value.On(node) is not null)
                        .Select(v => new ReplicaReport(
                            v.Key,
                            Replica(node),
                            ReplicaRole.Standby,
                            v.Value.Epoch,
                            default,
                            0,
                            false,
                            default,
                            null
                        )
                        {
                            Size = _partitionBytes,
                        }),
                ]
            )
            {
                DataLimit = _limits.GetValueOrDefault(node, 100 << 20),
            };

    private void Apply(Change change) =>
        _state = change.ApplyTo(_state, SignedByM) is ChangeResult.Next next ? next.State : _state;

    private void Promote(PartitionId partition, NodeId to) =>
        Apply(
            new Change.Promote(
                partition,
                _state.Views[partition].Epoch,
                Replica(to),
                DecisionKind.Switchover,
                [],
                "",
                []
            )
        );

    private void Settle(bool isLost = true)
    {
        for (var (rounds, version) = (0, 0L); version != _state.Version; rounds++)
        {
            Assert.InRange(rounds, 0, 200);
            version = _state.Version;
            foreach (var (partition, view) in _state.Views)
                CatchUp(partition, view);

            var plan = new PlacementPlan(MemberDirectory, node => isLost && _down.Contains(node), concurrentMoves: 2);
            _added += plan.Added;
            Apply(new Change.Place([.. plan.Steps], ""));
            foreach (var move in plan.HandOvers)
                Promote(move.Partition, move.To);
        }
    }

    private void CatchUp(PartitionId partition, View view)
    {
        if (_down.Contains(view.Primary.Node))
            Promote(partition, view.InSync.First(r => !_down.Contains(r.Node)).Node);
        var epoch = _state.Views[partition].Epoch;
        foreach (var node in view.Placement)
        {
            Apply(
                _down.Contains(node)
                    ? new Change.RemoveInSync(partition, epoch, Replica(node), "gone")
                    : new Change.AddInSync(partition, epoch, Replica(node)) { PlacedAt = view.PlacedAt }
            );
        }
    }
}
