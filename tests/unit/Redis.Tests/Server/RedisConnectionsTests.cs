using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Failover.Messages;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Failover.Redis.Tests.Server;

public sealed class PlainRedisTests() : RedisConnectionsTests(hasTls: false);

public sealed class TlsRedisTests() : RedisConnectionsTests(hasTls: true);

/// <summary>The exact bytes that clients send and receive over real connections.</summary>
public abstract class RedisConnectionsTests(bool hasTls) : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly FakeLogCollector _log = new();
    private readonly TestServer _redis = new();
    private readonly TestCertificates _certificates = new();
    private WebApplication _server = null!;

    private sealed class OnLoop(ActorLoop loop) : IConnectionListenerFactory
    {
        public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken) =>
            ValueTask.FromResult<IConnectionListener>(new LoopListener((IPEndPoint)endpoint, loop));
    }

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(new FakeLoggerProvider(_log)).SetMinimumLevel(LogLevel.Error);
        builder.WebHost.ConfigureKestrel(s => s.Listen(IPAddress.Loopback, 0, on => on.Run(Serve)));
        builder.Services.AddSingleton<IConnectionListenerFactory>(new OnLoop(_redis.Loop));
        _server = builder.Build();
        await _server.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _redis.Dispose();
        _certificates.Dispose();
    }

    [Theory]
    [InlineData("SET a 1~SET a 2~GET a~GET b~SET b 3~GET b~QUIT~", "+OK~+OK~$1~2~$-1~+OK~$1~3~+OK~")]
    [InlineData("*2~$3~GET~$1~a~*1~$x~PING~", "$-1~-ERR Protocol error: invalid bulk length~")]
    [InlineData("SET a 1~QUIT~SET a 2~", "+OK~+OK~")]
    [InlineData("*1~$2147483647~", "-ERR Protocol error: invalid bulk length~")]
    [InlineData("*2147483648~", "-ERR Protocol error: invalid multibulk length~")]
    [InlineData(
        "SET a \"b \\x41\\n\"~GET 'a'~GET \"a~",
        "+OK~$4~b A\n~-ERR Protocol error: unbalanced quotes in request~"
    )]
    [InlineData("POST / HTTP/1.1~Host: a~~SET a 1~", "-ERR Protocol error: this is no HTTP port~")]
    [InlineData(
        "GET / HTTP/1.1~Host: a~~",
        "-ERR wrong number of arguments for 'get' command~-ERR Protocol error: this is no HTTP port~"
    )]
    public async Task Answers_come_in_order_until_the_client_has_to_leave(string sent, string received)
    {
        using var client = await Connect(sent);
        using var reader = new StreamReader(client.Stream);

        var all = await reader.ReadToEndAsync().WaitAsync(Timeout);
        Assert.Equal(received, all.Replace("\r\n", "~", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("SUBSCRIBE +switch-master~", "*3", "+switch-master")]
    [InlineData("HELLO 3~PSUBSCRIBE +sw*~", ">4", "+switch-master")]
    public async Task A_subscriber_is_told_of_a_new_primary(string sent, string kind, string channel)
    {
        _redis.Node.Topology = Topologies.Of(["app1"], Topologies.All);
        _redis.Connections.Refresh();
        using var client = await Connect(sent);
        using var reader = new StreamReader(client.Stream);
        while (await NextLine(reader) is not ("subscribe" or "psubscribe")) { }
        while (await NextLine(reader) != ":1") { }

        _redis.Node.Topology = Topologies.Of(["app2"], Topologies.All);
        _redis.Node.Raise(new NodeEvent("view", default, _redis.Node.Self, "app2 is primary"));

        Assert.Equal(kind, await NextLine(reader));
        while (await NextLine(reader) != channel) { }
        await NextLine(reader);
        Assert.Equal("data 127.0.0.1 7001 127.0.0.1 7002", await NextLine(reader));
    }

    [Fact]
    public async Task A_client_that_says_nothing_does_not_hold_up_the_server_and_one_that_breaks_off_is_no_error()
    {
        using var silent = await Connect("PING~");
        await silent.Stream.ReadExactlyAsync(new byte[7]);
        using (var hasty = await Connect("PING~"))
            hasty.Socket.Close(timeout: 0);

        // It would wait for its connections until this is over.
        using var maxWait = new CancellationTokenSource(Timeout);
        await _server.StopAsync(maxWait.Token);

        Assert.False(maxWait.IsCancellationRequested);
        Assert.Empty(_log.GetSnapshot());
    }

    [Fact]
    public async Task A_client_that_reads_late_gets_all_of_many_large_answers()
    {
        const int answers = 200;
        var value = new string('v', 100_000);
        _redis.Node.Put("large", $"\"{value}\"");
        using var client = await Connect(string.Concat(Enumerable.Repeat("GET large~", answers)) + "QUIT~");

        using var reader = new StreamReader(client.Stream);
        for (var i = 0; i < answers; i++)
        {
            Assert.Equal("$100000", await NextLine(reader));
            Assert.Equal(value, await NextLine(reader));
        }

        Assert.Equal("+OK", await NextLine(reader));
    }

    private static async Task<string> NextLine(StreamReader reader) =>
        await reader.ReadLineAsync().WaitAsync(Timeout) ?? throw new EndOfStreamException();

    private async Task Serve(ConnectionContext client)
    {
        if (hasTls)
        {
            var file = _certificates.Pem($"{_certificates.Folder}/{client.ConnectionId}.pem");
            var options = new SslServerAuthenticationOptions
            {
                ServerCertificate = X509Certificate2.CreateFromPemFile(file),
            };
            Assert.True(await ((LoopClient)client).TrySecure(options, CancellationToken.None));
        }

        await _redis.Connections.Serve(client);
    }

    private async Task<Client> Connect(string sent)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(_server.Urls.Single()).Port);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        if (hasTls)
        {
            var (tls, options) = (new SslStream(stream), CertificateCheck.Of(_certificates.AuthorityFile).ForClient());
            options.TargetHost = "127.0.0.1";
            await tls.AuthenticateAsClientAsync(options);
            stream = tls;
        }

        await stream.WriteAsync(Encoding.UTF8.GetBytes(sent.Replace("~", "\r\n", StringComparison.Ordinal)));
        return new Client(socket, stream);
    }

    private sealed record Client(Socket Socket, Stream Stream) : IDisposable
    {
        public void Dispose() => Stream.Dispose();
    }
}
