using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Membership;

public sealed class AbilitiesTests
{
    private readonly Dictionary<NodeId, NodeReport> _reports = new()
    {
        [A] = New(A),
        [B] = New(B),
        [C] = New(C),
    };

    [Fact]
    public void A_level_is_spoken_when_every_member_speaks_it()
    {
        Assert.Equal(Level.Newest, Found().Level);
        Assert.Empty(Found().Holding);
    }

    [Fact]
    public void One_member_of_an_older_release_keeps_the_level_down_and_is_named()
    {
        _reports[B] = New(B) with { Speaks = new(default, Level.Minimum) };

        Assert.Equal(Level.Minimum, Found().Level);
        Assert.Equal(B, Assert.Single(Found().Holding));
    }

    [Fact]
    public void A_voter_that_does_not_answer_may_run_anything()
    {
        _reports.Remove(C);

        Assert.Equal(default, Found().Level);
        Assert.False(Found().Sign);
    }

    [Fact]
    public void A_node_that_lives_counts_though_it_does_not_vote()
    {
        _reports[M] = New(M) with { Speaks = default };

        Assert.Equal(M, Assert.Single(Found(M).Holding));
    }

    private Abilities Found(params NodeId[] others) =>
        Abilities.Of(State(1, ViewOf(1, ReplicaA, ReplicaB)), _reports.GetValueOrDefault, others);

    private static NodeReport New(NodeId node) =>
        new(node, new(1), Formation, 1, false, []) { Speaks = LevelRange.Own, Signs = true };
}
