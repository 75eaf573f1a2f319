using System.Net.Sockets;

namespace Failover.Transport.Sockets;

/// <summary>A connection's TCP state on Linux. It also reflects input that has not been read yet.</summary>
/// <param name="IsEstablished">Neither side has closed or reset it.</param>
/// <param name="SinceLastData">The time since data last arrived.</param>
internal readonly record struct TcpInfo(bool IsEstablished, TimeSpan SinceLastData)
{
    // TCP_INFO, TCP_ESTABLISHED, and the offset of tcpi_last_data_recv in struct tcp_info.
    private const int Option = 11;
    private const byte Established = 1;
    private const int LastDataOffset = 52;

    /// <returns>Null if the platform does not provide it.</returns>
    public static TcpInfo? Of(Socket socket)
    {
        if (!OperatingSystem.IsLinux())
            return null;
        Span<byte> info = stackalloc byte[LastDataOffset + sizeof(uint)];
        try
        {
            return socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, Option, info) == info.Length
                ? new(info[0] == Established, TimeSpan.FromMilliseconds(BitConverter.ToUInt32(info[LastDataOffset..])))
                : null;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
