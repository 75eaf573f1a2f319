using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Failover.Transport.Peers;

/// <summary>
/// One of <see cref="LoopTransport"/>'s connections. Each message follows its length, four bytes with the lowest first. Where the highest
/// bit is set, it is none of the engine's, but of <see cref="PeerLines"/>.
/// </summary>
/// <remarks>
/// Messages may be written from any thread; all else happens on the loop's. With TLS one of .NET's threads waits for what
/// comes in and decrypts it.
/// </remarks>
internal sealed class LoopConnection : AssociationHandle
{
    private const int Prefix = sizeof(int);
    private const int Room = 64 * 1024;
    private const int PastEngine = int.MinValue;

    private readonly Socket _socket;
    private readonly Stream? _secured;
    private readonly ActorLoop _loop;
    private readonly int _longest;
    private readonly PeerLines _lines;
    private readonly Action<LoopConnection, string?> _onClose;
    private IHandleEventListener? _engine;
    private byte[] _received = new byte[Room];
    private int _filled;
    private ArrayBufferWriter<byte> _toSend = new(Room);
    private ArrayBufferWriter<byte> _underWay = new(Room);
    private int _sent;
    private bool _willSend;
    private volatile bool _isClosed;

    /// <param name="secured">The socket's stream, if the two speak TLS.</param>
    /// <param name="longest">A longer message is not accepted: it closes the connection.</param>
    /// <param name="onClose">Told why, if the other side said so in TLS.</param>
    public LoopConnection(
        Address local,
        Address remote,
        Socket socket,
        Stream? secured,
        ActorLoop loop,
        int longest,
        PeerLines lines,
        Action<LoopConnection, string?> onClose
    )
        : base(local, remote)
    {
        (_socket, _secured, _loop, _longest, _lines, _onClose) = (socket, secured, loop, longest, lines, onClose);
        (_socket.Blocking, _socket.NoDelay) = (secured is not null, true);
        // Nothing is read before the engine says who takes it.
        ReadHandlerSource.Task.ContinueWith(
            ready => _loop.Post(() => Start(ready.Result)),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
    }

    /// <summary>Whether anything was understood that came in.</summary>
    public bool HasHeard { get; private set; }

    public override bool Write(ByteString payload) => Write(payload.Memory, 0);

    /// <summary>Sends what is none of the engine's messages.</summary>
    public bool Write(byte[] message) => Write(message, PastEngine);

    private bool Write(ReadOnlyMemory<byte> message, int mark)
    {
        if (_loop.IsCurrent)
            Append(message.Span, mark);
        else
            _loop.Post(() => Append(message.Span, mark));
        return !_isClosed;
    }

#pragma warning disable CS0672 // The engine marks it so, to have its callers say why; it must be overridden all the same.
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
        _engine?.Notify(new Disassociated(DisassociateInfo.Unknown));
    }

    private void Start(IHandleEventListener engine)
    {
        _engine = engine;
        if (_isClosed)
            _engine.Notify(new Disassociated(DisassociateInfo.Unknown));
        else if (_secured is not null)
            _ = Receive(_secured);
        else
            _loop.Watch(_socket, Receive);
    }

    private void Append(ReadOnlySpan<byte> message, int mark)
    {
        if (_isClosed)
            return;
        BinaryPrimitives.WriteInt32LittleEndian(_toSend.GetSpan(Prefix), message.Length | mark);
        _toSend.Advance(Prefix);
        _toSend.Write(message);
        if (_willSend)
            return;
        // What the actors write in the same turn goes out in one piece.
        _willSend = true;
        _loop.Post(Send);
    }

    private void Send()
    {
        if (_secured is not null)
        {
            _ = Send(_secured);
            return;
        }

        _willSend = false;
        while (!_isClosed && _sent < _toSend.WrittenCount)
        {
            _sent += _socket.Send(_toSend.WrittenSpan[_sent..], SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock)
            {
                _willSend = true;
                _loop.WatchRoom(_socket, Send);
                return;
            }

            // The loop finds the end of the connection when it reads.
            if (error != SocketError.Success)
                break;
        }

        _sent = 0;
        _toSend.ResetWrittenCount();
    }

    /// <summary>One batch at a time: what is written meanwhile is the next one.</summary>
    private async Task Send(Stream secured)
    {
        if (_underWay.WrittenCount > 0)
            return;
        _willSend = false;
        if (_toSend.WrittenCount == 0)
            return;
        (_toSend, _underWay) = (_underWay, _toSend);
        try
        {
            await secured.WriteAsync(_underWay.WrittenMemory).ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is IOException or ObjectDisposedException)
        {
            // What reads finds the end of the connection.
        }

        if (_loop.IsCurrent)
            Sent();
        else
            _loop.Post(Sent);
    }

    private void Sent()
    {
        _underWay.ResetWrittenCount();
        if (_toSend.WrittenCount > 0 && !_isClosed)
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

        // With TLS 1.3 a node learns so that the other one has not accepted its certificate.
        if (!HasHeard && !_isClosed)
            reason ??= "it has not said why. It may not accept this node's certificate: its log tells";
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
            // Small messages would still get through, and each large one cost the connection: a node that serves half.
            EndGuard.End("error: no memory is left for what another node sends: the process is ended\n"u8);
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

    /// <returns>False if what comes cannot be a message.</returns>
    private bool TakeMessages()
    {
        var at = 0;
        var needed = Room;
        while (_filled - at >= Prefix)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(_received.AsSpan(at));
            var isPastEngine = length < 0;
            length &= ~PastEngine;
            if (length > _longest)
                return false;
            if (_filled - at - Prefix < length)
            {
                needed = Math.Max(Room, Prefix + length);
                break;
            }

            at += Prefix;
            HasHeard = true;
            if (!isPastEngine)
                _engine!.Notify(new InboundPayload(ByteString.CopyFrom(_received, at, length)));
            else if (!_lines.TryTake(_received.AsSpan(at, length).ToArray()))
                return false;
            at += length;
        }

        if (at == 0 && needed == _received.Length)
            return true;
        var rest = _received.AsSpan(at, _filled - at);
        var next = needed == _received.Length ? _received : new byte[needed];
        rest.CopyTo(next);
        (_received, _filled) = (next, rest.Length);
        return true;
    }
}
