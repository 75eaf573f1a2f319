using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Failover.Messages;
using Failover.Transport.Sockets;

namespace Failover.Transport.Tests.Clients;

/// <summary>A client with TLS, served on the event loop by a protocol that echoes its input.</summary>
public sealed class LoopClientTests : IDisposable
{
    private readonly ConcurrentQueue<Exception> _failures = new();
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(60));
    private readonly TestCertificates _certificates = new();
    private readonly TcpClient _client = new() { NoDelay = true, ReceiveBufferSize = 64 << 10 };
    private readonly ActorLoop _loop;
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private LoopSocket _link = null!;

    public LoopClientTests()
    {
        _loop = new ActorLoop("clients", _failures.Enqueue);
        _listener.Start();
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task A_client_that_reads_only_after_sending_everything_gets_every_byte(SslProtocols version)
    {
        var (tls, server) = await Connect(version);
        var sent = RandomNumberGenerator.GetBytes(12 << 20);
        var served = Serve(server);

        var random = new Random(1);
        for (int at = 0, length; at < sent.Length; at += length)
        {
            length = Math.Min(sent.Length - at, random.Next(1, 1 << random.Next(1, 19)));
            await tls.WriteAsync(sent.AsMemory(at, length), _timeout.Token);
        }

        await tls.ShutdownAsync();

        using var received = new MemoryStream();
        await tls.CopyToAsync(received, _timeout.Token);
        Assert.True(sent.AsSpan().SequenceEqual(received.ToArray()), $"{received.Length} bytes came back");
        await served;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_departure_is_seen_before_the_loop_reads_it(bool sendsCloseNotify)
    {
        var (tls, server) = await Connect();
        await using var disposed = server;
        Assert.False(server.IsEnding);

        if (sendsCloseNotify)
            await tls.ShutdownAsync();
        _client.Client.Shutdown(SocketShutdown.Send);

        while (!server.IsEnding)
            await Task.Delay(1, _timeout.Token);
    }

    [Fact]
    public async Task A_short_last_reply_that_finds_the_socket_full_arrives_when_the_client_reads()
    {
        var (tls, server) = await Connect();
        _link.Socket.SendBufferSize = 4096;
        var sent = new List<byte>();
        for (var isFull = false; !isFull; _loop.Run(() => isFull = _link.HasUnsent))
        {
            var reply = RandomNumberGenerator.GetBytes(1000);
            _loop.Run(() => sent.AddRange(reply[..server.Send(reply)]));
        }

        var received = new byte[sent.Count];
        await tls.ReadExactlyAsync(received, _timeout.Token);
        _loop.Run(server.Close);

        Assert.Equal(sent, received);
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task A_close_notify_in_the_same_read_as_a_request_ends_the_connection(SslProtocols version)
    {
        var (tls, server) = await Connect(version);
        await tls.WriteAsync("ping"u8.ToArray());
        await tls.ShutdownAsync();

        var served = Serve(server);

        using var reader = new StreamReader(tls);
        Assert.Equal("ping", await reader.ReadToEndAsync(_timeout.Token));
        await served;
    }

    [Fact]
    public async Task The_rest_of_a_record_that_exceeds_the_buffer_is_reported_as_buffered()
    {
        var (tls, _) = await Connect();
        await tls.WriteAsync("ping"u8.ToArray());
        Assert.True(_link.Socket.Poll(TimeSpan.FromSeconds(20), SelectMode.SelectRead));

        var counts = new List<int>();
        _loop.Run(() =>
        {
            while (_link.HasBuffered)
                counts.Add(_link.Receive(new byte[3], out _));
        });

        Assert.Equal([3, 1], counts);
    }

    [Fact]
    public async Task A_corrupt_record_closes_the_connection()
    {
        var (tls, server) = await Connect();
        var served = Serve(server);
        await tls.WriteAsync("ping"u8.ToArray());
        await tls.ReadExactlyAsync(new byte[4], _timeout.Token);

        _client.Client.Send([23, 3, 3, 0, 32, .. new byte[32]]);

        await served.WaitAsync(_timeout.Token);
    }

    [Theory]
    [InlineData("PING\r\n", false)]
    [InlineData("", true)]
    public async Task A_client_without_TLS_fails_the_handshake_and_a_silent_one_does_not_delay_a_stop(
        string sent,
        bool stops
    )
    {
        await using var server = await Accept();
        using var stopping = new CancellationTokenSource();
        var handshake = server.TrySecure(ServerOptions(), stopping.Token);

        _client.Client.Send(System.Text.Encoding.ASCII.GetBytes(sent));
        if (stops)
            await stopping.CancelAsync();

        Assert.False(await handshake.WaitAsync(TimeSpan.FromSeconds(8)));
    }

    public void Dispose()
    {
        _client.Dispose();
        _listener.Dispose();
        _link.Dispose();
        _loop.Dispose();
        _certificates.Dispose();
        _timeout.Dispose();
        Assert.Empty(_failures);
    }

    private static async Task Serve(LoopClient client)
    {
        await using (client)
            await client.Run(new Echo(client));
    }

    private SslServerAuthenticationOptions ServerOptions() =>
        new()
        {
            ServerCertificate = X509Certificate2.CreateFromPemFile(
                _certificates.Pem($"{_certificates.Folder}/node.pem")
            ),
        };

    private async Task<LoopClient> Accept()
    {
        await _client.ConnectAsync((IPEndPoint)_listener.LocalEndpoint);
        _link = new LoopSocket(await _listener.AcceptSocketAsync(_timeout.Token), _loop);
        return new LoopClient(_link, _loop);
    }

    private async Task<(SslStream Client, LoopClient Server)> Connect(SslProtocols version = SslProtocols.None)
    {
        var server = await Accept();
        var handshake = server.TrySecure(ServerOptions(), _timeout.Token);
        var options = CertificateCheck.Of(_certificates.AuthorityFile).ForClient();
        (options.TargetHost, options.EnabledSslProtocols) = ("127.0.0.1", version);
        var tls = new SslStream(_client.GetStream());
        await tls.AuthenticateAsClientAsync(options, _timeout.Token);
        Assert.True(await handshake);
        return (tls, server);
    }

    private sealed class Echo(IClientLink link) : IClientProtocol
    {
        private readonly ArrayBufferWriter<byte> _received = new();
        private int _sent;
        private bool _hasEnded;

        public void Received(ReadOnlySpan<byte> bytes)
        {
            _received.Write(bytes);
            link.IsReading = !(_hasEnded = bytes.IsEmpty);
            Writable();
        }

        public void Writable()
        {
            _sent += link.Send(_received.WrittenSpan[_sent..]);
            if (_hasEnded && _sent == _received.WrittenCount)
                link.Close();
        }

        public void Broken() => link.Close();
    }
}
