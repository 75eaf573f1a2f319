using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Remote.Transport;
using Failover.Core.Memory;
using Google.Protobuf;

namespace Failover.Transport.Peers;

/// <summary>
/// A connection of <see cref="LoopTransport"/>. Each message has a 4-byte little-endian length prefix, whose top two bits
/// are the <see cref="FrameKind"/>.
/// </summary>
/// <remarks>Any thread may write. Everything else runs on the loop.</remarks>
internal sealed class LoopConnection : AssociationHandle
{
    private const int Prefix = sizeof(int);
    private const int BufferBytes = 64 * 1024;
    private const int MaxKeptBytes = 2 << 20;
    private const int KindShift = 30;

    // Before it is authenticated, a node sends only Akka.Remote's handshake and heartbeats.
    private const int MaxHeldFrames = 16;
    private const int MaxHeldFrameBytes = 4096;

    /// <summary>Only a peer that has stopped reading fills it, so several may share the runtime's memory.</summary>
    private static readonly long MaxBacklogBytes = Math.Min(
        128L << 20,
        MemoryBudget.OfProcess[MemoryUse.Runtime] * 3 / 7
    );

    /// <summary>
    /// Akka.Remote learns this much later that the peer has closed the connection. Stopping its actors takes the event loop several
    /// milliseconds, just when a failover needs it.
    /// </summary>
    private static readonly TimeSpan ReportLossAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>How long the last messages of a process that has exited may still arrive.</summary>
    private static readonly TimeSpan CloseAfterExit = TimeSpan.FromMilliseconds(500);

    /// <summary>For a connection that is in use, whose proof may wait behind other messages.</summary>
    private static readonly TimeSpan ProofTimeout = TimeSpan.FromSeconds(10);

    private readonly LoopSocket _link;
    private readonly ActorLoop _loop;
    private readonly int _maxMessageBytes;
    private readonly ReplicaChannel _lines;
    private readonly Action<LoopConnection, string?> _onClose;
    private IHandleEventListener? _listener;
    private byte[] _received = new byte[BufferBytes];
    private int _filled;
    private readonly SendQueue _toSend = new(MaxBacklogBytes);
    private bool _willSend;
    private Action? _send;
    private volatile bool _isClosed;

    /// <summary>The frames that arrived before the peer's proof; null once frames are delivered.</summary>
    private List<byte[]>? _held;

