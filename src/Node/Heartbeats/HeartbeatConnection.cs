using System.Buffers.Binary;
using System.Net.Sockets;
using Akka.Actor;
using Failover.Core.Voting;
using Failover.Transport.Sockets;

namespace Failover.Node.Heartbeats;

/// <summary>
/// One heartbeat connection, which sends and receives whole frames. Reads are driven by the event loop, and writes never block. If the send
/// buffer is full, the frame is dropped, because the next heartbeat supersedes it. The rest of a partly written frame is sent as soon as
/// the socket is writable.
/// </summary>
/// <remarks>It runs on the event loop. Without TLS, any thread may send.</remarks>
internal sealed class HeartbeatConnection
{
    private readonly ActorLoop _loop;
    private readonly LoopSocket _link;
    private readonly IActorRef _receiver;
    private readonly MessageAuthenticator _authenticator;
    private readonly Action<HeartbeatConnection> _ended;
    private readonly Func<bool>? _isAllowed;
    private readonly Lock _writing = new();
    private readonly DeltaBaseline _received = new();
    private ReadOnlyMemory<byte> _unsent;
    private byte[] _buffer = new byte[512];
    private int _filled;
    private bool _isClosed;

    /// <param name="receiver">Receives each frame, and a notice of invalid input.</param>
    /// <param name="ended">Called when the peer has ended the connection or does not speak this protocol.</param>
    /// <param name="isAllowed">
    /// Checked before each read. A refusal is not reported, because a peer may connect just before this node admits it.
    /// </param>
    public HeartbeatConnection(
        ActorLoop loop,
        LoopSocket link,
        IActorRef receiver,
        MessageAuthenticator authenticator,
        Action<HeartbeatConnection> ended,
        Func<bool>? isAllowed = null
    )
    {
        _authenticator = authenticator;
        _loop = loop;
        _link = link;
        _receiver = receiver;
        _ended = ended;
        _isAllowed = isAllowed;
        loop.Watch(link.Socket, OnReadable);
        // The first frames may have arrived with the end of the TLS handshake.
        if (link.HasBuffered)
            loop.Post(OnReadable);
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
                if (!_unsent.IsEmpty || _link.HasUnsent)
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
        _link.Flush();
        _unsent = _unsent[Send(_unsent.Span)..];
        return _unsent.IsEmpty && !_link.HasUnsent;
    }

    private void AwaitCapacity()
    {
        if (!_isClosed)
            _link.WatchCapacity(OnCapacity);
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
        _loop.Unwatch(_link.Socket);
        _link.Dispose();
    }

    private int Send(ReadOnlySpan<byte> bytes) =>
        // Errors are ignored here: the reading side sees the same failure, and reports it.
        bytes.IsEmpty
            ? 0
            : _link.Send(bytes, out _);

    private void OnReadable()
    {
        if (_isClosed)
            return;
        while (_isAllowed?.Invoke() != false && TryRead())
        {
            if (!_link.HasBuffered)
                return;
        }

        Close();
        _ended(this);
    }

    /// <summary>Reads only once, so that a flooding peer cannot monopolize the loop.</summary>
    /// <returns>False if the connection has ended.</returns>
    private bool TryRead()
    {
        if (_filled == _buffer.Length)
            Array.Resize(ref _buffer, _buffer.Length * 2);
        var read = _link.Receive(_buffer.AsMemory(_filled), out var error);
        if (error == SocketError.WouldBlock)
            return true;
        _filled += read;
        try
        {
            DeliverFrames();
            return read > 0;
        }
        catch (InvalidDataException garbage)
        {
            _receiver.Tell(new InvalidHeartbeatFrame(garbage.Message), ActorRefs.NoSender);
            return false;
        }
    }

    /// <exception cref="InvalidDataException">The peer does not speak this protocol.</exception>
    private void DeliverFrames()
    {
        var consumed = 0;
        while (_filled - consumed >= HeartbeatCodec.HeaderBytes)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(consumed));
            if (length is < 0 or > HeartbeatCodec.MaxFrameBytes)
                throw new InvalidDataException($"invalid heartbeat frame length ({length} bytes)");
            var end = consumed + HeartbeatCodec.HeaderBytes + length;
            if (end > _filled)
                break;
            var body = _buffer.AsSpan((consumed + HeartbeatCodec.HeaderBytes)..end);
            if (!HeartbeatCodec.IsTrusted(body, _authenticator))
                throw new InvalidDataException("the heartbeat is not signed with failover.secret");
            var frame = HeartbeatCodec.Decode(body, _received);
            _received.Advance(frame);
            if (
                !_authenticator.IsIsolated
                && (frame is not RegisterEnvelope || HeartbeatCodec.IsAccepted(body, _authenticator))
            )
                _receiver.Tell(ToInput(frame), ActorRefs.NoSender);
            consumed = end;
        }

        _buffer.AsSpan(consumed.._filled).CopyTo(_buffer);
        _filled -= consumed;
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
