using Failover.Core.Application;

namespace Failover.Core.Tests.Application;

public sealed class RoleReconcilerTests
{
    private static readonly NodeId A = new("a");
    private static readonly NodeId B = new("b");
    private static readonly NodeId C = new("c");
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Settle = TimeSpan.FromMilliseconds(55);
    private static readonly TimeSpan Repeat = TimeSpan.FromSeconds(2);

    private readonly RoleReconciler _reconciler = new(new RoleReconcilerOptions(Timeout, Settle, Repeat));
    private Instant _now = Instant.Zero;

    [Fact]
    public void A_node_that_starts_makes_its_application_a_standby_of_nobody_first()
    {
        var standby = Standby(0, null);

        Assert.Equal([new RoleReconcilerEffect.Run(standby)], Looked(standby));
        Assert.Null(_reconciler.Is);

        Assert.Empty(Ended());
        Assert.Equal(standby, _reconciler.Is);
    }

    [Fact]
    public void The_handler_is_called_again_for_the_same_role_when_it_is_time()
    {
        var standby = Standby(1, B);
        Becomes(standby);

        Assert.Empty(Looked(standby));
        Later(Repeat);
        Assert.Equal([new RoleReconcilerEffect.Run(standby)], Looked(standby));
        // All is well until the handler says otherwise.
        Assert.Equal(standby, _reconciler.Is);
        Ended("exit 1");
        Assert.Null(_reconciler.Is);
    }

    [Fact]
    public void A_failed_run_is_tried_again_when_it_is_time()
    {
        var standby = Standby(1, B);
        Looked(standby);
        Assert.Empty(Ended("exit 1"));

        Assert.Empty(Looked(standby));
        Later(Repeat);
        Assert.Equal([new RoleReconcilerEffect.Run(standby)], Looked(standby));
    }

    [Fact]
    public void A_standby_follows_a_new_primary_at_once()
    {
        Becomes(Standby(1, B));

        Assert.Equal([new RoleReconcilerEffect.Run(Standby(2, C))], Looked(Standby(2, C)));
    }

    [Fact]
    public void A_primary_is_made_when_every_other_living_node_has_stepped_aside()
    {
        Becomes(Standby(1, B));
        var primary = Primary(2);

        Assert.Equal(
            [
                new RoleReconcilerEffect.RequestDemotion(B, primary.Epoch),
                new RoleReconcilerEffect.RequestDemotion(C, primary.Epoch),
            ],
            Looked(primary, B, C)
        );
        Assert.Empty(Step(new RoleReconcilerInput.Demoted(B, primary.Epoch)));
        // A message that was lost is sent again.
        Assert.Equal([new RoleReconcilerEffect.RequestDemotion(C, primary.Epoch)], Looked(primary, B, C));
        Assert.Equal([new RoleReconcilerEffect.Run(primary)], Step(new RoleReconcilerInput.Demoted(C, primary.Epoch)));
    }

    [Fact]
    public void An_answer_for_another_epoch_counts_for_nothing()
    {
        Becomes(Standby(1, B));
        Looked(Primary(3), B);

        Assert.Empty(Step(new RoleReconcilerInput.Demoted(B, new Epoch(2))));
    }

    [Fact]
    public void A_node_whose_process_seems_to_be_gone_is_waited_for_until_it_would_have_noticed_its_loss()
    {
        Becomes(Standby(1, B));
        LookedWithout(B, Primary(2), B, C);
        Assert.Equal(_now + Settle, _reconciler.NextDeadline);
        Assert.Empty(Step(new RoleReconcilerInput.Demoted(C, new Epoch(2))));

        Later(Settle);

        Assert.Equal([new RoleReconcilerEffect.Run(Primary(2))], LookedWithout(B, Primary(2), B, C));
        Assert.Null(_reconciler.NextDeadline);
    }

