using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Core.Voting;
using Failover.Transport.Sockets;

namespace Failover.Node.Heartbeats;

/// <summary>
/// Keeps one TCP connection to another node's heartbeat port. If the kernel closes it and the port then refuses a new one, the peer's host
/// is up and its process has exited.
/// </summary>
/// <remarks>
/// Connecting may take a second, so it runs on its own thread; an established connection belongs to the loop. A long-lived connection is
/// replaced at once. Further attempts back off up to <c>retryEvery</c>: a dying process may still accept for an instant, and one that
/// accepts and then disconnects must not cause a busy loop.
/// </remarks>
internal sealed class HeartbeatDialer : IDisposable
{
    private const int Tcp = 6;
    private const int TcpUserTimeout = 18;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Drops a connection whose data stays unacknowledged this long. With TCP's retransmission backoff alone, the end of a network
    /// partition would be noticed up to two minutes late.
    /// </summary>
    private static readonly TimeSpan DeadAfter = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryEvery = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FirstRetryIn = TimeSpan.FromMilliseconds(1);

    /// <summary>If a peer is reachable on its remoting port but not on this one for this long, a firewall is probably blocking it.</summary>
    private static readonly TimeSpan SuspiciousAfter = TimeSpan.FromSeconds(3);

    private static readonly OwnThreadScheduler Threads = new("failover-probe", ThreadPriority.AboveNormal);

    private readonly NodeInfo _peer;
    private readonly IActorRef _receiver;
    private readonly ActorLoop _loop;
    private readonly TimeSpan _retryEvery;
    private readonly MessageAuthenticator _authenticator;
    private readonly HeartbeatTls? _tls;
    private readonly IPEndPoint _endpoint;
    private readonly ManualResetEventSlim _stopped = new();
    private volatile HeartbeatConnection? _connection;
    private bool _everConnected;
    private bool _complained;

    /// <summary>The time of the last connection or, until there is one, of the first attempt.</summary>
    private long _connectedAt;

    /// <summary>The delay before the next attempt. Owned by the dialing thread while connecting, and by the loop while connected.</summary>
    private TimeSpan _pause;

    public HeartbeatDialer(
        NodeInfo peer,
        IActorRef receiver,
        ActorLoop loop,
        MessageAuthenticator? authenticator = null,
        HeartbeatTls? tls = null,
        TimeSpan? retryEvery = null
    )
    {
        _tls = tls;
        _authenticator = authenticator ?? new MessageAuthenticator();
        Process = ProcessId.Of(peer.Node, peer.Incarnation);
        _peer = peer;
        _receiver = receiver;
        _loop = loop;
        _retryEvery = retryEvery ?? RetryEvery;
        _endpoint = new IPEndPoint(IPAddress.Parse(peer.ProbeHost), peer.ProbePort);
    }

    public NodeInfo Peer => _peer;

    public ProcessId Process { get; }

    public HeartbeatConnection? Connection => _stopped.IsSet ? null : _connection;

    public void Start()
    {
        _connectedAt = Stopwatch.GetTimestamp();
        Dial();
    }

    /// <param name="frame">The result of <c>HeartbeatCodec.Sign</c> for <see cref="Process"/>.</param>
    /// <returns>False if the frame was not sent.</returns>
    public bool TrySend(byte[] frame) => Connection?.TrySend(frame) ?? false;

    public void Dispose()
    {
        _stopped.Set();
        _loop.Post(() => _connection?.Close());
    }

    private void Dial() => Threads.Run(ConnectWithTimeout);

    private void ConnectWithTimeout()
    {
        while (!_stopped.Wait(_pause))
        {
            var (socket, refused) = Connect();
            if (socket is not null && Secure(socket) is { } link)
            {
                _loop.Post(() => OnConnected(link));
                return;
            }

            if (refused)
                Report(HeartbeatLinkState.Refused);
            if (!_everConnected && !_complained && Stopwatch.GetElapsedTime(_connectedAt) > SuspiciousAfter)
            {
                _complained = true;
                _receiver.Tell(new HeartbeatBlocked(_peer.Node, _endpoint), ActorRefs.NoSender);
            }

            _pause = refused ? _retryEvery : Longer(_pause);
        }
    }

    /// <returns>Null if the TLS handshake failed. The accepting node logs why.</returns>
    private LoopSocket? Secure(Socket socket)
    {
        _everConnected = true;
        var link = new LoopSocket(socket, _loop);
        try
        {
            // This thread exists to block.
            _tls?.Dial(link, _peer).GetAwaiter().GetResult();
            return link;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private TimeSpan Longer(TimeSpan pause)
    {
        var longer = pause == TimeSpan.Zero ? FirstRetryIn : pause * 2;
        return longer < _retryEvery ? longer : _retryEvery;
    }

    private void OnConnected(LoopSocket link)
    {
        if (_stopped.IsSet)
        {
            link.Dispose();
            return;
        }

        _connectedAt = Stopwatch.GetTimestamp();
        _connection = new HeartbeatConnection(_loop, link, _receiver, _authenticator, OnEnded);
        Report(HeartbeatLinkState.Connected);
    }

    private void OnEnded(HeartbeatConnection ended)
    {
        _connection = null;
        if (_stopped.IsSet)
            return;
        Report(HeartbeatLinkState.Lost);
        _pause = Stopwatch.GetElapsedTime(_connectedAt) < _retryEvery ? Longer(_pause) : TimeSpan.Zero;
        Dial();
    }

    /// <summary>A connection attempt that never takes longer than <see cref="ConnectTimeout"/>, on this thread.</summary>
    /// <remarks>The kernel enforces the timeout (SO_SNDTIMEO), so it depends on neither a timer nor the thread pool.</remarks>
    private (Socket? Socket, bool Refused) Connect()
    {
        Socket? socket = null;
        try
        {
            // This throws if file descriptors are exhausted.
            socket = new Socket(_endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
            {
                NoDelay = true,
                SendTimeout = (int)ConnectTimeout.TotalMilliseconds,
            };
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption(Tcp, TcpUserTimeout, BitConverter.GetBytes((int)DeadAfter.TotalMilliseconds));
            socket.Connect(_endpoint);
            // If nothing listens on the target port, the kernel may pick it as the source port. TCP then connects the socket to itself, and
            // a dead process would look alive forever. A peer that dies at this moment leaves an unconnected socket without a local
            // endpoint.
            if (socket.LocalEndPoint is not { } local)
                throw new SocketException((int)SocketError.ConnectionReset);
            if (local.Equals(socket.RemoteEndPoint))
                throw new SocketException((int)SocketError.ConnectionRefused);
            return (socket, false);
        }
        catch (Exception failed)
            when (failed is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            socket?.Dispose();
            return (null, failed is SocketException { SocketErrorCode: SocketError.ConnectionRefused });
        }
    }

    private void Report(HeartbeatLinkState state) =>
        _receiver.Tell(new VoterInput.LinkChanged(_peer.Node, _peer.Incarnation, state), ActorRefs.NoSender);
}

/// <summary>A peer is alive, but its heartbeat port has been unreachable since it was admitted.</summary>
internal sealed record HeartbeatBlocked(NodeId Node, IPEndPoint Port);
