using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Failover.Testing;

/// <summary>Reserves loopback ports for servers that must be told one, and that keep it across restarts. Thread-safe.</summary>
/// <remarks>
/// The range lies below the ephemeral ports and below those that <c>failover up</c> chooses, so neither takes a port while its
/// server is down. Test processes exclude each other by binding a UDP port at a fixed offset, which the kernel frees when they exit.
/// </remarks>
internal static class FreePort
{
    private const int First = 2_100;
    private const int Count = 3_900;
    private const int ReservationOffset = 10_000;

    private static readonly ConcurrentDictionary<int, Socket> Reservations = [];

    /// <exception cref="InvalidOperationException">Every port of the range is reserved or in use.</exception>
    public static int Take()
    {
        var start = Random.Shared.Next(Count);
        for (var i = 0; i < Count; i++)
        {
            var port = First + ((start + i) % Count);
            if (TryReserve(port))
                return port;
        }

        throw new InvalidOperationException($"no port from {First} to {First + Count - 1} is free");
    }

    public static int[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => Take())];

    internal static void Release(int port)
    {
        if (Reservations.TryRemove(port, out var reservation))
            reservation.Dispose();
    }

    private static bool TryReserve(int port)
    {
        var reservation = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            reservation.Bind(new IPEndPoint(IPAddress.Loopback, port + ReservationOffset));
            // It does not listen: a child process that is being forked would keep a listener open for a moment.
            using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
            Reservations[port] = reservation;
            return true;
        }
        catch (SocketException)
        {
            reservation.Dispose();
            return false;
        }
    }
}
