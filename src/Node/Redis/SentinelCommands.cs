using System.Text;
using Failover.Redis.Protocol;

namespace Failover.Node.Redis;

/// <summary>Tells Redis Sentinel clients where the primary of partition 0 is.</summary>
/// <remarks>Only <c>failover.service.name</c> is accepted, because a client that used another name would receive no events.</remarks>
internal sealed class SentinelCommands(INodeService node, string service)
{
    /// <returns>Null if it is not a SENTINEL command.</returns>
    public Reply? Run(string name, byte[][] args) =>
        name == "SENTINEL" ? Ask(ArgumentParser.ToWord(args[0]), args[1..]) : null;

    private Reply Ask(string what, byte[][] args)
    {
        if (args is [var name] && Encoding.UTF8.GetString(name) != service)
            return what == "GET-MASTER-ADDR-BY-NAME"
                ? Reply.NullArray
                : Reply.Error("ERR No such master with that name");
        var now = node.Current;
        var primary = Primary(now);
        var hasLostMaster =
            node.IsIsolated || (primary is not null && !IsThere(primary) && now.Partitions[0].IsBlocked);
        if (hasLostMaster && Abstain(what, args.Length) is { } abstention)
            return abstention;
        var nodes = now.Nodes.Where(n => n.Redis is not null).ToArray();
        var replicas = nodes.Where(n => n.Roles.Contains(NodeInfo.DataRole) && n.Node != primary?.Node).ToArray();
        var others = nodes.Where(n => n.Node != node.Self).ToArray();
        switch (what, args.Length)
        {
            case ("GET-MASTER-ADDR-BY-NAME", 1):
                // During a failover, direct clients to this node, which holds their requests for the next primary.
                var goal = IsThere(primary) ? primary : nodes.FirstOrDefault(n => n.Node == node.Self);
                return goal is null ? Reply.NullArray : Reply.Array([.. AddressOf(goal.Redis!).Select(Reply.Bulk)]);
            case ("MASTERS", 0):
                return Reply.Array(primary is null ? [] : [Master(primary, replicas, others)]);
            case ("MASTER", 1):
                return primary is null
                    ? Reply.Error("ERR No such master with that name")
                    : Master(primary, replicas, others);
            case ("REPLICAS" or "SLAVES", 1):
                return Reply.Array([
                    .. replicas.Select(n => Describe(n, n.Redis!.Authority, "slave", Following(primary))),
                ]);
            case ("SENTINELS", 1):
                return Reply.Array([.. others.Select(n => Describe(n, n.Node.Value, "sentinel"))]);
            default:
                return Reply.Error(
                    $"ERR unknown subcommand or wrong number of arguments for '{what.ToLowerInvariant()}'"
                );
        }
    }

    /// <summary>
    /// The replies that make a client ask the next Sentinel. node-redis would keep asking one that reports the master as down, and
    /// redis-py would pass an error of <c>MASTERS</c> on to the application.
    /// </summary>
    private Reply? Abstain(string what, int arguments) =>
        (what, arguments) switch
        {
            ("GET-MASTER-ADDR-BY-NAME", 1) => Reply.NullArray,
            ("MASTERS", 0) => Reply.Array(),
            ("MASTER" or "REPLICAS" or "SLAVES", 1) => Reply.Error(
                $"MASTERDOWN {node.Self} cannot reach the master: ask another Sentinel"
            ),
            _ => null,
        };

    private Reply Master(NodeView primary, NodeView[] replicas, NodeView[] others) =>
        Describe(
            primary,
            service,
            "master",
            ["num-slaves", $"{replicas.Length}", "num-other-sentinels", $"{others.Length}", "quorum", "1"]
        );

    private static string[] Following(NodeView? primary)
    {
        var address = primary?.Redis is { } redis ? AddressOf(redis) : ["?", "0"];
        return
        [
            "master-host",
            address[0],
            "master-port",
            address[1],
            "master-link-status",
            IsThere(primary) ? "ok" : "err",
        ];
    }

    private static Reply Describe(NodeView node, string name, string kind, params string[] more)
    {
        var (address, flags) = (AddressOf(node.Redis!), IsThere(node) ? kind : $"{kind},s_down,disconnected");
        string[] facts = ["name", name, "ip", address[0], "port", address[1], "runid", node.Node.Value, "flags", flags];
        return Reply.Map([.. facts.Concat(more).Select(Reply.Bulk)]);
    }

    private static string[] AddressOf(Uri redis) => [redis.DnsSafeHost, $"{redis.Port}"];

    private static bool IsThere(NodeView? node) => node is { Reachability: "reachable" };

    private NodeView? Primary(NodeSnapshot now) =>
        now.Partitions is [var first, ..] && node.Sites?.Describe().Following is null
            ? now.Nodes.FirstOrDefault(n => n.Node == first.Primary && n.Redis is not null)
            : null;
}
