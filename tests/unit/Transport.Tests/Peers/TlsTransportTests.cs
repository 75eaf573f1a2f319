using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting.Logging;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Failover.Transport.Tests.Peers;

/// <summary>Actor systems that speak TLS over real sockets: a node, and others that it can or cannot accept.</summary>
public sealed class TlsTransportTests : IDisposable
{
    private const string OfTheEngine = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    private readonly TestCertificates _ours = new();
    private readonly FakeLogCollector _log;
    private readonly Channel<string> _logged = Channel.CreateUnbounded<string>();
    private readonly List<ActorSystem> _systems = [];
    private readonly ActorSystem _node;

    public TlsTransportTests()
    {
        _log = FakeLogCollector.Create(new() { OutputSink = line => _logged.Writer.TryWrite(line) });
        _node = Start(_ours.Pkcs12());
    }

    public void Dispose()
    {
        foreach (var system in _systems)
            system.Dispose();
        _ours.Dispose();
    }

    /// <summary>The other one has the engine's own transport, as nodes of an earlier release have.</summary>
    [Fact]
    public async Task Large_and_small_messages_arrive_whole_from_both_transports()
    {
        var other = Start(
            _ours.Pkcs12(),
            $"transport-class = \"{OfTheEngine}\", ssl.suppress-validation = on, send-buffer-size = 16 MiB"
        );
        var large = new byte[8 * 1024 * 1024];
        Random.Shared.NextBytes(large);
        object[] messages = [1, large, .. Enumerable.Range(2, 300).Cast<object>()];

        foreach (var (from, to) in new[] { (_node, other), (other, _node) })
        {
            var echo = await EchoOn(to, from);
            using var inbox = Inbox.Create(from);
            foreach (var message in messages)
                echo.Tell(message, inbox.Receiver);

            foreach (var message in messages)
            {
                var received = inbox.Receive(Soon);
                Assert.True(
                    message is byte[] bytes ? bytes.AsSpan().SequenceEqual((byte[])received) : message.Equals(received)
                );
            }
        }
    }

    [Fact]
    public async Task A_node_with_an_expired_certificate_is_refused_by_name_once_and_ends_nobody()
    {
        var expired = Start(_ours.Pkcs12(days: -3));

        await FailToReach(_node, expired);
        await FailToReach(expired, _node);
        // The caller may see the refusal before the node has logged it.
        while (!Said("an incoming connection was rejected: its certificate expired").Any())
            await _logged.Reader.ReadAsync().AsTask().WaitAsync(Soon);

        Assert.Single(Said($"127.0.0.1:{PortOf(expired)}: it cannot be reached: its certificate expired on"));
        Assert.Single(Said("127.0.0.1: an incoming connection was rejected: its certificate expired on"));
        Assert.False(_node.WhenTerminated.IsCompleted);
    }

    [Fact]
    public async Task A_node_of_another_authority_is_refused()
    {
        using var theirs = new TestCertificates("a stranger");
        var stranger = Start(theirs.Pkcs12());

        await FailToReach(_node, stranger);

        Assert.Single(Said("its certificate was issued by 'a stranger', which is not trusted"));
    }

    [Fact]
    public async Task Nodes_with_a_Kubernetes_Secret_trust_the_intermediate_CA_in_it()
    {
        using var intermediate = new TestCertificates("intermediate", _ours);
        var (secret, noPassword) = (intermediate.Secret(), "ssl.certificate.password = \"\"");
        var (first, second) = (Start(secret, noPassword), Start(secret, noPassword));

        await EchoOn(second, first);
        await FailToReach(first, _node);

        Assert.NotEmpty(Said("its certificate was issued by 'the authority', which is not trusted"));
    }

