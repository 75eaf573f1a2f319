using System.Buffers.Binary;
using System.Net.Sockets;
using Akka.Actor;
using Failover.Core.Voting;

namespace Failover.Node.Heartbeats;

/// <summary>
/// One probe connection: whole frames in, whole frames out. It is read when the loop says that there is something; writing
/// never blocks. A frame that the kernel has no room for is not sent, since the next heartbeat says it better; of one that it
/// took in part, the rest follows as soon as there is room.
/// </summary>
/// <remarks>Any thread may send; all else happens on the loop's.</remarks>
internal sealed class HeartbeatConnection
{
    private readonly ActorLoop _loop;
    private readonly Socket _socket;
    private readonly IActorRef _receiver;
    private readonly MessageAuthenticator _authenticator;
    private readonly Action<HeartbeatConnection> _ended;
    private readonly Lock _writing = new();
    private readonly DeltaBaseline _received = new();
    private ReadOnlyMemory<byte> _unsent;
    private byte[] _buffer = new byte[512];
    private int _filled;
    private bool _isClosed;

    /// <param name="receiver">Told of each frame, and of what is none.</param>
    /// <param name="ended">Called when the peer has ended the connection or does not speak this protocol.</param>
    public HeartbeatConnection(
        ActorLoop loop,
        Socket socket,
        IActorRef receiver,
        MessageAuthenticator authenticator,
        Action<HeartbeatConnection> ended
    )
    {
        _authenticator = authenticator;
        _loop = loop;
        _socket = socket;
        _receiver = receiver;
        _ended = ended;
        // For good: then .NET asks the kernel directly. One that is made blocking again would go through its event thread.
        socket.Blocking = false;
        loop.Watch(socket, OnReadable);
    }

    /// <summary>The state sent to the peer so far. Only the voter uses it.</summary>
    public DeltaBaseline Sent { get; } = new();

    /// <param name="frame">As <c>HeartbeatCodec.Encode</c> gives it.</param>
    /// <returns>False if the frame was not sent, as one that is longer than the peer would read.</returns>
    public bool TrySend(byte[] frame)
    {
        if (frame.Length - HeartbeatCodec.HeaderBytes > HeartbeatCodec.MaxFrameBytes || _authenticator.IsIsolated)
            return false;
        lock (_writing)
        {
            try
            {
                if (!TrySendRest())
                    return false;
                var sent = Send(frame);
                if (sent == 0)
                    return false;
                _unsent = frame.AsMemory(sent);
                if (!_unsent.IsEmpty)
                    _loop.Post(AwaitCapacity);
                return true;
            }
            catch (ObjectDisposedException)
            {
                return false;
            }
        }
    }

    /// <summary>It comes before any other frame, or the peer could not read on.</summary>
    private bool TrySendRest()
    {
        _unsent = _unsent[Send(_unsent.Span)..];
        return _unsent.IsEmpty;
    }

    private void AwaitCapacity()
    {
        if (!_isClosed)
            _loop.WatchCapacity(_socket, OnCapacity);
    }

    private void OnCapacity()
    {
        lock (_writing)
        {
            if (!_isClosed && !TrySendRest())
                AwaitCapacity();
        }
    }

    public void Close()
    {
        _isClosed = true;
        _loop.Unwatch(_socket);
        _socket.Dispose();
    }

    private int Send(ReadOnlySpan<byte> bytes) =>
        // Whatever keeps it from being sent, the reading side sees the same end, and tells.
        bytes.IsEmpty
            ? 0
            : _socket.Send(bytes, SocketFlags.None, out _);

    private void OnReadable()
    {
        if (TryRead())
            return;
        Close();
        _ended(this);
    }

    /// <summary>Reads once, however much there is: a peer that floods takes no more than its turn.</summary>
    /// <returns>False when the connection is over.</returns>
    private bool TryRead()
    {
        if (_filled == _buffer.Length)
            Array.Resize(ref _buffer, _buffer.Length * 2);
        var read = _socket.Receive(_buffer.AsSpan(_filled), SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
            return true;
        _filled += read;
        try
        {
            TellFrames();
            return read > 0;
        }
        catch (InvalidDataException garbage)
        {
            _receiver.Tell(new InvalidHeartbeatFrame(garbage.Message), ActorRefs.NoSender);
            return false;
        }
    }

    /// <exception cref="InvalidDataException">The peer does not speak this protocol.</exception>
    private void TellFrames()
    {
        var told = 0;
        while (_filled - told >= HeartbeatCodec.HeaderBytes)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(told));
            if (length is < 0 or > HeartbeatCodec.MaxFrameBytes)
                throw new InvalidDataException($"invalid probe frame length ({length} bytes)");
            var end = told + HeartbeatCodec.HeaderBytes + length;
            if (end > _filled)
                break;
            var body = _buffer.AsSpan((told + HeartbeatCodec.HeaderBytes)..end);
            if (!HeartbeatCodec.IsTrusted(body, _authenticator))
                throw new InvalidDataException("the heartbeat is not signed with failover.secret");
            var frame = HeartbeatCodec.Decode(body, _received);
            _received.Advance(frame);
            if (!_authenticator.IsIsolated && (frame is not RegisterEnvelope || HeartbeatCodec.IsHeard(body, _authenticator)))
                _receiver.Tell(ToInput(frame), ActorRefs.NoSender);
            told = end;
        }

        _buffer.AsSpan(told.._filled).CopyTo(_buffer);
        _filled -= told;
    }

    private VoterInput ToInput(object frame) =>
        frame switch
        {
            Heartbeat heartbeat => new VoterInput.HeartbeatReceived(heartbeat, this),
            LeaseResponses responses => new VoterInput.LeaseResponsesReceived(responses),
            RegisterEnvelope envelope => new VoterInput.Received(envelope.From, envelope.Message),
            _ => throw new System.Diagnostics.UnreachableException($"Unhandled frame: {frame}"),
        };
}
