using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting.Logging;
using Akka.Remote.Transport;
using Microsoft.Extensions.Logging.Abstractions;
using static System.Net.Dns;

namespace Failover.Transport.Peers;

/// <summary>
/// An Akka.Remote transport on the data loop, so that a message wakes one thread on each side. It has the wire format
/// and settings of the DotNetty transport, which passes each message through three threads and terminates the actor
/// system when a TLS handshake fails.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design",
    "CA1001",
    Justification = "Akka.NET calls Shutdown instead."
)]
internal class LoopTransport : Akka.Remote.Transport.Transport
{
    private readonly ActorLoop _loop;
    private readonly ReplicaChannel _lines;
    private readonly PeerTls? _tls;
    private readonly PeerAuthentication _authentication;
    private readonly PeerProblems _problems;
    private readonly HashSet<LoopConnection> _connections = [];
    private readonly TimeSpan _connectTimeout;
    private Socket? _listener;
    private Address? _local;

    /// <summary>Called by Akka.NET, through <c>akka.remote.dot-netty.tcp.transport-class</c>.</summary>
    /// <exception cref="SettingsException">The certificate cannot be used.</exception>
    public LoopTransport(ActorSystem system, Config config)
    {
        var loggers = system.Settings.Setup.Get<LoggerFactorySetup>();
        ILogger log = loggers.HasValue
            ? loggers.Value.LoggerFactory.CreateLogger<LoopTransport>()
            : NullLogger.Instance;
        _problems = new(TimeProvider.System, log);
        if (config.GetBoolean("enable-ssl"))
            _tls = new PeerTls(config.GetConfig("ssl"), TimeProvider.System, log);
        var state = TransportState.Of(system);
        (state.Tls, state.Peers) = (_tls, _problems);
        (System, Config, SchemeIdentifier) = (system, config, _tls is null ? "tcp" : "ssl.tcp");
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size")!.Value;
        _connectTimeout = config.GetTimeSpan("connection-timeout");
        _loop = LoopDispatcher.LoopOf(system, LoopDispatcher.Data);
        _lines = ReplicaChannel.Of(system);
        _authentication = system.Settings.Setup.Get<PeerAuthentication>().GetOrElse(new());
        _authentication.Changed += () =>
            _loop.Post(() =>
            {
                foreach (var connection in _connections)
                    connection.Reauthenticate();
            });
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var host = Config.GetString("hostname");
        var address = await AddressOf(string.IsNullOrEmpty(host) ? "0.0.0.0" : host);
        _listener = ListeningSocket.For(address);
        _listener.Blocking = false;
        _listener.Bind(new IPEndPoint(address, Config.GetInt("port")));
        _listener.Listen(Config.GetInt("backlog"));

        var announced = Config.GetString("public-hostname");
        var port = Config.GetInt("public-port");
        _local = new Address(
            SchemeIdentifier,
            System.Name,
            string.IsNullOrEmpty(announced) ? host : announced,
            port != 0 ? port : ((IPEndPoint)_listener.LocalEndPoint!).Port
        );
        var ready = new TaskCompletionSource<IAssociationEventListener>();
        _ = Accept(ready.Task);
        return (_local, ready);
    }

    public override Task<AssociationHandle> Associate(Address remoteAddress) => Task.Run(() => Dial(remoteAddress));

