using Microsoft.AspNetCore.Builder;

namespace Failover.MultiNode;

/// <summary>A formation of one node, whose HTTP port and lifetime the spec controls.</summary>
internal static class SingleNode
{
    public static Task<RunningNode> Start(
        string name,
        string data,
        Action<WebApplicationBuilder> configure,
        params string[] settings
    )
    {
        var remoting = FreePort.Take();
        string[] own =
        [
            $"failover.node = {name}",
            $"failover.voters = [{name}]",
            $"failover.data-dir = \"{data}\"",
            $"akka.remote.dot-netty.tcp.port = {remoting}",
            $"akka.cluster.seed-nodes = [\"akka.tcp://failover@127.0.0.1:{remoting}\"]",
            "akka.cluster.roles = [data, monitor]",
        ];
        return RunningNode.Start([.. own, .. settings], configure);
    }
}
