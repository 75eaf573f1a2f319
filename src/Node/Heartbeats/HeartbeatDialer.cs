using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Node.Heartbeats;

/// <summary>
/// Keeps one plain connection to another node's probe port. When the kernel closes it and the port then refuses a new
/// one, the process is gone: its host is there to say so.
/// </summary>
/// <remarks>
/// Connecting may take a second, so it has a thread of its own while there is no connection; the connection itself belongs to
/// the loop. A connection that has lasted is replaced at once; attempts that fail after that come further and further apart, up to
/// <c>retryEvery</c>: a process that dies may still accept for an instant, and one that accepts and hangs up must not be dialled without a pause.
/// </remarks>
internal sealed class HeartbeatDialer : IDisposable
{
    private const int Tcp = 6;
    private const int TcpUserTimeout = 18;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A connection whose other end acknowledges nothing for so long is given up. The kernel alone would repeat what is lost
    /// further and further apart, and find out two minutes late that a cut is over.
    /// </summary>
    private static readonly TimeSpan DeadAfter = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryEvery = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FirstRetryIn = TimeSpan.FromMilliseconds(1);

    /// <summary>A node that was met through its other port, and cannot be reached here for so long, has a firewall in the way.</summary>
    private static readonly TimeSpan SuspiciousAfter = TimeSpan.FromSeconds(3);

    private static readonly OwnThreadScheduler Threads = new("failover-probe", ThreadPriority.AboveNormal);

    private readonly NodeInfo _peer;
    private readonly IActorRef _receiver;
    private readonly ActorLoop _loop;
    private readonly TimeSpan _retryEvery;
    private readonly MessageAuthenticator _authenticator;
    private readonly IPEndPoint _endpoint;
    private readonly ManualResetEventSlim _stopped = new();
    private volatile HeartbeatConnection? _connection;
    private volatile bool _everConnected;
    private bool _complained;

    /// <summary>When the last connection was made; before the first, when the first attempt was.</summary>
    private long _connectedAt;

    /// <summary>Before the next attempt. The dialling thread's while there is one, the loop's while there is a connection.</summary>
    private TimeSpan _pause;

    public HeartbeatDialer(
        NodeInfo peer,
        IActorRef receiver,
        ActorLoop loop,
        MessageAuthenticator? authenticator = null,
        TimeSpan? retryEvery = null
    )
    {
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

    /// <param name="frame">As <c>HeartbeatCodec.Seal</c> gives it for <see cref="Process"/>.</param>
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
            if (socket is not null)
            {
                _loop.Post(() => OnConnected(socket));
                return;
            }

            if (refused)
                Report(ProbeState.Refused);
            if (!_everConnected && !_complained && Stopwatch.GetElapsedTime(_connectedAt) > SuspiciousAfter)
            {
                _complained = true;
                _receiver.Tell(new HeartbeatBlocked(_peer.Node, _endpoint), ActorRefs.NoSender);
            }

            _pause = refused ? _retryEvery : Longer(_pause);
        }
    }

    private TimeSpan Longer(TimeSpan pause)
    {
        var longer = pause == TimeSpan.Zero ? FirstRetryIn : pause * 2;
        return longer < _retryEvery ? longer : _retryEvery;
    }

    private void OnConnected(Socket socket)
    {
        if (_stopped.IsSet)
        {
            socket.Dispose();
            return;
        }

        _everConnected = true;
        _connectedAt = Stopwatch.GetTimestamp();
        _connection = new HeartbeatConnection(_loop, socket, _receiver, _authenticator, OnEnded);
        Report(ProbeState.Connected);
    }

    private void OnEnded(HeartbeatConnection ended)
    {
        _connection = null;
        if (_stopped.IsSet)
            return;
        Report(ProbeState.Lost);
        _pause = Stopwatch.GetElapsedTime(_connectedAt) < _retryEvery ? Longer(_pause) : TimeSpan.Zero;
        Dial();
    }

    /// <summary>A connection attempt that never takes longer than <see cref="ConnectTimeout"/>, on this thread.</summary>
    /// <remarks>
    /// The kernel keeps the time (SO_SNDTIMEO), so that no timer and no thread of the pool has a part in it.
    /// </remarks>
    private (Socket? Socket, bool Refused) Connect()
    {
        Socket? socket = null;
        try
        {
            // There may be no file left for it.
            socket = new Socket(_endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
            {
                NoDelay = true,
                SendTimeout = (int)ConnectTimeout.TotalMilliseconds,
            };
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption(Tcp, TcpUserTimeout, BitConverter.GetBytes((int)DeadAfter.TotalMilliseconds));
            socket.Connect(_endpoint);
            // The kernel may choose the very port that is dialled as the one to dial from, if nobody listens there:
            // then TCP connects the socket with itself, and a process that is gone would seem to be there for ever.
            // A peer that dies in this very moment leaves a socket that is connected to nothing and knows no end of its own.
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

    private void Report(ProbeState state) =>
        _receiver.Tell(new VoterInput.LinkChanged(_peer.Node, _peer.Incarnation, state), ActorRefs.NoSender);
}

/// <summary>A node lives, and its heartbeat port could not be reached since it was met.</summary>
internal sealed record HeartbeatBlocked(NodeId Node, IPEndPoint Port);
