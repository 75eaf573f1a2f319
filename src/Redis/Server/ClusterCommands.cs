using Failover.Redis.Commands;
using Failover.Redis.Execution;
using Failover.Redis.Routing;

namespace Failover.Redis.Server;

/// <summary>Answers the <c>CLUSTER</c> commands. Every node is a master without replicas.</summary>
/// <remarks>Outside cluster mode these commands do not exist, so they are not in the command table.</remarks>
internal sealed class ClusterCommands(IFormation formation, Isolation isolation)
{
    public static readonly CommandSpec[] All =
    [
        new("CLUSTER", -2)
        {
            Subcommands = new()
            {
                ["INFO"] = 2,
                ["KEYSLOT"] = 3,
                ["MYID"] = 2,
                ["MYSHARDID"] = 2,
                ["NODES"] = 2,
                ["REPLICAS"] = 3,
                ["SHARDS"] = 2,
                ["SLAVES"] = 3,
                ["SLOTS"] = 2,
            },
        },
        new("READONLY", 1),
        new("READWRITE", 1),
        new("ASKING", 1),
    ];

    public static CommandSpec? Find(Bytes name)
    {
        foreach (var spec in All)
        {
            if (Ascii.EqualsIgnoreCase(name.Span, spec.Name))
                return spec;
        }

        return null;
    }

    /// <summary>
    /// This node could forward the request, but a redirection is what makes a client refresh its map. While the map is settling it does
    /// forward, because two nodes could redirect to each other, and some clients follow only one redirection.
    /// </summary>
    /// <returns>Null if this node serves the request.</returns>
    public Reply? Redirect(CommandSpec spec, ReadOnlySpan<Bytes> request, RedisClient client)
    {
        if (spec.Name == "SELECT" && request[1].ToNumber() != 0)
            return Reply.Error("ERR SELECT is not allowed in cluster mode");
        var key = spec.Name == "WATCH" ? request[1] : spec.RoutingKeyIn(request);
        if (key is not { Length: > 0 } named || formation.Slots is not { IsSettling: false } map)
            return null;
        var partition = HashSlot.PartitionOf(named, map.Owners.Length).Value;
        if (map.Owners[partition] is var owner && owner != map.Self)
            return Reply.Error($"MOVED {HashSlot.Of(named)} {owner.Host}:{owner.Port}");
        // Only a newer map can have led the client here.
        if (client.Slots is not { } known || known.Owners[partition] != known.Self)
            client.Slots = map;
        return null;
    }

    /// <returns>Null for any other command.</returns>
    public async Task<Reply?> Run(string name, byte[][] args, RedisClient client) =>
        name switch
        {
            "CLUSTER" when ArgumentParser.ToWord(args[0]) == "KEYSLOT" => Reply.Integer(
                HashSlot.Of(new Bytes(args[1]))
            ),
            // Its map would name this node for every slot. After an error, clients ask another node.
            "CLUSTER" when isolation.IsActive => ArgumentParser.ToWord(args[0]) == "INFO"
                ? Info(formation.Slots, isOk: false)
                : isolation.Error,
            "CLUSTER" => Describe(ArgumentParser.ToWord(args[0]), await formation.AwaitSlots(), client),
            "READONLY" or "READWRITE" or "ASKING" => Reply.Ok,
            _ => null,
        };

    private static Reply Describe(string what, SlotMap map, RedisClient client)
    {
        client.KnowsAllNodes |= what is "NODES" or "SHARDS";
        if (what == "SLOTS")
            client.Slots = map;
        return what switch
        {
            "SLOTS" => Reply.Array([.. map.Ranges().Select(range => Slots(range.Owner, range.First, range.Last))]),
            "SHARDS" => Reply.Array([.. map.Nodes.Select(node => Shard(node, map))]),
            "NODES" => Reply.Verbatim(string.Concat(map.Nodes.Select(node => Line(node, map)))),
            "INFO" => Info(map, isOk: true),
            "MYID" or "MYSHARDID" => Reply.Bulk(map.Self.Id),
            _ => Reply.Array(),
        };
    }

    private static IEnumerable<(int First, int Last)> RangesOf(ClusterNode node, SlotMap map) =>
        map.Ranges().Where(range => range.Owner == node).Select(range => (range.First, range.Last));

    private static Reply Slots(ClusterNode owner, int first, int last) =>
        Reply.Array(
            Reply.Integer(first),
            Reply.Integer(last),
            Reply.Array(Reply.Bulk(owner.Host), Reply.Integer(owner.Port), Reply.Bulk(owner.Id), Reply.Map())
        );

    private static Reply Shard(ClusterNode node, SlotMap map)
    {
        (string Name, Reply Value)[] facts =
        [
            ("id", Reply.Bulk(node.Id)),
            ("port", Reply.Integer(node.Port)),
            ("ip", Reply.Bulk(node.Host)),
            ("endpoint", Reply.Bulk(node.Host)),
            ("role", Reply.Bulk(ServerInfo.Role)),
            ("replication-offset", Reply.Integer(0)),
            ("health", Reply.Bulk("online")),
        ];
        return Reply.Map(
            Reply.Bulk("slots"),
            Reply.Array([
                .. RangesOf(node, map).SelectMany(r => new[] { Reply.Integer(r.First), Reply.Integer(r.Last) }),
            ]),
            Reply.Bulk("nodes"),
            Reply.Array(Reply.Map([.. facts.SelectMany(fact => new[] { Reply.Bulk(fact.Name), fact.Value })]))
        );
    }

    private static string Line(ClusterNode node, SlotMap map) =>
        $"{node.Id} {node.Host}:{node.Port}@0 {(node == map.Self ? "myself," : "")}master - 0 0 {map.Epoch} connected"
        + $"{string.Concat(RangesOf(node, map).Select(range => $" {range.First}-{range.Last}"))}\n";

    /// <param name="map">Null if the node has never joined.</param>
    private static Reply Info(SlotMap? map, bool isOk)
    {
        string[] lines =
        [
            $"state:{(isOk ? "ok" : "fail")}",
            $"slots_assigned:{HashSlot.Count}",
            $"slots_ok:{(isOk ? HashSlot.Count : 0)}",
            $"slots_pfail:{(isOk ? 0 : HashSlot.Count)}",
            "slots_fail:0",
            $"known_nodes:{map?.Nodes.Length ?? 1}",
            $"size:{map?.Owners.Distinct().Count() ?? 0}",
            $"current_epoch:{map?.Epoch ?? 0}",
            $"my_epoch:{map?.Epoch ?? 0}",
        ];
        return Reply.Verbatim(string.Concat(lines.Select(line => $"cluster_{line}\r\n")));
    }
}
