using System.Security.Cryptography;
using System.Text;
using Failover.Node.Routing;
using Failover.Redis.Routing;

namespace Failover.Node.Redis;

/// <summary>Derives the map for Redis Cluster clients from the formation's topology. Thread-safe.</summary>
internal sealed class SlotMaps(INodeService node, TimeProvider time)
{
    /// <summary>All nodes learn of a new primary or a dead node well within this time.</summary>
    public static readonly TimeSpan SettlesIn = TimeSpan.FromMilliseconds(500);

    private volatile Derived? _last;
    private volatile bool _wasPrimary;

    private sealed record Derived(Topology From, SlotMap Map, long? ChangedAt);

    /// <summary>Null until this node has joined.</summary>
    public SlotMap? Current
    {
        get
        {
            var (topology, last) = (node.Topology, _last);
            var hasSettled = last is { Map.IsSettling: true } && !IsSettling(last.ChangedAt);
            if ((ReferenceEquals(topology, last?.From) && !hasSettled) || Derive(topology, node.Self) is not { } map)
                return last?.Map;
            var changedAt =
                last is null || last.Map.Owners.SequenceEqual(map.Owners) ? last?.ChangedAt : time.GetTimestamp();
            // Each connection keeps a map, so equal ones share their arrays.
            if (last?.Map is { } same && same.Owners.SequenceEqual(map.Owners) && same.Nodes.SequenceEqual(map.Nodes))
                map = same with { Epoch = map.Epoch };
            if (topology!.Primaries.Contains(node.Self))
                _wasPrimary = true;
            map = map with { IsSettling = IsSettling(changedAt), WasPrimary = _wasPrimary };
            return (_last = new(topology, map, changedAt)).Map;
        }
    }

    private bool IsSettling(long? changedAt) => changedAt is { } at && time.GetElapsedTime(at) < SettlesIn;

    /// <summary>
    /// Any node can serve any slot. So the first live node stands in for a primary that is dead or has no Redis port: a client that
    /// refreshes its map during a failover gets a node that holds its requests, and redirects it later.
    /// </summary>
    private static SlotMap? Derive(Topology? topology, NodeId self)
    {
        var live = topology?.Live.Where(info => info.Redis.Length > 0).ToArray() ?? [];
        var nodes = live.ToDictionary(info => info.Node, Describe);
        if (!nodes.TryGetValue(self, out var own))
            return null;
        var standIn = nodes[live[0].Node];
        return new(
            own,
            [.. nodes.Values],
            [.. topology!.Primaries.Select(primary => nodes.GetValueOrDefault(primary, standIn))],
            topology.Version
        );
    }

    private static ClusterNode Describe(NodeInfo info)
    {
        var (address, hash) = (new Uri(info.Redis), SHA256.HashData(Encoding.UTF8.GetBytes(info.Node.Value)));
        return new(Convert.ToHexStringLower(hash.AsSpan(0, 20)), address.DnsSafeHost, address.Port);
    }
}
