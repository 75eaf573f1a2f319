using Failover.Core.Consensus;
using Failover.Node.Membership;

namespace Failover.Node.Tests.Membership;

/// <summary>Each letter is a node, and <c>ab|c</c> is a formation with two clusters.</summary>
public sealed class ClusterSplitTests
{
    [Theory]
    [InlineData("abc", "")]
    [InlineData("a|bc", "a")]
    [InlineData("ab|c", "c")]
    [InlineData("a|b|c", "bc")]
    [InlineData("ad|bc", "bc")]
    [InlineData("ab|cde", "ab")]
    [InlineData("a|e|bcd", "ea")]
    [InlineData("a|bc|de", "bcde")]
    [InlineData("a|b|c|d|e", "bcde")]
    public void Nodes_outside_the_surviving_cluster_restart_once_each(string clusters, string restarted) =>
        Assert.Equal((restarted, 1), Run(clusters, inSync: "ab"));

    [Fact]
    public void The_only_replica_in_sync_does_not_restart() => Assert.Equal(("", 2), Run("a|bc", inSync: "a"));

    [Fact]
    public void A_voter_that_the_majority_needs_does_not_restart() => Assert.Equal(("", 2), Run("a|b", inSync: "ab"));

    [Theory]
    [InlineData("abcx", "", true)]
    [InlineData("abx", "", false)] // A voter is down.
    [InlineData("abc", "", false)] // The other replica is restarting.
    [InlineData("abc", "x", false)] // The other replica restarts first.
    [InlineData("abcx", "z", true)]
    public void A_replica_without_a_vote_restarts_in_its_turn_while_the_voters_and_another_replica_are_alive(
        string advertising,
        string withdrawn,
        bool restarts
    )
    {
        var (split, state) = (new ClusterSplit(Id('y')), State(voters: "abc", inSync: "xy"));
        var live = (advertising + withdrawn).ToDictionary(Id, advertising.Contains);

        for (var round = 0; round < 100; round++)
            split.Step(state, new HashSet<NodeId> { Id('y') }, live);

        Assert.Equal((true, restarts), (split.HasWithdrawn, split.MustRestart));
    }

    [Fact]
    public void A_node_advertises_its_cluster_again_when_the_other_one_is_gone()
    {
        var (split, state) = (new ClusterSplit(Id('b')), State("ab", "ab"));
        HashSet<NodeId> alone = [Id('b')];
        for (var round = 0; round < 100; round++)
            split.Step(state, alone, new Dictionary<NodeId, bool> { [Id('a')] = true });
        Assert.True(split.HasWithdrawn);

        split.Step(state, alone, new Dictionary<NodeId, bool> { [Id('a')] = false });

        Assert.False(split.HasWithdrawn);
    }

    [Theory]
    [InlineData('a', 0.5)]
    [InlineData('b', 2.5)]
    [InlineData('c', 4.5)]
    [InlineData('e', 6.5)]
    public void Nodes_that_do_not_see_each_other_start_a_cluster_at_different_times(char node, double seconds) =>
        Assert.Equal(seconds, ClusterEntry.StartDelay(Id(node), State("abcde", "ab")).TotalSeconds);

    /// <summary>A restart takes longer than a node waits for its turn. The node then joins the first one that advertises a cluster.</summary>
    private static (string Restarted, int Clusters) Run(string clusters, string inSync)
    {
        var state = State(clusters.Replace("|", "", StringComparison.Ordinal), inSync);
        var clusterOf = clusters.Split('|').SelectMany(all => all.Select(name => (Id(name), all))).ToDictionary();
        var running = state.Voters.ToDictionary(node => node, node => new ClusterSplit(node));
        var (restarted, backAt) = ("", -1);
        for (var round = 0; round < 300; round++)
        {
            var advertises = running.ToDictionary(node => node.Key, node => !node.Value.HasWithdrawn);
            foreach (var (node, split) in running.ToArray())
            {
                var members = advertises.Keys.Where(other => clusterOf[other] == clusterOf[node]).ToHashSet();
                split.Step(state, members, advertises.Where(other => other.Key != node).ToDictionary());
                if (split.MustRestart && running.Remove(node))
                    (restarted, backAt) = (restarted + node, round + 8);
            }

            Assert.True(running.Count >= state.Voters.Length - 1, $"two of {restarted} are down at once");
            if (round == backAt)
            {
                var node = Id(restarted[^1]);
                clusterOf[node] = clusterOf[advertises.Keys.Where(other => advertises[other]).Min()];
                running[node] = new ClusterSplit(node);
            }
        }

        return (restarted, clusterOf.Values.Distinct().Count());
    }

    private static NodeId Id(char name) => new($"{name}");

    private static FormationState State(string voters, string inSync)
    {
        ImmutableArray<ReplicaId> replicas = [.. inSync.Select(name => new ReplicaId(Id(name), default))];
        var views = ImmutableSortedDictionary<PartitionId, View>.Empty.Add(new(0), new(new(1), replicas[0], replicas));
        return new(default, 1, [.. voters.Select(Id)], views, false, [], []);
    }
}
