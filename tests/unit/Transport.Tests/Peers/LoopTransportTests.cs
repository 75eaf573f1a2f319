using Akka.Actor;
using Akka.Configuration;

namespace Failover.Transport.Tests.Peers;

/// <summary>Two actor systems over real sockets: one with the transport that the reference names, one with Akka.NET's own, as the console has it.</summary>
public sealed class LoopTransportTests : IDisposable
{
    private const int Messages = 500;
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);

    private readonly ActorSystem _node = Start("node", ReferenceConfig.Value);
    private readonly ActorSystem _console = Start("console", Config.Empty);

    public void Dispose()
    {
        _console.Dispose();
        _node.Dispose();
    }

    [Fact]
    public async Task Messages_arrive_whole_and_in_their_order_in_both_directions()
    {
        foreach (var (from, to) in new[] { (_console, _node), (_node, _console) })
        {
            var echo = await EchoOn(to, from);
            using var inbox = Inbox.Create(from);

            for (var i = 0; i < Messages; i++)
                echo.Tell(i, inbox.Receiver);

            Assert.Equal(
                Enumerable.Range(0, Messages),
                Enumerable.Range(0, Messages).Select(_ => inbox.Receive(Soon)).Cast<int>()
            );
        }
    }

    /// <summary>The kernel takes them in pieces: what does not fit waits for room.</summary>
    [Fact]
    public async Task Large_messages_pass_between_small_ones()
    {
        var echo = await EchoOn(_console, _node);
        var large = new byte[8 * 1024 * 1024];
        Random.Shared.NextBytes(large);
        using var inbox = Inbox.Create(_node);

        object[] messages = [1, large, 2];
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

    [Fact]
    public async Task A_connection_that_breaks_is_made_anew()
    {
        var echo = await EchoOn(_node, _console);
        var address = AddressOf(_node);
        await _node.Terminate();
        using var next = Start("node", Port(address.Port!.Value).WithFallback(ReferenceConfig.Value));

        next.ActorOf(Props.Create(() => new Echo()), "echo");

        Assert.Equal("again", await AskUntilAnswered(_console.ActorSelection(echo.Path), "again"));
    }

    private static async Task<object> AskUntilAnswered(ActorSelection to, object message)
    {
        while (true)
        {
            try
            {
                return await to.Ask(message, TimeSpan.FromSeconds(1));
            }
            catch (AskTimeoutException)
            {
                // Sent before the new one listened, or while its address was left alone.
            }
        }
    }

    private static async Task<IActorRef> EchoOn(ActorSystem system, ActorSystem seenFrom)
    {
        var echo = system.ActorOf(Props.Create(() => new Echo()), "echo");
        var path = new RootActorPath(AddressOf(system)) / "user" / echo.Path.Name;
        return await seenFrom.ActorSelection(path).ResolveOne(Soon);
    }

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private static Config Port(int port) =>
        ConfigurationFactory.ParseString($"akka.remote.dot-netty.tcp.port = {port}");

    private static ActorSystem Start(string name, Config config) =>
        ActorSystem.Create(
            name,
            ConfigurationFactory
                .ParseString(
                    """
                    akka {
                      loglevel = OFF
                      stdout-loglevel = OFF
                      actor.provider = remote
                      remote.retry-gate-closed-for = 1 s
                      remote.dot-netty.tcp { hostname = "127.0.0.1", maximum-frame-size = 16 MiB }
                    }
                    """
                )
                .WithFallback(config)
                .WithFallback(Port(0))
        );

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }
}
