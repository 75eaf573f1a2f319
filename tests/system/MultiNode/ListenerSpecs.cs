using System.Net;
using System.Net.Sockets;

namespace Failover.MultiNode;

public sealed class ListenerSpecs
{
    private const string Credential = "a-credential-of-these-specs";

    [Fact]
    public async Task All_listeners_on_the_IPv6_wildcard_accept_IPv4_and_client_connections_have_keepalive()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Socket.OSSupportsIPv6, "needs Linux with IPv6");
        using var data = new TemporaryDirectory();
        var (http, redis, probe, remoting) = (FreePort.Take(), FreePort.Take(), FreePort.Take(), FreePort.Take());
        var node = await SingleNode.Start(
            "app1",
            data.Path,
            _ => { },
            $"failover.secret = {Credential}",
            $"failover.http.auth-token = {Credential}",
            "failover.http.host = *",
            $"failover.http.port = {http}",
            "failover.redis.host = \"::\"",
            $"failover.redis.port = {redis}",
            "failover.probe.host = \"::\"",
            $"failover.probe.port = {probe}",
            "akka.remote.dot-netty.tcp.hostname = \"::\"",
            "akka.remote.dot-netty.tcp.public-hostname = 127.0.0.1",
            $"akka.remote.dot-netty.tcp.port = {remoting}",
            $"akka.cluster.seed-nodes = [\"akka.tcp://failover@127.0.0.1:{remoting}\"]"
        );
        await using (node.App)
        {
            foreach (var port in (int[])[http, redis, probe, remoting])
            {
                using var client = new TcpClient(AddressFamily.InterNetwork);
                await client.ConnectAsync(IPAddress.Loopback, port);
                if (port == http || port == redis)
                    Assert.True(HasKeepAlive(port, ((IPEndPoint)client.Client.LocalEndPoint!).Port), $"port {port}");
            }
        }
    }

    /// <summary>The sixth column begins with the kind of the connection's timer, and 2 is keepalive.</summary>
    private static bool HasKeepAlive(int server, int client) =>
        File.ReadLines("/proc/net/tcp6")
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Any(row =>
                row[1].EndsWith($":{server:X4}", StringComparison.Ordinal)
                && row[2].EndsWith($":{client:X4}", StringComparison.Ordinal)
                && row[5].StartsWith("02:", StringComparison.Ordinal)
            );
}
