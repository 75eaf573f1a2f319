using System.Buffers.Binary;
using System.Net.Sockets;
using Akka.Actor;
using Failover.Core.Voting;

namespace Failover.Node.Heartbeats;

/// <summary>
/// One heartbeat connection, which sends and receives whole frames. Reads are driven by the event loop, and writes never block. If the send
/// buffer is full, the frame is dropped, because the next heartbeat supersedes it. The rest of a partly written frame is sent as soon as
/// the socket is writable.
/// </summary>
/// <remarks>Any thread may send; everything else runs on the event loop.</remarks>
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

    /// <param name="receiver">Receives each frame, and a notice of invalid input.</param>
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
        // Stay non-blocking, so that .NET calls the kernel directly. A socket switched back to blocking would use its event thread.
        socket.Blocking = false;
        loop.Watch(socket, OnReadable);
    }

    /// <summary>The state sent to the peer so far. Only the voter uses it.</summary>
    public DeltaBaseline Sent { get; } = new();

    /// <param name="frame">The result of <c>HeartbeatCodec.Encode</c>.</param>
    /// <returns>False if the frame was not sent, for example because it exceeds the size limit.</returns>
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

    /// <summary>A partly written frame must be completed before the next one, or the peer would lose the framing.</summary>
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
        // Errors are ignored here: the reading side sees the same failure, and reports it.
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

    /// <summary>Reads only once, so that a flooding peer cannot monopolize the loop.</summary>
    /// <returns>False if the connection has ended.</returns>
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
            if (
                !_authenticator.IsIsolated
                && (frame is not RegisterEnvelope || HeartbeatCodec.IsAccepted(body, _authenticator))
            )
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