    [Fact]
    public void A_node_that_lives_and_does_not_answer_is_waited_for_no_longer_than_the_timeout()
    {
        Becomes(Standby(1, B));
        Looked(Primary(2), B);
        Later(Timeout - TimeSpan.FromTicks(1));
        Assert.Equal([new RoleReconcilerEffect.RequestDemotion(B, new Epoch(2))], Looked(Primary(2), B));
        Later(TimeSpan.FromTicks(1));

        var effects = Looked(Primary(2), B);

        Assert.Equal(B, Assert.Single(Assert.IsType<RoleReconcilerEffect.DemotionTimedOut>(effects[0]).For));
        Assert.Equal(new RoleReconcilerEffect.Run(Primary(2)), effects[1]);
        // Once for each epoch.
        Ended();
        Later(Repeat);
        Assert.Equal([new RoleReconcilerEffect.Run(Primary(2))], Looked(Primary(2), B));
    }

    [Fact]
    public void A_standby_steps_aside_and_a_primary_only_when_it_is_none_any_more()
    {
        Becomes(Primary(1));
        Assert.Empty(Step(new RoleReconcilerInput.Asked(B, new Epoch(2))));

        Assert.Equal([new RoleReconcilerEffect.Run(Standby(2, B))], Looked(Standby(2, B)));
        Assert.Equal([new RoleReconcilerEffect.Demote(B, new Epoch(2))], Ended());
        Assert.Equal(
            [new RoleReconcilerEffect.Demote(C, new Epoch(3))],
            Step(new RoleReconcilerInput.Asked(C, new Epoch(3)))
        );
    }

    [Fact]
    public void An_application_that_cannot_be_made_a_standby_does_not_step_aside()
    {
        Becomes(Primary(1));
        Step(new RoleReconcilerInput.Asked(B, new Epoch(2)));
        Looked(Standby(2, B));

        Assert.Empty(Ended("exit 1"));
    }

    [Fact]
    public void A_node_that_stepped_aside_does_not_lead_in_that_epoch_or_an_older_one()
    {
        Becomes(Standby(1, A));
        Step(new RoleReconcilerInput.Asked(B, new Epoch(2)));

        Assert.Empty(Looked(Primary(1)));
        Assert.Equal([new RoleReconcilerEffect.Run(Primary(3))], Looked(Primary(3)));
    }

    [Fact]
    public void A_run_that_makes_a_primary_is_broken_off_once_the_role_is_lost_and_counts_as_unfinished()
    {
        Becomes(Standby(1, B));
        Looked(Primary(2));

        Assert.Equal([new RoleReconcilerEffect.Abort()], Looked(Standby(3, B)));
        Assert.Empty(Looked(Standby(3, B)));
        Assert.Equal([new RoleReconcilerEffect.Run(Standby(3, B))], Ended());
        Assert.Null(_reconciler.Is);
    }

    [Fact]
    public void A_run_that_makes_a_standby_is_not_broken_off()
    {
        Looked(Standby(1, B));

        Assert.Empty(Looked(Primary(2)));
        Assert.Equal([new RoleReconcilerEffect.Run(Primary(2))], Ended());
    }

    /// <summary>
    /// Three nodes, wishes that contradict each other for a while, runs that fail, messages that are lost or late. Nobody is given up, so never may two applications be primary at once.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Two_applications_are_never_primary_at_once_as_long_as_everybody_is_waited_for(int seed)
    {
        var world = new World(seed);
        for (var i = 0; i < 60_000; i++)
        {
            world.Step();
            Assert.True(world.MayBePrimary.Count() <= 1, $"step {i}: {string.Join(", ", world.MayBePrimary)}");
        }

        Assert.True(world.Promotions > 50, $"only {world.Promotions} promotions");
    }

    private sealed class World
    {
        private static readonly NodeId[] Names = [A, B, C];
        private readonly Random _random;
        private readonly Dictionary<NodeId, RoleReconciler> _keepers = [];
        private readonly Dictionary<NodeId, DesiredRole> _wishes = [];
        private readonly Dictionary<NodeId, DesiredRole> _runs = [];
        private readonly Dictionary<NodeId, bool> _isPrimary = [];
        private readonly List<(NodeId To, RoleReconcilerInput Message)> _network = [];
        private Instant _now = Instant.Zero;
        private long _epoch;

        public World(int seed)
        {
            _random = new Random(seed);
            foreach (var name in Names)
            {
                _keepers[name] = new RoleReconciler(new RoleReconcilerOptions(TimeSpan.MaxValue, Settle, Repeat));
                _wishes[name] = Standby(0, null);
                // Left over from an earlier life of the node, perhaps.
                _isPrimary[name] = false;
            }
        }

