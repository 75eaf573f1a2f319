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
/// <remarks>Any thread may write. Everything else runs on the loop, except that TLS reads run on the thread pool.</remarks>
internal sealed class LoopConnection : AssociationHandle
{
    private const int Prefix = sizeof(int);
    private const int BufferBytes = 64 * 1024;
    private const int MaxKeptBytes = 2 << 20;
    private const int KindShift = 30;

    /// <summary>Only a peer that has stopped reading fills it, so several may share the runtime's memory.</summary>
    private static readonly long MaxBacklogBytes = Math.Min(
        128L << 20,
        MemoryBudget.OfProcess[MemoryUse.Runtime] * 3 / 7
    );

    private readonly Socket _socket;
    private readonly Stream? _secured;
    private readonly ActorLoop _loop;
    private readonly int _maxMessageBytes;
    private readonly ReplicaChannel _lines;
    private readonly Action<LoopConnection, string?> _onClose;
    private IHandleEventListener? _listener;
    private byte[] _received = new byte[BufferBytes];
    private int _filled;
    private readonly SendQueue _toSend = new(MaxBacklogBytes);
    private bool _isWritingTls;
    private bool _willSend;
    private Action? _send;
    private volatile bool _isClosed;

    /// <param name="secured">The TLS stream; null for plain TCP.</param>
    /// <param name="maxMessageBytes">The maximum message size. A larger message closes the connection.</param>
    /// <param name="onClose">Receives the TLS error, if there was one.</param>
    public LoopConnection(
        Address local,
        Address remote,
        Socket socket,
        Stream? secured,
        ActorLoop loop,
        int maxMessageBytes,
        ReplicaChannel lines,
        Action<LoopConnection, string?> onClose
    )
        : base(local, remote)
    {
        (_socket, _secured, _loop, _maxMessageBytes, _lines, _onClose) = (
            socket,
            secured,
            loop,
            maxMessageBytes,
            lines,
            onClose
        );
        (_socket.Blocking, _socket.NoDelay) = (secured is not null, true);
        // Reading starts once Akka.Remote has registered its listener.
        ReadHandlerSource.Task.ContinueWith(
            ready => _loop.Post(() => Start(ready.Result)),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
    }

    /// <summary>Whether a complete message has arrived.</summary>
    public bool HasReceived { get; private set; }

    /// <summary>
    /// Called for each message that is dropped because the peer does not keep up. Senders retry as after any message loss;
    /// closing the connection instead would lose the whole backlog and make Akka.Remote buffer in our place.
    /// </summary>
    public Action? Dropped { get; init; }

    public bool IsOpen => !_isClosed;

    /// <summary>The sender of the last forwarded request, and its serialized path. Only the reader uses it.</summary>
    public (byte[] Path, IActorRef Actor)? Asker { get; set; }

    public override bool Write(ByteString payload) => Write(FrameKind.Akka, payload.Memory);

    /// <returns>False if the connection is closed.</returns>
    public bool Write(FrameKind kind, ReadOnlyMemory<byte> message)
    {
        var mark = (int)kind << KindShift;
        if (_loop.IsCurrent)
            Append(message.Span, mark);
        else
            _loop.Post(() => Append(message.Span, mark));
        return !_isClosed;
    }

#pragma warning disable CS0672 // Obsolete in Akka.NET, but abstract.
    public override void Disassociate() => _loop.Post(() => Close());
#pragma warning restore CS0672

    public void Close(string? reason = null)
    {
        if (_isClosed)
            return;
        Send();
        _isClosed = true;
        _loop.Unwatch(_socket);
        _socket.Dispose();
        _onClose(this, reason);
        _listener?.Notify(new Disassociated(DisassociateInfo.Unknown));
    }

    private void Start(IHandleEventListener listener)
    {
        _listener = listener;
        if (_isClosed)
            _listener.Notify(new Disassociated(DisassociateInfo.Unknown));
        else if (_secured is not null)
            _ = Receive(_secured);
        else
            _loop.Watch(_socket, Receive);
    }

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
        if (_secured is not null)
        {
            _ = Send(_secured);
            return;
        }

        _willSend = false;
        while (!_isClosed && _toSend.Peek() is { IsEmpty: false } bytes)
        {
            var sent = _socket.Send(bytes.Span, SocketFlags.None, out var error);
            // After an error the bytes are discarded: the next read detects the closed connection.
            _toSend.Advance(error is SocketError.Success or SocketError.WouldBlock ? sent : bytes.Length);
            if (error == SocketError.WouldBlock)
            {
                _willSend = true;
                _loop.WatchRoom(_socket, Send);
                return;
            }
        }
    }

    /// <summary>One write is in flight at a time; later messages form the next batch.</summary>
    private async Task Send(Stream secured)
    {
        if (_isWritingTls)
            return;
        _willSend = false;
        if (_toSend.Peek() is not { IsEmpty: false } bytes)
            return;
        _isWritingTls = true;
        try
        {
            await secured.WriteAsync(bytes).ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is IOException or ObjectDisposedException)
        {
            // The reader detects the closed connection.
        }

        if (_loop.IsCurrent)
            Sent();
        else
            _loop.Post(Sent);
    }

    private void Sent()
    {
        _isWritingTls = false;
        _toSend.Advance(_toSend.Peek().Length);
        if (!_isClosed)
            Send();
    }

    private async Task Receive(Stream secured)
    {
        string? reason = null;
        try
        {
            int count;
            do
            {
                count = await secured.ReadAsync(_received.AsMemory(_filled)).ConfigureAwait(false);
                _filled += count;
            } while (count > 0 && TakeMessages());
        }
        catch (Exception lost) when (lost is IOException or ObjectDisposedException)
        {
            reason = (lost.InnerException as AuthenticationException)?.Message;
        }

        // With TLS 1.3 this is the only sign that the peer rejected our certificate.
        if (!HasReceived && !_isClosed)
            reason ??= "no reason was given. It may have rejected this node's certificate: check its log";
        await secured.DisposeAsync().ConfigureAwait(false);
        _loop.Post(() => Close(reason));
    }

    private void Receive()
    {
        try
        {
            ReceiveSome();
        }
        catch (OutOfMemoryException)
        {
            // Otherwise the node would look healthy while every large message drops the connection.
            EndGuard.End("error: no memory is left for messages from another node: terminating the process\n"u8);
            throw;
        }
    }

    private void ReceiveSome()
    {
        var count = _socket.Receive(_received.AsSpan(_filled), SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
            return;
        _filled += count;
        if (count == 0 || error != SocketError.Success || !TakeMessages())
            Close();
    }

    /// <returns>False on a malformed message.</returns>
    private bool TakeMessages()
    {
        var at = 0;
        var needed = BufferBytes;
        while (_filled - at >= Prefix)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(_received.AsSpan(at));
            var kind = (FrameKind)(length >>> KindShift);
            length &= (1 << KindShift) - 1;
            if (length > _maxMessageBytes)
                return false;
            if (_filled - at - Prefix < length)
            {
                needed = Math.Max(BufferBytes, Prefix + length);
                break;
            }

            at += Prefix;
            HasReceived = true;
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
        if (kind != FrameKind.Akka)
            return _lines.TryTake(kind, message, this);
        _listener!.Notify(new InboundPayload(ByteString.CopyFrom(message)));
        return true;
    }
}
