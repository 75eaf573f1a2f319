using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Failover.Transport.Sockets;

namespace Failover.Node.Heartbeats;

/// <summary>Accepts the other nodes' heartbeat connections.</summary>
internal sealed class HeartbeatListener : IDisposable
{
    private readonly ActorLoop _loop;
    private readonly Socket _listener;
    private readonly IActorRef _receiver;
    private readonly MessageAuthenticator _authenticator;
    private readonly HashSet<HeartbeatConnection> _open = [];

    /// <exception cref="SocketException">The port cannot be bound.</exception>
    public HeartbeatListener(
        IPAddress host,
        int port,
        IActorRef receiver,
        ActorLoop loop,
        MessageAuthenticator? authenticator = null
    )
    {
        _authenticator = authenticator ?? new MessageAuthenticator();
        _loop = loop;
        _receiver = receiver;
        _listener = ListeningSocket.For(host);
        _listener.Bind(new IPEndPoint(host, port));
        _listener.Listen(128);
        _listener.Blocking = false;
        Port = ((IPEndPoint)_listener.LocalEndPoint!).Port;
    }

    public int Port { get; }

    public void Start() => _loop.Post(() => _loop.Watch(_listener, Accept));

    /// <summary>When it returns, the port is free.</summary>
    public void Dispose() =>
        _loop.Run(() =>
        {
            _loop.Unwatch(_listener);
            _listener.Dispose();
            foreach (var connection in _open)
                connection.Close();
            _open.Clear();
        });

    private void Accept()
    {
        Socket? socket = null;
        try
        {
            socket = _listener.Accept();
            socket.NoDelay = true;
            _open.Add(new HeartbeatConnection(_loop, socket, _receiver, _authenticator, ended => _open.Remove(ended)));
        }
        catch (SocketException)
        {
            socket?.Dispose();
            // The peer has disconnected, or file descriptors are exhausted. The other connections are unaffected.
        }
    }
}

/// <summary>A client did not speak the heartbeat protocol, and its connection was closed.</summary>
internal sealed record InvalidHeartbeatFrame(string What);
