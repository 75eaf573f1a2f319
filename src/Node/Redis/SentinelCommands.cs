using System.Text;
using Failover.Redis.Protocol;
using Failover.Redis.Server;

namespace Failover.Node.Redis;

/// <summary>Tells clients that were made for Redis Sentinel where the primary of partition 0 is, and when that changes.</summary>
/// <remarks>They know it as <c>failover.service.name</c>, and by no other name: news would not reach a client that asks for another one.</remarks>
internal sealed class SentinelCommands(INodeService node, string service, PubSub pubSub)
{
    private static readonly byte[] Switch = "+switch-master"u8.ToArray();

    private readonly Lock _gate = new();
    private IDisposable? _following;

    /// <summary>The last primary that clients were told of.</summary>
    private Uri? _primary;

    /// <returns>Null if it is no such command.</returns>
    public Reply? Run(string name, byte[][] args)
    {
        if (name is "SUBSCRIBE" or "PSUBSCRIBE")
            Follow();
        return name == "SENTINEL" ? Ask(Words.ToWord(args[0]), args[1..]) : null;
    }

    /// <summary>From now on those who listen are told of a new primary.</summary>
    private void Follow()
    {
        lock (_gate)
        {
            if (_following is not null)
                return;
            _primary = Primary()?.Redis;
            _following = node.Observe(happened =>
            {
                if (happened.Kind is "view" or "membership")
                    Look();
            });
        }
    }

    private void Look()
    {
        lock (_gate)
        {
            if (Primary() is not { Redis: { } now } || now == _primary)
                return;
            var text = string.Join(' ', [service, .. AddressOf(_primary ?? now), .. AddressOf(now)]);
            _primary = now;
            pubSub.Deliver(Switch, Encoding.UTF8.GetBytes(text));
        }
    }

    private Reply Ask(string what, byte[][] args)
    {
        if (args is [var name] && Encoding.UTF8.GetString(name) != service)
            return what == "GET-MASTER-ADDR-BY-NAME"
                ? Reply.NullArray
                : Reply.Error("ERR No such master with that name");
        var primary = Primary();
        var nodes = node.Current.Nodes.Where(n => n.Redis is not null).ToArray();
        var replicas = nodes.Where(n => n.Roles.Contains(NodeInfo.DataRole) && n.Node != primary?.Node).ToArray();
        var others = nodes.Where(n => n.Node != node.Self).ToArray();
        switch (what, args.Length)
        {
            case ("GET-MASTER-ADDR-BY-NAME", 1):
                // While the primary is gone its clients are better off here: any node takes their requests.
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

    private NodeView? Primary() =>
        node.Current is { Partitions: [var first, ..] } now && node.Sites?.Describe().Following is null
            ? now.Nodes.FirstOrDefault(n => n.Node == first.Primary && n.Redis is not null)
            : null;
}
