using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Failover.Formation;

/// <summary>Ports for servers that must be told one.</summary>
public static class FreePort
{
    private static readonly ConcurrentDictionary<int, bool> Given = new();

    /// <summary>Below the range of outgoing connections: one of those could take it while the server is down.</summary>
    public static int Take()
    {
        while (true)
        {
            var port = Random.Shared.Next(10_240, 32_768);
            try
            {
                using var listener = new TcpListener(IPAddress.Loopback, port);
                listener.Start();
                if (Given.TryAdd(port, true))
                    return port;
            }
            catch (SocketException)
            {
                // Taken: try another.
            }
        }
    }
}
