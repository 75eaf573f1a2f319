using System.Net;
using System.Net.Sockets;

namespace Failover.Client.Local;

/// <summary>Keeps concurrent commands from choosing the same ports in the seconds before their nodes listen.</summary>
/// <remarks>
/// A reservation is an abstract Unix socket: like a port, it belongs to a network namespace and is freed when its process exits. Only
/// Linux has such sockets, so elsewhere a port is only checked.
/// </remarks>
internal sealed class PortReservations : IDisposable
{
    private readonly Dictionary<int, Socket> _reserved = [];

    /// <returns>False if another command has reserved the port, or a program uses it.</returns>
    /// <remarks>Reserved first, because the check binds the port, which could make the other command's node fail.</remarks>
    public bool TryReserve(int port) => (!OperatingSystem.IsLinux() || TryHold(port)) && IsFree(port);

    /// <summary>Call it once the nodes listen, so that the ports are free as soon as the nodes stop.</summary>
    public void Release()
    {
        foreach (var socket in _reserved.Values)
            socket.Dispose();
        _reserved.Clear();
    }

    public void Dispose() => Release();

    private bool TryHold(int port)
    {
        if (_reserved.ContainsKey(port))
            return true;
        Socket? socket = null;
        try
        {
            socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.Bind(new UnixDomainSocketEndPoint($"\0failover-port-{port}"));
            _reserved.Add(port, socket);
            return true;
        }
        catch (SocketException refused)
        {
            socket?.Dispose();
            // A sandbox may forbid these sockets.
            return refused.SocketErrorCode != SocketError.AddressAlreadyInUse;
        }
    }

    private static bool IsFree(int port)
    {
        // Connecting instead would miss a bound socket that does not listen yet.
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
