using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Failover.Messages;
using Failover.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace Failover.Transport.Tests.Tls;

/// <summary>Certificates from an intermediate CA, on connections that could resume an earlier TLS session.</summary>
public sealed class ReconnectTests : IDisposable
{
    private const string Host = "localhost";

    private readonly TemporaryDirectory _directory = new();
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(30));
    private readonly SslStreamCertificateContext _certificate;

    public ReconnectTests()
    {
        using var root = Issue("root", null);
        using var intermediate = Issue("intermediate", root);
        var leaf = Issue(Host, intermediate);
        using var key = leaf.GetECDsaPrivateKey()!;
        X509Certificate2Collection chain = [leaf, intermediate, root];
        File.WriteAllLines(_directory["node.pem"], [chain.ExportCertificatePems(), key.ExportPkcs8PrivateKeyPem()]);
        File.WriteAllText(_directory["ca.pem"], root.ExportCertificatePem());
        _certificate = SslStreamCertificateContext.Create(leaf, chain, offline: true);
    }

    public void Dispose()
    {
        _directory.Dispose();
        _timeout.Dispose();
    }

    [Fact]
    public async Task Peers_accept_each_other_after_a_reconnect()
    {
        using var loop = new ActorLoop("peers", failure => Assert.Fail($"{failure}"));
        var (client, server) = (Peer(), Peer());
        await Reconnect(
            s => Handshake(s, link => client.Dial(link, Host, _timeout.Token)),
            s => Handshake(s, link => server.Admit(link, _timeout.Token))
        );

        async Task<Stream> Handshake(Socket socket, Func<LoopSocket, Task> secure)
        {
            var link = new LoopSocket(socket, loop);
            await secure(link);
            return link.Secured!;
        }
    }

    [Fact]
    public Task An_https_client_accepts_the_server_after_a_reconnect()
    {
        var client = CertificateCheck.Of(_directory["ca.pem"]).ForClient();
        client.TargetHost = Host;
        var server = new SslServerAuthenticationOptions { ServerCertificateContext = _certificate };
        return Reconnect(
            s => Secure(s, tls => tls.AuthenticateAsClientAsync(client, _timeout.Token)),
            s => Secure(s, tls => tls.AuthenticateAsServerAsync(server, _timeout.Token))
        );
    }

    private async Task Reconnect(Func<Socket, Task<Stream>> dial, Func<Socket, Task<Stream>> admit)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        for (byte connection = 1; connection <= 3; connection++)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(listener.LocalEndpoint);
            using var accepted = await listener.AcceptSocketAsync();
            var ends = await Task.WhenAll(dial(socket), admit(accepted));
            await using Stream client = ends[0],
                server = ends[1];

            // The client receives its session ticket with the first read.
            var received = new byte[1];
            await server.WriteAsync(new[] { connection });
            await client.ReadExactlyAsync(received, _timeout.Token);
            Assert.Equal(connection, received[0]);
        }
    }

    private PeerTls Peer() =>
        new(
            ConfigurationFactory.ParseString($"certificate {{ path = \"{_directory["node.pem"]}\", password = \"\" }}"),
            TimeProvider.System,
            NullLogger.Instance
        );

    private static async Task<Stream> Secure(Socket socket, Func<SslStream, Task> authenticate)
    {
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await authenticate(stream);
        return stream;
    }

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(name != Host, false, 0, true));
        if (issuer is null)
            return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var issued = request.Create(issuer, issuer.NotBefore, issuer.NotAfter, RandomNumberGenerator.GetBytes(8));
        return issued.CopyWithPrivateKey(key);
    }
}
