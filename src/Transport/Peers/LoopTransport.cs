using System.Collections.Concurrent;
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
/// Akka.NET's connections between nodes, on the thread of the actors that use them: a message wakes one thread on each side. It
/// says the same on the wire, and reads the same settings, as the engine's own transport, which passes each message through
/// three threads, and ends the whole node when another one fails to agree on TLS.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The engine ends a transport by Shutdown."
)]
internal partial class LoopTransport : Akka.Remote.Transport.Transport
{
    private readonly ActorLoop _loop;
    private readonly PeerLines _lines;
    private readonly ILogger _log;
    private readonly PeerTls? _tls;
    private readonly ConcurrentDictionary<string, string> _said = new();
    private readonly HashSet<LoopConnection> _connections = [];
    private readonly TimeSpan _patience;
    private Socket? _listener;
    private Address? _local;

    /// <summary>Called by the engine, which finds the type in <c>akka.remote.dot-netty.tcp.transport-class</c>.</summary>
    /// <exception cref="SettingsException">The certificate cannot be used.</exception>
    public LoopTransport(ActorSystem system, Config config)
    {
        var loggers = system.Settings.Setup.Get<LoggerFactorySetup>();
        _log = loggers.HasValue ? loggers.Value.LoggerFactory.CreateLogger<LoopTransport>() : NullLogger.Instance;
        if (config.GetBoolean("enable-ssl"))
            _tls = new PeerTls(config.GetConfig("ssl"), TimeProvider.System, _log);
        (System, Config, SchemeIdentifier) = (system, config, _tls is null ? "tcp" : "ssl.tcp");
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size")!.Value;
        _patience = config.GetTimeSpan("connection-timeout");
        _loop = LoopDispatcher.LoopOf(system, LoopDispatcher.Data);
        _lines = PeerLines.Of(system);
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var host = Config.GetString("hostname");
        var address = await AddressOf(string.IsNullOrEmpty(host) ? "0.0.0.0" : host);
        _listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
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
        var engine = await ready;
        _loop.Post(() =>
            _loop.Watch(
                _listener!,
                () =>
                {
                    try
                    {
                        var socket = _listener!.Accept();
                        _ = Admit(socket, (IPEndPoint)socket.RemoteEndPoint!, engine);
                    }
                    catch (SocketException)
                    {
                        // There is no room for more connections now, or whoever dialled has given up.
                    }
                }
            )
        );
    }

    private async Task Admit(Socket socket, IPEndPoint from, IAssociationEventListener engine)
    {
        try
        {
            Stream? secured = null;
            if (_tls is not null)
            {
                using var patience = new CancellationTokenSource(_patience);
                // Agreeing takes milliseconds of work, and as long as the other side likes: not on the loop.
                secured = await Task.Run(() => _tls.Admit(socket, patience.Token), CancellationToken.None);
            }

            var remote = new Address(SchemeIdentifier, System.Name, from.Address.ToString(), from.Port);
            engine.Notify(new InboundAssociation(Connect(socket, secured, remote, $"{from.Address}")));
        }
        catch (IOException refused)
        {
            Tell($"{from.Address}", $"a connection from there is refused: {refused.Message}");
        }
        catch (SocketException)
        {
            // The peer that dialled has given up meanwhile.
            socket.Dispose();
        }
    }

    /// <summary>Blocks its thread: a socket that .NET waits for in its own way once would wake a thread of .NET's for each message.</summary>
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
                if (!socket.Poll(_patience, SelectMode.SelectWrite))
                    throw new SocketException((int)SocketError.TimedOut);
                if (
                    (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!
                    is not 0
                        and var error
                )
                    throw new SocketException(error);
            }

            Stream? secured = null;
            if (_tls is not null)
            {
                using var patience = new CancellationTokenSource(_patience);
                secured = await _tls.Dial(socket, remote.Host, patience.Token);
            }

            var connection = Connect(socket, secured, remote, peer);
            // The engine may have given up meanwhile. Then nobody reads from this connection, and its end would not be noticed.
            _ = connection.ReadHandlerSource.Task.ContinueWith(
                _ => _lines.Add(remote, connection),
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
            return connection;
        }
        catch (Exception failed)
        {
            socket?.Dispose();
            Tell(peer, $"it cannot be reached: {failed.Message}");
            // The only exception that the engine takes for a problem of the other node.
            throw new InvalidAssociationException($"{remote} cannot be reached: {failed.Message}", failed);
        }
    }

    private LoopConnection Connect(Socket socket, Stream? secured, Address remote, string peer)
    {
        var connection = new LoopConnection(
            _local!,
            remote,
            socket,
            secured,
            _loop,
            (int)MaximumPayloadBytes,
            _lines,
            (closed, reason) =>
            {
                _connections.Remove(closed);
                _lines.Remove(remote, closed);
                if (closed.HasHeard)
                    _said.TryRemove(peer, out _);
                if (reason is not null)
                    Tell(peer, $"it has closed the connection: {reason}");
            }
        );
        _loop.Post(() => _connections.Add(connection));
        return connection;
    }

    /// <summary>A problem with another node is said once, however often it is tried again, until the two have talked.</summary>
    private void Tell(string peer, string problem)
    {
        if (_said.Count > 1000)
            _said.Clear();
        var known = _said.GetValueOrDefault(peer);
        _said[peer] = problem;
        if (known != problem)
            LogProblem(peer, problem);
    }

    [LoggerMessage(1, LogLevel.Warning, "{Peer}: {Problem}")]
    private partial void LogProblem(string peer, string problem);

    private static async Task<IPAddress> AddressOf(string host)
    {
        if (IPAddress.TryParse(host, out var address))
            return address;
        var found = await GetHostAddressesAsync(host);
        return found.FirstOrDefault(a => a.AddressFamily == AddressFamily.InterNetwork) ?? found[0];
    }
}
