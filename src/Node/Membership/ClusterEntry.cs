using Akka.Actor;
using Akka.Cluster;
using Failover.Core.Consensus;
using Failover.Core.Detection;

namespace Failover.Node.Membership;

/// <summary>
/// Joins the Akka.NET cluster that any live peer is in. If none is, as after a full restart, the first live node by name starts one,
/// provided that it sees a majority of the voters. Akka.NET alone would wait for the first seed, which may be gone for good.
/// </summary>
/// <param name="seeds">The addresses that Akka.NET is trying already.</param>
internal sealed class ClusterEntry(Cluster cluster, DirectorySetup setup, IReadOnlyCollection<Address> seeds)
{
    public static readonly TimeSpan StepEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>Long enough to learn of a cluster that another node has just started.</summary>
    private static readonly TimeSpan StartAfter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan TryAnotherAfter = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Stagger = TimeSpan.FromSeconds(2);
    private const int MaxStaggers = 3;

    private Instant? _firstSince;
    private Instant? _askedAt;
    private int _attempts;

    /// <param name="state">Null until a committed state is known.</param>
    public void Step(FormationState? state, Instant now)
    {
        if (now - _askedAt < TryAnotherAfter)
            return;

        var live = setup.Directory.Nodes.Values.Where(n => Lives(n.Node)).OrderBy(n => n.Node).ToArray();
        Address[] joined =
        [
            .. live.Where(n => n.Node != setup.Self.Node && setup.StatusOf(n.Node)?.Report is { HasCluster: true })
                .Select(n => Address.Parse(n.Address)),
        ];
        var isFirst =
            joined is []
            && setup.Peers.Exist
            && state?.VoterConfiguration.IsMajority(Lives) == true
            && live[0].Node == setup.Self.Node;
        _firstSince = isFirst ? _firstSince ?? now : null;

        if (state is not null && now - _firstSince >= StartDelay(setup.Self.Node, state))
            Join(cluster.SelfAddress, now);
        else if (joined is not [] && !joined.Any(seeds.Contains))
            Join(joined[_attempts++ % joined.Length], now);
    }

    /// <summary>
    /// Two nodes that have not connected yet can both see a majority, and each consider itself the first live node. A node therefore waits
    /// longer for each member before it by name. <see cref="ClusterSplit"/> repairs the remaining cases.
    /// </summary>
    public static TimeSpan StartDelay(NodeId self, FormationState state)
    {
        var members = state.Members.Keys.Where(node => state.StageOf(node) != MemberStage.Removed);
        var before = members.Union(state.Voters).Count(node => node.CompareTo(self) < 0);
        return StartAfter + (Math.Min(before, MaxStaggers) * Stagger);
    }

    private void Join(Address address, Instant now)
    {
        _askedAt = now;
        cluster.Join(address);
    }

    private bool Lives(NodeId node) => node == setup.Self.Node || setup.StatusOf(node) is { Verdict: Verdict.Alive };
}