    public override Task<bool> Shutdown()
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _loop.Post(() =>
        {
            if (_listener is not null)
                _loop.Unwatch(_listener);
            _listener?.Dispose();
            foreach (var connection in _connections.ToArray())
                connection.Close();
            done.SetResult(true);
        });
        return done.Task;
    }

    private async Task Accept(Task<IAssociationEventListener> ready)
    {
        var listener = await ready;
        _loop.Post(() => _loop.Watch(_listener!, () =>
            {
                try
                {
                    var socket = _listener!.Accept();
                    _ = Admit(socket, (IPEndPoint)ListeningSocket.Unmapped(socket.RemoteEndPoint)!, listener);
                }
                catch (SocketException)
                {
                    // Out of file descriptors, or the peer has disconnected.
                }
            }));
    }

    private async Task Admit(Socket socket, IPEndPoint from, IAssociationEventListener listener)
    {
        try
        {
            var link = new LoopSocket(socket, _loop);
            if (_tls is not null)
            {
                using var timeout = new CancellationTokenSource(_connectTimeout);
                await Task.Run(() => _tls.Admit(link, timeout.Token), CancellationToken.None);
            }

            var remote = new Address(SchemeIdentifier, System.Name, from.Address.ToString(), from.Port);
            listener.Notify(new InboundAssociation(Connect(link, remote, $"{from.Address}", isOutgoing: false)));
        }
        catch (IOException refused)
        {
            _problems.Log($"{from.Address}", $"an incoming connection was rejected: {refused.Message}");
        }
        catch (SocketException)
        {
            // The peer has disconnected.
            socket.Dispose();
        }
    }

    /// <summary>Connects synchronously: after one async call, .NET's socket listener would wake for every message.</summary>
    private async Task<AssociationHandle> Dial(Address remote)
    {
        var peer = $"{remote.Host}:{remote.Port}";
        Socket? socket = null;
        try
        {
            var address = await AddressOf(remote.Host);
            socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
            try
            {
                socket.Connect(address, remote.Port!.Value);
            }
            catch (SocketException under)
                when (under.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
            {
                if (!socket.Poll(_connectTimeout, SelectMode.SelectWrite))
                    throw new SocketException((int)SocketError.TimedOut);
                if (
                    (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!
                    is not 0
                        and var error
                )
                    throw new SocketException(error);
            }

            var link = new LoopSocket(socket, _loop);
            if (_tls is not null)
            {
                using var timeout = new CancellationTokenSource(_connectTimeout);
                await _tls.Dial(link, remote.Host, timeout.Token);
            }

            return Connect(link, remote, peer, isOutgoing: true);
        }
        catch (Exception failed)
        {
            socket?.Dispose();
            _problems.Log(peer, $"it cannot be reached: {failed.Message}");
            // A handshake that times out is usually one with a frozen peer.
            if (failed is IOException { InnerException: not OperationCanceledException })
                _problems.CountTlsFailure(peer, failed.Message);
            // The only exception that Akka.Remote attributes to the peer.
            throw new InvalidAssociationException($"{remote} cannot be reached: {failed.Message}", failed);
        }
    }

    private LoopConnection Connect(LoopSocket link, Address remote, string peer, bool isOutgoing)
    {
        var connection = new LoopConnection(
            _local!,
            remote,
            link,
            _loop,
            (int)MaximumPayloadBytes,
            _lines,
            (closed, reason) =>
            {
                _connections.Remove(closed);
                _lines.Remove(remote, closed);
                if (closed.HasReceived)
                    _problems.Forget(peer);
                if (reason is not null)
                    _problems.Log(peer, $"it closed the connection: {reason}");
                if (reason is not null && isOutgoing)
                    _problems.CountTlsFailure(peer, $"it closed the connection: {reason}");
                if (closed.Refusal is { } refusal)
                    _problems.Log(peer, $"authentication failed: {refusal}");
                if (closed.Refusal is not null && isOutgoing)
                    _problems.CountRefusal(peer, closed.Refusal);
            }
        )
        {
            Handshake = new(_authentication, acceptor: isOutgoing ? remote : _local!, isOutgoing),
            Established = isOutgoing ? established => _lines.Add(remote, established) : null,
            Dropped = () => _problems.Log(peer, "the send queue is full, so messages to it are dropped"),
        };
        _loop.Post(() => _connections.Add(connection));
        return connection;
    }

    private static async Task<IPAddress> AddressOf(string host)
    {
        if (IPAddress.TryParse(host, out var address))
            return address;
        var found = await GetHostAddressesAsync(host);
        return found.FirstOrDefault(a => a.AddressFamily == AddressFamily.InterNetwork) ?? found[0];
    }
}