    /// <param name="maxMessageBytes">The maximum message size. A larger message closes the connection.</param>
    /// <param name="onClose">Receives the TLS error, if there was one.</param>
    public LoopConnection(
        Address local,
        Address remote,
        LoopSocket link,
        ActorLoop loop,
        int maxMessageBytes,
        ReplicaChannel lines,
        Action<LoopConnection, string?> onClose
    )
        : base(local, remote)
    {
        (_link, _loop, _maxMessageBytes, _lines, _onClose) = (link, loop, maxMessageBytes, lines, onClose);
        link.Socket.NoDelay = true;
        // Reading starts once Akka.Remote has registered its listener.
        ReadHandlerSource.Task.ContinueWith(
            ready => _loop.Post(() => Start(ready.Result)),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
    }

    /// <summary>Whether a message has been delivered.</summary>
    public bool HasReceived { get; private set; }

    /// <summary>Called before the first message is delivered. By then each end has accepted the other.</summary>
    public Action<LoopConnection>? Established { get; init; }

    public PeerHandshake? Handshake { get; init; }

    /// <summary>Why authentication has failed, if it has.</summary>
    public string? Refusal { get; private set; }

    /// <summary>
    /// Called for each message that is dropped because the peer does not keep up. Senders retry as after any message loss;
    /// closing the connection instead would lose the whole backlog and make Akka.Remote buffer in our place.
    /// </summary>
    public Action? Dropped { get; init; }

    public bool IsOpen => !_isClosed;

    /// <summary>The sender of the last forwarded request, and its serialized path. Only the reader uses it.</summary>
    public (byte[] Path, IActorRef Actor)? ReplyTo { get; set; }

    /// <summary>A closed connection drops the message, as one does whose loss is not known yet. A refusal would start Akka.Remote's retry timer.</summary>
    public override bool Write(ByteString payload)
    {
        Write(FrameKind.Akka, payload.Span);
        return true;
    }

    /// <returns>False if the connection is closed.</returns>
    public bool Write(FrameKind kind, ReadOnlySpan<byte> message)
    {
        var mark = (int)kind << KindShift;
        if (_loop.IsCurrent)
            Append(message, mark);
        else
            AppendOnLoop(message.ToArray(), mark);
        return !_isClosed;
    }

#pragma warning disable CS0672 // Obsolete in Akka.NET, but abstract.
    public override void Disassociate() => _loop.Post(() => Close());
#pragma warning restore CS0672

    public void Close() => Close(reason: null, isLost: false);

    /// <summary>Closes the connection even if the peer's close never arrives. Akka.Remote would keep sending into it, and not dial the next process.</summary>
    public void OnPeerExited() => _lines.Scheduler.ScheduleOnce(CloseAfterExit, () => _loop.Post(Close));

    /// <summary>Challenges a connection that is in use. It keeps delivering meanwhile, so that nodes see no interruption.</summary>
    public void Reauthenticate()
    {
        if (_listener is null || Handshake is not { Pending: null } handshake)
            return;
        Write(FrameKind.Akka, handshake.Challenge());
        var nonce = handshake.Pending;
        _lines.Scheduler.ScheduleOnce(ProofTimeout, () => _loop.Post(() =>
            {
                if (handshake.Pending == nonce)
                    Close();
            }));
    }

    private void Close(string? reason, bool isLost)
    {
        if (_isClosed)
            return;
        Send();
        _isClosed = true;
        _loop.Unwatch(_link.Socket);
        _link.Dispose();
        _onClose(this, reason);
        if (isLost)
            _lines.Scheduler.ScheduleOnce(ReportLossAfter, ReportClosed);
        else
            ReportClosed();
    }

    private void ReportClosed() => _listener?.Notify(new Disassociated(DisassociateInfo.Unknown));

    private void Start(IHandleEventListener listener)
    {
        _listener = listener;
        if (_isClosed)
        {
            ReportClosed();
            return;
        }

        // Akka.Remote's handshake timeout closes the connection if no proof arrives.
        if (Handshake is { IsRequired: true })
        {
            _held = [];
            Write(FrameKind.Akka, Handshake.Challenge());
        }

        _loop.Watch(_link.Socket, Receive);
        // The first messages may have arrived with the end of the handshake.
        if (_link.HasBuffered)
            Receive();
    }

    private void AppendOnLoop(byte[] message, int mark) => _loop.Post(() => Append(message, mark));

    private void Append(ReadOnlySpan<byte> message, int mark)
    {
        if (_isClosed || _lines.IsIsolated)
            return;
        if (!_toSend.TryAdd(message.Length | mark, message))
            Dropped?.Invoke();
        if (_willSend)
            return;
        // Messages written in the same turn share one send.
        _willSend = true;
        _loop.AfterBatch(_send ??= Send);
    }

    private void Send()
    {
        _willSend = false;
        while (!_isClosed && _toSend.Peek() is { IsEmpty: false } bytes)
        {
            var sent = _link.Send(bytes.Span, out var error);
            // After an error the bytes are discarded: the next read detects the closed connection.
            _toSend.Advance(error is SocketError.Success or SocketError.WouldBlock ? sent : bytes.Length);
            if (error == SocketError.WouldBlock || _link.HasUnsent)
            {
                _willSend = true;
                _link.WatchCapacity(_send ??= Send);
                return;
            }
        }
    }

    private void Receive()
    {
        try
        {
            do ReceiveSome();
            while (!_isClosed && _link.HasBuffered);
        }
        catch (OutOfMemoryException)
        {
            // Otherwise the node would look healthy while every large message drops the connection.
            ShutdownWatchdog.End(
                "error: no memory is left for messages from another node: terminating the process\n"u8
            );
            throw;
        }
        catch
        {
            // A receiver has failed, and the next read would deliver the same messages again.
            Close();
            throw;
        }
    }

    private void ReceiveSome()
    {
        var count = _link.Receive(_received.AsMemory(_filled), out var error);
        if (error == SocketError.WouldBlock)
            return;
        _filled += count;
        if (count == 0 || error != SocketError.Success || !TakeMessages())
            Close(_link.Secured is null || Refusal is not null ? null : TlsFailure(), isLost: true);
    }

    /// <summary>With TLS 1.3, an early close is the only sign that the peer has rejected our certificate.</summary>
    private string? TlsFailure() =>
        (_link.Failure?.InnerException as AuthenticationException)?.Message
        ?? (HasReceived ? null : "no reason was given. It may have rejected this node's certificate: check its log");

    /// <returns>False on a malformed message, or if authentication fails.</returns>
    private bool TakeMessages()
    {
        var at = 0;
        var needed = BufferBytes;
        while (_filled - at >= Prefix)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(_received.AsSpan(at));
            var kind = (FrameKind)(length >>> KindShift);
            length &= (1 << KindShift) - 1;
            if (length > (_held is null ? _maxMessageBytes : MaxHeldFrameBytes))
                return false;
            if (_filled - at - Prefix < length)
            {
                needed = Math.Max(BufferBytes, Prefix + length);
                break;
            }

            at += Prefix;
            if (!_lines.IsIsolated && !TryDeliver(kind, _received.AsSpan(at, length)))
                return false;
            at += length;
        }

        // A buffer that has grown for an ordinary batch is kept for the next one.
        if (_received.Length <= MaxKeptBytes)
            needed = Math.Max(needed, _received.Length);
        if (at == 0 && needed == _received.Length)
            return true;
        var rest = _received.AsSpan(at, _filled - at);
        var next = needed == _received.Length ? _received : new byte[needed];
        rest.CopyTo(next);
        (_received, _filled) = (next, rest.Length);
        return true;
    }

    private bool TryDeliver(FrameKind kind, ReadOnlySpan<byte> message)
    {
        if (kind == FrameKind.Akka && Handshake is not null && PeerHandshake.Owns(message))
            return TryAuthenticate(Handshake, message);
        if (_held is not null)
        {
            _held.Add(message.ToArray());
            return kind == FrameKind.Akka && _held.Count <= MaxHeldFrames;
        }

        if (!HasReceived)
        {
            HasReceived = true;
            Established?.Invoke(this);
        }

        if (kind != FrameKind.Akka)
            return _lines.TryTake(kind, message, this);
        _listener!.Notify(new InboundPayload(ByteString.CopyFrom(message)));
        return true;
    }

    private bool TryAuthenticate(PeerHandshake handshake, ReadOnlySpan<byte> frame)
    {
        if (handshake.Receive(frame) is { } reply)
            Write(FrameKind.Akka, reply);
        if ((Refusal = handshake.Failure) is not null)
            return false;
        if (handshake.Pending is not null || _held is not { } held)
            return true;
        _held = null;
        return held.TrueForAll(message => TryDeliver(FrameKind.Akka, message));
    }
}
