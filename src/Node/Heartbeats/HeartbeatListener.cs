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
    private readonly HeartbeatTls? _tls;
    private readonly HashSet<HeartbeatConnection> _open = [];

    /// <summary>Connections whose first byte has yet to show whether they use TLS.</summary>
    private readonly HashSet<Socket> _silent = [];
    private bool _isDisposed;

    /// <exception cref="SocketException">The port cannot be bound.</exception>
    public HeartbeatListener(
        IPAddress host,
        int port,
        IActorRef receiver,
        ActorLoop loop,
        MessageAuthenticator? authenticator = null,
        HeartbeatTls? tls = null
    )
    {
        _authenticator = authenticator ?? new MessageAuthenticator();
        _tls = tls;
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
            _isDisposed = true;
            foreach (var socket in _silent.Prepend(_listener))
            {
                _loop.Unwatch(socket);
                socket.Dispose();
            }

            foreach (var connection in _open)
                connection.Close();
            _silent.Clear();
            _open.Clear();
        });

    private void Accept()
    {
        Socket? socket = null;
        try
        {
            socket = _listener.Accept();
            socket.NoDelay = true;
            var link = new LoopSocket(socket, _loop);
            if (_tls is null)
                Open(link);
            else if (_silent.Add(socket))
                _loop.Watch(socket, () => OnFirstByte(link, _tls));
        }
        catch (SocketException)
        {
            socket?.Dispose();
            // The peer has disconnected, or file descriptors are exhausted. The other connections are unaffected.
        }
    }

    private void OnFirstByte(LoopSocket link, HeartbeatTls tls)
    {
        Span<byte> first = [0];
        link.Socket.Receive(first, SocketFlags.Peek, out var error);
        if (error == SocketError.WouldBlock)
            return;
        _silent.Remove(link.Socket);
        _loop.Unwatch(link.Socket);
        if (first[0] == HeartbeatTls.FirstByte)
            _ = Secure(link, tls);
        else
            Open(link, isAllowed: () => tls.AllowsPlaintext);
    }

    private async Task Secure(LoopSocket link, HeartbeatTls tls)
    {
        try
        {
            await tls.Admit(link).ConfigureAwait(false);
            _loop.Post(() => Open(link));
        }
        catch (IOException refused)
        {
            _receiver.Tell(new InvalidHeartbeatFrame(refused.Message), ActorRefs.NoSender);
        }
    }

    private void Open(LoopSocket link, Func<bool>? isAllowed = null)
    {
        if (_isDisposed)
            link.Dispose();
        else
            _open.Add(new(_loop, link, _receiver, _authenticator, ended => _open.Remove(ended), isAllowed));
    }
}

/// <summary>A client did not speak the heartbeat protocol, and its connection was closed.</summary>
internal sealed record InvalidHeartbeatFrame(string What);
