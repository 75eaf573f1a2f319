using System.Net;
using System.Net.Sockets;

namespace Failover.Transport.Sockets;

/// <summary>The socket options that all of a node's listeners share.</summary>
internal static class ListeningSocket
{
    // Redis' defaults: a vanished client is dropped after 10 minutes of silence.
    private const int KeepAliveIdleSeconds = 300;
    private const int KeepAliveIntervalSeconds = 100;
    private const int KeepAliveProbes = 3;

    /// <summary>An unbound socket for the address. On <c>::</c> it also accepts IPv4, as Kestrel's do.</summary>
    public static Socket For(IPAddress address, SocketType type = SocketType.Stream)
    {
        var socket = new Socket(
            address.AddressFamily,
            type,
            type == SocketType.Dgram ? ProtocolType.Udp : ProtocolType.Tcp
        );
        if (address.Equals(IPAddress.IPv6Any))
            socket.DualMode = true;
        return socket;
    }

    /// <summary>Enables TCP keepalive, which accepted connections inherit.</summary>
    public static void EnableKeepAlive(Socket listener)
    {
        listener.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        listener.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveIdleSeconds);
        listener.SetSocketOption(
            SocketOptionLevel.Tcp,
            SocketOptionName.TcpKeepAliveInterval,
            KeepAliveIntervalSeconds
        );
        listener.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
    }

    /// <summary>A dual-stack socket reports IPv4 endpoints in their IPv6 form.</summary>
    public static EndPoint? Unmapped(EndPoint? endpoint) =>
        endpoint is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
            ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port)
            : endpoint;
}
