using Failover.Core.Consensus;

namespace Failover.Node.Membership;

/// <summary>
/// Decides when this node gives up its Akka.NET cluster because the formation has several. Akka.NET cannot merge clusters, and an actor
/// system joins only once, so the node has to restart.
/// </summary>
/// <remarks>
/// The cluster with a majority of the voters survives or, if there is none, that of the first node by name. The other nodes first withdraw:
/// they stop advertising their clusters, so that no node joins those. Then they restart in order of name, each while all voters are alive.
/// Time is counted in rounds, so a pause of the process does not count.
/// </remarks>
internal sealed class ClusterSplit(NodeId self)
{
    /// <summary>Long enough for gossip to report a node that has joined through another member.</summary>
    private const int WithdrawAfter = 10;
    private const int RestartAfter = 5;

    private int _splitRounds;
    private int _turnRounds;

    public bool HasWithdrawn { get; private set; }

    public bool MustRestart => _turnRounds >= RestartAfter;

    /// <param name="members">The nodes whose current process is in this node's cluster, including this one.</param>
    /// <param name="live">The other live nodes, and whether each advertises a cluster.</param>
    public void Step(FormationState state, IReadOnlySet<NodeId> members, IReadOnlyDictionary<NodeId, bool> live)
    {
        var advertising = live.Keys.Where(node => live[node]).ToArray();
        if (advertising.All(members.Contains) || state.VoterConfiguration.IsMajority(members.Contains))
        {
            (_splitRounds, _turnRounds, HasWithdrawn) = (0, 0, false);
            return;
        }

        // The first node's cluster waits longer. A cluster that is still advertised by then has the majority.
        var hasFirst = members.Contains(advertising.Append(self).Min());
        HasWithdrawn |= ++_splitRounds >= (hasFirst ? 2 : 1) * WithdrawAfter;

        var isNext = HasWithdrawn && live.Keys.Except(advertising).Append(self).Min() == self;
        var canBeSpared =
            state.VoterConfiguration.All.All(voter => voter == self || live.ContainsKey(voter))
            && state.VoterConfiguration.IsMajority(live.ContainsKey)
            && state.Views.Values.All(view => view.InSync.Any(replica => live.ContainsKey(replica.Node)));
        _turnRounds = isNext && canBeSpared ? _turnRounds + 1 : 0;
    }
}