        public int Promotions { get; private set; }

        public IEnumerable<NodeId> MayBePrimary =>
            Names.Where(n =>
                _isPrimary[n] || (_runs.TryGetValue(n, out var run) && run.Role == ApplicationRole.Primary)
            );

        public void Step()
        {
            _now += TimeSpan.FromMilliseconds(_random.Next(200));
            var node = Names[_random.Next(Names.Length)];
            switch (_random.Next(6))
            {
                case 0 when _random.Next(50) == 0:
                    // A new primary is chosen; the others hear of it later, or much later.
                    _wishes[node] = new DesiredRole(ApplicationRole.Primary, new Epoch(++_epoch), node);
                    break;
                case 0:
                    var newest = _wishes.Values.MaxBy(w => w.Epoch.Value)!;
                    if (_wishes[node].Epoch < newest.Epoch)
                        _wishes[node] = newest with { Role = ApplicationRole.Standby };
                    break;
                case 1 when _runs.Remove(node, out var run):
                    var fails = _random.Next(4) == 0;
                    if (!fails)
                        Promotions += run.Role == ApplicationRole.Primary && !_isPrimary[node] ? 1 : 0;
                    // A run that fails may have done its work all the same, or none of it.
                    if (!fails || _random.Next(2) == 0)
                        _isPrimary[node] = run.Role == ApplicationRole.Primary;
                    Drive(node, new RoleReconcilerInput.RunEnded(fails ? "exit 1" : null));
                    break;
                case 2 or 3 when _network.Count > 0:
                    var at = _random.Next(_network.Count);
                    var (to, message) = _network[at];
                    _network.RemoveAt(at);
                    if (_random.Next(5) > 0)
                        Drive(to, message);
                    break;
                default:
                    Drive(node, new RoleReconcilerInput.Observed(_wishes[node], [.. Names.Where(n => n != node)], []));
                    break;
            }
        }

        private void Drive(NodeId node, RoleReconcilerInput input)
        {
            var effects = new List<RoleReconcilerEffect>();
            _keepers[node].Step(input, _now, effects);
            foreach (var effect in effects)
            {
                switch (effect)
                {
                    case RoleReconcilerEffect.Run run:
                        Assert.True(_runs.TryAdd(node, run.Desired), "two runs at once");
                        break;
                    case RoleReconcilerEffect.RequestDemotion ask:
                        _network.Add((ask.Node, new RoleReconcilerInput.Asked(node, ask.Epoch)));
                        break;
                    case RoleReconcilerEffect.Demote aside:
                        _network.Add((aside.For, new RoleReconcilerInput.Demoted(node, aside.Epoch)));
                        break;
                    case RoleReconcilerEffect.Abort:
                        break;
                    default:
                        Assert.Fail($"unexpected: {effect}");
                        break;
                }
            }
        }
    }

    private static DesiredRole Standby(long epoch, NodeId? primary) =>
        new(ApplicationRole.Standby, new Epoch(epoch), primary);

    private static DesiredRole Primary(long epoch) => new(ApplicationRole.Primary, new Epoch(epoch), A);

    private void Becomes(DesiredRole desired)
    {
        Looked(desired);
        Ended();
        Assert.Equal(desired, _reconciler.Is);
    }

    private void Later(TimeSpan time) => _now += time;

    private List<RoleReconcilerEffect> Looked(DesiredRole desired, params NodeId[] others) =>
        Step(new RoleReconcilerInput.Observed(desired, [.. others], []));

    private List<RoleReconcilerEffect> LookedWithout(NodeId gone, DesiredRole desired, params NodeId[] others) =>
        Step(new RoleReconcilerInput.Observed(desired, [.. others], [gone]));

    private List<RoleReconcilerEffect> Ended(string? failure = null) => Step(new RoleReconcilerInput.RunEnded(failure));

    private List<RoleReconcilerEffect> Step(RoleReconcilerInput input)
    {
        var effects = new List<RoleReconcilerEffect>();
        _reconciler.Step(input, _now, effects);
        return effects;
    }
}
