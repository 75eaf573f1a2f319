namespace Failover.Node.Routing;

/// <summary>The addresses of the nodes and the primary of each partition, for clients that route by key.</summary>
/// <param name="Version">Of the formation's state.</param>
/// <param name="Primaries">By partition, alive or not.</param>
/// <param name="Live">Ordered by name, and including this node.</param>
internal sealed record Topology(
    FormationId Formation,
    long Version,
    ImmutableArray<NodeId> Primaries,
    ImmutableArray<NodeInfo> Live
);

/// <summary>Thread-safe. A new state shows at once, and a change of liveness within 50 ms.</summary>
internal sealed class TopologyCache(NodeParts parts)
{
    private static readonly TimeSpan KeptFor = TimeSpan.FromMilliseconds(50);

    private volatile Cached? _cached;

    private sealed record Cached(Topology Topology, Instant At);

    /// <summary>Null until this node knows the formation's state.</summary>
    public Topology? Current
    {
        get
        {
            if (parts.Knowledge.State is not { } state)
                return null;
            var (cached, now) = (_cached, parts.Clock.Now);
            var isSameState = cached?.Topology.Version == state.Version;
            if (isSameState && now - cached!.At < KeptFor)
                return cached.Topology;
            var primaries = isSameState
                ? cached!.Topology.Primaries
                : [.. Enumerable.Range(0, state.Views.Count).Select(p => state.ViewOf(new(p))!.Primary.Node)];
            var live = parts.Directory.Nodes.Values.Where(info => IsLive(info.Node)).OrderBy(info => info.Node);
            return (_cached = new(new(state.Formation, state.Version, primaries, [.. live]), now)).Topology;
        }
    }

    private bool IsLive(NodeId node) =>
        node == parts.Self || parts.Sights.Peers.GetValueOrDefault(node) is { Verdict: Core.Detection.Verdict.Alive };
}
