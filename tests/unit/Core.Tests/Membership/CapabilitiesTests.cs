using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Membership;

public sealed class CapabilitiesTests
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
        Assert.Equal(ProtocolLevel.Newest, Found().Level);
        Assert.Empty(Found().Holding);
    }

    [Fact]
    public void One_member_of_an_older_release_keeps_the_level_down_and_is_named()
    {
        _reports[B] = New(B) with { SupportedLevels = new(default, ProtocolLevel.Minimum) };

        Assert.Equal(ProtocolLevel.Minimum, Found().Level);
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
        _reports[M] = New(M) with { SupportedLevels = default };

        Assert.Equal(M, Assert.Single(Found(M).Holding));
    }

    private CommonCapabilities Found(params NodeId[] others) =>
        CommonCapabilities.Of(State(1, ViewOf(1, ReplicaA, ReplicaB)), _reports.GetValueOrDefault, others);

    private static NodeReport New(NodeId node) =>
        new(node, new(1), Formation, 1, false, []) { SupportedLevels = ProtocolLevelRange.Own, Signs = true };
}
