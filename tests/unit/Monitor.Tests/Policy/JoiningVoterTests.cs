using Failover.Core.Membership;
using static Failover.Core.Tests.Cast;

namespace Failover.Monitor.Tests.Policy;

/// <summary>Node m has just started with an empty data directory and is to replace the voter c. Neither holds data.</summary>
public sealed class JoiningVoterTests : PolicyStories
{
    private static readonly NodeProfile Data = new("", HasData: true, MayMonitor: true);
    private static readonly NodeProfile Witness = Data with { HasData = false };

    private static readonly FormationState Replacing = State(5, ViewOf(1, ReplicaA, ReplicaB)) with
    {
        Level = ProtocolLevel.Newest,
        Members = ImmutableSortedDictionary<NodeId, MemberRecord>
            .Empty.Add(A, Data.As(MemberStage.Active))
            .Add(B, Data.As(MemberStage.Active))
            .Add(C, Witness.As(MemberStage.Leaving))
            .Add(M, Witness.As(MemberStage.Joining)),
    };

    [Fact]
    public void The_replacement_is_allowed_before_the_new_node_can_vote() =>
        Assert.Null(new MemberDirectory(Replacing, ReportOf).WhyNotRemove(C, allowFewVoters: false));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nothing_changes_until_the_new_node_can_vote(bool oldNodeIsUp)
    {
        Given(OptionsOf(A, PolicyRole.Monitor));
        NodeId[] live = oldNodeIsUp ? [A, B, C, M] : [A, B, M];
        PolicyEffect[] effects = [.. live.SelectMany(n => Hears(ReportOf(n))), .. Learns(Replacing), .. After(1_000)];
        Assert.Empty(effects.OfType<PolicyEffect.Propose>());

        effects = [.. Hears(ReportOf(M) with { HasNoVotes = false }), .. After(1_000)];

        Assert.Equal([Propose(new Change.AddVoter(M))], effects.OfType<PolicyEffect.Propose>());
    }

    private static NodeReport ReportOf(NodeId node) =>
        node == A ? Report(ReplicaA, ReplicaRole.Primary) with { Profile = Data }
        : node == B ? Report(ReplicaB, ReplicaRole.Standby) with { Profile = Data }
        : new(node, new(1), Formation, 5, false, []) { Profile = Witness, HasNoVotes = node == M };
}
