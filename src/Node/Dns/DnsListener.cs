using System.Net;
using System.Net.Sockets;
using Failover.Transport.Sockets;

namespace Failover.Node.Dns;

/// <summary>Serves DNS queries over UDP, on the HTTP host (<c>failover.dns.port</c>).</summary>
/// <param name="open">Called once the node has started.</param>
internal sealed partial class DnsListener(NodeSettings settings, Func<DnsAnswers> open, ILogger<DnsListener> log)
    : BackgroundService
{
    private Socket? _socket;

    /// <exception cref="SettingsException">The port cannot be bound.</exception>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        var address = new IPEndPoint(ListenHost.Resolve("http", settings.Http.Host), settings.DnsPort);
        _socket = ListeningSocket.For(address.Address, SocketType.Dgram);
        try
        {
            _socket.Bind(address);
        }
        catch (SocketException taken)
        {
            throw new SettingsException($"failover.dns.port, {settings.DnsPort}, cannot be used: {taken.Message}");
        }

        return base.StartAsync(cancellationToken);
    }

    public override void Dispose()
    {
        _socket?.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var answers = open();
        var packet = new byte[DnsAnswers.MaxPacket];
        var anybody = new IPEndPoint(
            _socket!.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any,
            0
        );
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                var received = await _socket.ReceiveFromAsync(packet, anybody, stoppingToken);
                if (answers.Answer(packet.AsSpan(0, received.ReceivedBytes)) is { } answer)
                    await _socket.SendToAsync(answer, received.RemoteEndPoint, stoppingToken);
            }
            catch (SocketException failed)
            {
                // Only this client is affected: it is unreachable, or its packet was too large.
                LogFailed(failed.Message);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "failed to answer a DNS query: {Reason}")]
    private partial void LogFailed(string reason);
}
