using System.Net;
using System.Net.Sockets;
using Failover.Formation;
using Failover.Node.Configuration;
using Failover.Node.Hosting;

namespace Failover.Node.Tests.Hosting;

public sealed class WarmUpNodeTests
{
    [Theory]
    [InlineData("failover.probe.port")]
    [InlineData("failover.redis.port")]
    public async Task A_node_that_fails_to_start_leaves_nothing_running(string portSetting)
    {
        using var directory = new TemporaryDirectory();
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var remoting = DeveloperSettings.FreePort();
        string[] settings =
        [
            "failover.node=a",
            "failover.voters=[a]",
            $"failover.data-dir={directory["a"]}",
            "failover.huge-pages=off",
            "akka.cluster.roles=[data, monitor]",
            $"akka.remote.dot-netty.tcp.port={remoting}",
            $"akka.cluster.seed-nodes=[\"akka.tcp://failover@127.0.0.1:{remoting}\"]",
        ];

        var failure = await Assert.ThrowsAnyAsync<Exception>(() =>
            WarmUpNode.Start([.. settings, $"{portSetting}={((IPEndPoint)taken.LocalEndpoint).Port}"])
        );

        Assert.Contains("already in use", failure.Message, StringComparison.Ordinal);
        using var client = new TcpClient();
        await Assert.ThrowsAsync<SocketException>(() => client.ConnectAsync(IPAddress.Loopback, remoting));
    }
}