    /// <summary>A program that answers at the port of a node that is gone.</summary>
    [Theory]
    [InlineData("HTTP/1.1 400 Bad Request\r\n\r\n")]
    [InlineData("")]
    public async Task Something_else_at_the_port_of_a_node_ends_nobody(string answer)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var port = ((IPEndPoint)other.LocalEndpoint).Port;
        var serving = Task.Run(async () =>
        {
            while (true)
            {
                using var client = await other.AcceptSocketAsync();
                await client.SendAsync(System.Text.Encoding.ASCII.GetBytes(answer));
            }
        });

        await FailToReach(_node, port);

        Assert.Single(Said($"127.0.0.1:{port}: it cannot be reached"));
        Assert.False(_node.WhenTerminated.IsCompleted);
        other.Stop();
        await Assert.ThrowsAnyAsync<Exception>(() => serving);
    }

    [Fact]
    public async Task With_its_host_in_question_a_certificate_must_name_it()
    {
        var strict = Start(_ours.Pkcs12(), "ssl.validate-certificate-hostname = on");
        var elsewhere = Start(_ours.Pkcs12("db.example"));

        await EchoOn(_node, strict);
        await FailToReach(strict, elsewhere);

        Assert.Single(Said("its certificate is for db.example, not for 127.0.0.1"));
    }

    [Fact]
    public void A_certificate_that_cannot_be_read_is_named()
    {
        var failed = Assert.ThrowsAny<Exception>(() => Start("/nowhere/node.pfx"));

        Assert.Contains("certificate.path (/nowhere/node.pfx) cannot be used", $"{failed}");
    }

    [Fact]
    public void A_certificate_without_a_CA_does_not_fall_back_to_the_machines_trust_store()
    {
        var alone = _ours.Pem(Path.Combine(_ours.Folder, "node.pem"));

        var failed = Assert.ThrowsAny<Exception>(() => Start(alone, "ssl.certificate.password = \"\""));

        Assert.Contains("it comes with no CA", $"{failed}");
    }

    private IEnumerable<string> Said(string text) =>
        _log.GetSnapshot().Select(r => r.Message).Where(m => m.Contains(text, StringComparison.Ordinal));

    private static Task FailToReach(ActorSystem from, ActorSystem to) => FailToReach(from, PortOf(to));

    /// <summary>Tries several times: the engine leaves an address alone for a while after each failure.</summary>
    private static async Task FailToReach(ActorSystem from, int port)
    {
        var target = from.ActorSelection($"akka.ssl.tcp://tls@127.0.0.1:{port}/user/echo");
        for (var i = 0; i < 4; i++)
            await Assert.ThrowsAsync<ActorNotFoundException>(() => target.ResolveOne(TimeSpan.FromMilliseconds(500)));
    }

    private static async Task<IActorRef> EchoOn(ActorSystem system, ActorSystem seenFrom)
    {
        system.ActorOf(Props.Create(() => new Echo()), "echo");
        var path = $"akka.ssl.tcp://tls@127.0.0.1:{PortOf(system)}/user/echo";
        return await seenFrom.ActorSelection(path).ResolveOne(Soon);
    }

    private static int PortOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress.Port!.Value;

    private ActorSystem Start(string certificate, string transport = "")
    {
        var config = ConfigurationFactory.ParseString(
            $$"""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              actor.provider = remote
              remote.retry-gate-closed-for = 100 ms
              remote.dot-netty.tcp {
                hostname = "127.0.0.1", port = 0, enable-ssl = on
                ssl.certificate { path = "{{certificate}}", password = {{TestCertificates.Password}} }
                {{transport}}
              }
            }
            """
        );
        var loggers = LoggerFactory.Create(l => l.AddProvider(new FakeLoggerProvider(_log)));
        var system = ActorSystem.Create(
            "tls",
            ActorSystemSetup.Create(
                BootstrapSetup.Create().WithConfig(config.WithFallback(ReferenceConfig.Value)),
                new LoggerFactorySetup(loggers)
            )
        );
        _systems.Add(system);
        return system;
    }

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }
}
