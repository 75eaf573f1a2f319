using Failover.Node.Routing;

namespace Failover.Node.Redis;

/// <summary>Turns changes of the topology into the messages that Redis Sentinel publishes.</summary>
/// <remarks>
/// ioredis and StackExchange.Redis subscribe to <c>+switch-master</c>. node-redis subscribes to the other channels, and holds its
/// commands while it asks for the master after each message. So a failover's messages are published together, and short pauses cause
/// none. Reads no clock, and is not thread-safe.
/// </remarks>
/// <param name="service">The master's name.</param>
internal sealed class SentinelEvents(NodeId self, string service)
{
    public static readonly TimeSpan DownAfter = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<NodeId, Instance> _instances = [];
    private Instance? _master;

    /// <summary>The last topology, if no node was missing from it: time alone then changes nothing.</summary>
    private Topology? _complete;

    private sealed class Instance(NodeInfo info)
    {
        public NodeInfo Info { get; set; } = info;
        public TimeSpan? MissingSince { get; set; }
        public bool IsDown { get; set; }
        public Uri Redis => new(Info.Redis);
        public string Address => $"{Redis.DnsSafeHost} {Redis.Port}";
    }

    /// <param name="hasMajority">Without a majority, this node is more likely the one that is cut off.</param>
    /// <param name="now">Since any fixed instant.</param>
    public List<(string Channel, string Message)> Step(Topology topology, bool hasMajority, TimeSpan now)
    {
        var events = new List<(string, string)>();
        if (ReferenceEquals(topology, _complete))
            return events;
        var live = topology.Live.Where(info => info.Redis.Length > 0).ToDictionary(info => info.Node);
        foreach (var info in live.Values)
            OnLive(info, events);
        foreach (var missing in _instances.Values.Where(instance => !live.ContainsKey(instance.Info.Node)))
        {
            missing.MissingSince = hasMajority ? missing.MissingSince ?? now : null;
            if (now - missing.MissingSince >= DownAfter)
                SetDown(missing, true, events);
        }

        if (live.ContainsKey(topology.Primaries[0]) && _instances[topology.Primaries[0]] is var next && next != _master)
        {
            if (_master is { } previous)
                Switch(previous, next, live.ContainsKey(previous.Info.Node), events);
            _master = next;
        }

        _complete = live.Count == _instances.Count ? topology : null;
        return events;
    }

    private void OnLive(NodeInfo info, List<(string, string)> events)
    {
        if (_instances.TryGetValue(info.Node, out var known))
        {
            (known.Info, known.MissingSince) = (info, null);
            SetDown(known, false, events);
        }
        else
        {
            events.AddRange(RolesOf(_instances[info.Node] = new(info)).Select(role => ($"+{role.Kind}", role.Text)));
        }
    }

    private void Switch(Instance previous, Instance next, bool isPreviousLive, List<(string, string)> events)
    {
        if (!isPreviousLive)
        {
            SetDown(previous, true, events);
            events.Add(("+odown", $"master {service} {previous.Address} #quorum 1/1"));
        }

        _master = next;
        events.Add(("+switch-master", $"{service} {previous.Address} {next.Address}"));
        foreach (var (_, text) in _instances.Values.SelectMany(RolesOf).Where(role => role.Kind == "slave"))
            events.Add(("+slave", text));
    }

    private void SetDown(Instance instance, bool isDown, List<(string, string)> events)
    {
        if (instance.IsDown != isDown)
            events.AddRange(RolesOf(instance).Select(role => (isDown ? "+sdown" : "-sdown", role.Text)));
        instance.IsDown = isDown;
    }

    /// <summary>A node is a Sentinel, and may be the master or a replica as well. Each is described relative to the master.</summary>
    private IEnumerable<(string Kind, string Text)> RolesOf(Instance instance)
    {
        if (_master is null)
            yield break;
        var (address, master) = (instance.Address, $"{service} {_master.Address}");
        if (instance == _master)
            yield return ("master", $"master {master}");
        else if (instance.Info.HasData)
            yield return ("slave", $"slave {instance.Redis.Authority} {address} @ {master}");
        if (instance.Info.Node != self)
            yield return ("sentinel", $"sentinel {instance.Info.Node} {address} @ {master}");
    }
}
