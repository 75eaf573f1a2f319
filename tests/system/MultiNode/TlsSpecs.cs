using System.Net;
using System.Net.Sockets;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.MultiNode;

/// <summary>Mutual TLS between nodes, without a secret.</summary>
public sealed class TlsSpecs : MultiNodeSpec
{
    [Fact]
    public async Task A_formation_bootstraps_and_fails_over()
    {
        using var certificates = new TestCertificates();
        await using var formation = await StartFormation(WithTls(certificates));
        await formation.Put("monitor1", "before", "1");
        var (primary, standby, epoch) = (formation.Primary, formation.Standby, formation.View.Epoch);

        await formation.Kill(primary);
        await formation.ExpectEpochAfter(epoch);
        await formation.Put("monitor1", "after", "2");

        Assert.Equal(standby, formation.Primary);
        Assert.Equal("1", await formation.Get("monitor1", "before"));
    }

    [Fact]
    public async Task Adding_tls_keeps_the_data_and_closes_the_heartbeat_port()
    {
        await using var open = await StartFormation();
        await open.Put("monitor1", "before", "1");
        var epoch = open.View.Epoch;
        await Task.WhenAll(open.Names.Select(open.Kill));
        using var certificates = new TestCertificates();
        await using var secured = await StartFormation(WithTls(certificates));
        await Task.WhenAll(secured.Names.Select(secured.Kill));
        foreach (var node in open.Names)
        {
            secured.LoseDisk(node);
            Directory.Move(open.DirectoryOf(node), secured.DirectoryOf(node));
        }

        await secured.StartAll();
        await secured.ExpectEpochAfter(epoch);

        Assert.Equal("1", await secured.Get("monitor1", "before"));
        await AssertRefusesPlaintext(secured["monitor1"]);
    }

    private static FormationPlan WithTls(TestCertificates certificates) =>
        new FormationPlan().With(
            "akka.remote.dot-netty.tcp.enable-ssl = on",
            $"akka.remote.dot-netty.tcp.ssl.certificate.path = \"{certificates.Pkcs12()}\"",
            $"akka.remote.dot-netty.tcp.ssl.certificate.password = {TestCertificates.Password}"
        );

    /// <summary>Sends a valid frame, after which an open heartbeat port would keep the connection.</summary>
    private static async Task AssertRefusesPlaintext(RunningNode node)
    {
        var context = node.App.Services.GetRequiredService<NodeHost>().Actors.Context;
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        using var outsider = new TcpClient();
        await outsider.ConnectAsync(IPAddress.Loopback, context.Directory.Find(context.Self)!.ProbePort, timeout.Token);
        var stream = outsider.GetStream();

        await stream.WriteAsync(
            HeartbeatCodec.Encode(new LeaseResponses(new("app1"), Instant.Zero, [])),
            timeout.Token
        );

        // Closed, or reset because the frame was not read.
        var end = await Record.ExceptionAsync(async () =>
            Assert.Equal(0, await stream.ReadAsync(new byte[1], timeout.Token))
        );
        Assert.True(end is null or IOException, $"{end}");
    }
}
