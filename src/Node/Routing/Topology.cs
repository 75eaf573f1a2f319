namespace Failover.Node.Routing;

/// <summary>The addresses of the nodes and the primary of each partition, for clients that route by key.</summary>
/// <param name="Version">The version of the formation's state.</param>
/// <param name="Primaries">By partition, alive or not.</param>
/// <param name="Live">Ordered by name, and including this node.</param>
internal sealed record Topology(
    FormationId Formation,
    long Version,
    ImmutableArray<NodeId> Primaries,
    ImmutableArray<NodeInfo> Live
);

/// <summary>Thread-safe. A new state shows at once, and a change of liveness within 50 ms.</summary>
/// <remarks>While all nodes are alive, an unchanged topology is the same object, so that nothing is derived from it again.</remarks>
internal sealed class TopologyCache(NodeContext context)
{
    private static readonly TimeSpan KeptFor = TimeSpan.FromMilliseconds(50);

    private volatile Cached? _cached;

    private sealed record Cached(Topology Topology, ImmutableDictionary<NodeId, NodeInfo> Nodes, Instant At);

    /// <summary>Null until this node knows the formation's state.</summary>
    public Topology? Current
    {
        get
        {
            if (context.StateCache.State is not { } state)
                return null;
            var (cached, now) = (_cached, context.Clock.Now);
            var isSameState = cached?.Topology.Version == state.Version;
            if (isSameState && now - cached!.At < KeptFor)
                return cached.Topology;
            var nodes = context.Directory.Nodes;
            if (isSameState && ReferenceEquals(nodes, cached!.Nodes) && AreAllLive(cached.Topology, nodes.Count))
                return (_cached = cached with { At = now }).Topology;
            var primaries = isSameState
                ? cached!.Topology.Primaries
                : [.. Enumerable.Range(0, state.Views.Count).Select(p => state.ViewOf(new(p))!.Primary.Node)];
            var live = nodes.Values.Where(info => IsLive(info.Node)).OrderBy(info => info.Node);
            return (_cached = new(new(state.Formation, state.Version, primaries, [.. live]), nodes, now)).Topology;
        }
    }

    private bool AreAllLive(Topology topology, int count) =>
        topology.Live.Length == count && topology.Live.All(info => IsLive(info.Node));

    private bool IsLive(NodeId node) =>
        node == context.Self
        || context.PeerStatuses.Peers.GetValueOrDefault(node) is { Verdict: Core.Detection.Verdict.Alive };
}
