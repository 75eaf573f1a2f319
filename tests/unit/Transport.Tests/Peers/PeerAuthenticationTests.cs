using System.Threading.Channels;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting.Logging;
using Failover.Messages;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Failover.Transport.Tests.Peers;

/// <summary>Actor systems on real sockets that do or do not know each other's secret.</summary>
public sealed class PeerAuthenticationTests : IDisposable
{
    private const string Old = "the-old-secret-of-these-tests";
    private const string New = "the-new-secret-of-these-tests";
    private const string AkkaTransport =
        "transport-class = \"Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote\"";
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);

    private readonly Channel<string> _logged = Channel.CreateUnbounded<string>();
    private readonly Channel<object> _received = Channel.CreateUnbounded<object>();
    private readonly List<ActorSystem> _systems = [];

    public void Dispose() => _systems.ForEach(system => system.Dispose());

    [Theory]
    [InlineData("", true)]
    [InlineData(New, true)]
    [InlineData("", false)]
    public async Task Nothing_passes_to_or_from_a_process_without_the_secret(string secret, bool strangerDials)
    {
        var (node, stranger) = (Start(With(Old)), Start(With(secret, isRequired: false)));

        Echo(from: strangerDials ? stranger : node, to: strangerDials ? node : stranger).Tell("stop");

        await Logged($"authentication failed: {PeerHandshake.NotSigned}");
        Assert.False(_received.Reader.TryRead(out _));
    }

    [Fact]
    public async Task A_peer_that_ignores_the_challenge_is_served_only_while_no_proof_is_required()
    {
        var older = Start(new(), AkkaTransport);

        Assert.Equal(1, await Echo(older, Start(With(Old, isRequired: false))).Ask(1, Soon));
        await Assert.ThrowsAsync<AskTimeoutException>(() =>
            Echo(older, Start(With(Old))).Ask(2, TimeSpan.FromSeconds(1))
        );

        Assert.Equal(1, await _received.Reader.ReadAsync());
        Assert.False(_received.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Nodes_at_different_steps_of_a_rotation_accept_each_other() =>
        Assert.Equal(1, await Echo(Start(With($"{Old} {New}")), Start(With($"{New} {Old}"))).Ask(1, Soon));

    [Fact]
    public async Task Once_proof_is_required_a_stranger_is_disconnected_and_a_member_is_not()
    {
        var authentication = With(Old, isRequired: false);
        var node = Start(authentication);
        var member = Echo(Start(With(Old, isRequired: false)), node);
        await member.Ask(1, Soon);
        await Echo(Start(new()), node).Ask(2, Soon);

        authentication.Update(authentication.Secrets, isRequired: true);

        Assert.Equal(3, await member.Ask(3, Soon));
        await Logged($"authentication failed: {PeerHandshake.NotSigned}");
    }

    [Theory]
    [InlineData(true, 1, true)]
    [InlineData(false, 1, false)] // Reflected.
    [InlineData(true, 2, false)] // Relayed from a connection to another address.
    public void A_proof_holds_for_one_role_address_and_challenge(bool byDialer, int port, bool isAccepted)
    {
        var acceptor = new PeerHandshake(With(Old), At(1), isDialer: false);
        var proof = new PeerHandshake(With(Old), At(port), byDialer).Receive(acceptor.Challenge());

        acceptor.Receive(proof);
        Assert.Equal(isAccepted, acceptor.Failure is null);

        acceptor.Challenge();
        acceptor.Receive(proof);
        Assert.Equal(PeerHandshake.NotSigned, acceptor.Failure);

        static Address At(int port) => new("tcp", "failover", "node-0", port);
    }

    private static PeerAuthentication With(string secrets, bool isRequired = true)
    {
        var authentication = new PeerAuthentication();
        authentication.Update(Secrets.Parse(secrets), isRequired);
        return authentication;
    }

    private static ActorSelection Echo(ActorSystem from, ActorSystem to) =>
        from.ActorSelection($"{((ExtendedActorSystem)to).Provider.DefaultAddress}/user/echo");

    private async Task Logged(string text) =>
        await _logged
            .Reader.ReadAllAsync()
            .FirstAsync(line => line.Contains(text, StringComparison.Ordinal))
            .AsTask()
            .WaitAsync(Soon);

    private ActorSystem Start(PeerAuthentication authentication, string transport = "")
    {
        var config = ConfigurationFactory.ParseString(
            $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp {
              connection-timeout = 10 s
              {{transport}}
            }
            """
        );
        var log = FakeLogCollector.Create(new() { OutputSink = line => _logged.Writer.TryWrite(line) });
        var system = ActorSystem.Create(
            "peer",
            ActorSystemSetup.Create(
                BootstrapSetup.Create().WithConfig(config.WithFallback(ReferenceConfig.Value)),
                new LoggerFactorySetup(LoggerFactory.Create(l => l.AddProvider(new FakeLoggerProvider(log)))),
                authentication
            )
        );
        system.ActorOf(Props.Create(() => new EchoActor(_received.Writer)), "echo");
        _systems.Add(system);
        return system;
    }

    private sealed class EchoActor : ReceiveActor
    {
        public EchoActor(ChannelWriter<object> received) =>
            ReceiveAny(message =>
            {
                received.TryWrite(message);
                Sender.Tell(message);
            });
    }
}
