using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Failover.Transport.Sockets;

/// <summary>A non-blocking connection that the event loop reads and writes directly, with or without TLS.</summary>
/// <remarks>The handshake takes milliseconds of CPU time, so it runs on the thread pool. After it, only the loop may call this.</remarks>
internal sealed class LoopSocket : IDisposable
{
    /// <summary>Bounds the encrypted bytes that wait for room in the socket.</summary>
    private const int EncryptBytes = 64 * 1024;

    private readonly Socket _socket;
    private readonly ActorLoop _loop;
    private LoopStream? _records;
    private SslStream? _tls;

    /// <summary>An empty read, which completes when there is plaintext or the stream has ended.</summary>
    private ValueTask<int>? _plaintext;

    /// <summary>TLS has nothing buffered, so no read is pending: one that starts when the socket is readable costs less.</summary>
    private bool _isDrained;
    private Action? _onWritable;
    private bool _hasEnded;

    public LoopSocket(Socket socket, ActorLoop loop)
    {
        (_socket, _loop) = (socket, loop);
        socket.Blocking = false;
    }

    public Socket Socket => _socket;

    /// <summary>Null without TLS. It may be used as an ordinary stream until the first <see cref="Receive"/> or <see cref="Send"/>.</summary>
    public Stream? Secured => _tls;

    /// <summary>Whether <see cref="Receive"/> must be called again at once. The socket does not signal what TLS has buffered.</summary>
    public bool HasBuffered => _tls is not null && !_hasEnded && !_isDrained && _plaintext?.IsCompleted != false;

    /// <summary>Whether bytes that <see cref="Send"/> has accepted are held, or wait for room.</summary>
    public bool HasUnsent => _records?.HasUnsent == true;

    /// <summary>The TLS error that has ended the connection, if any.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Whether the peer has closed its side, and no request precedes that. With TLS, records may precede it.</summary>
    /// <remarks>A close_notify alert looks like any other record, so the state of TCP has to tell.</remarks>
    public bool IsEnding =>
        _tls is not null && TcpInfo.Of(_socket) is { } tcp
            ? !tcp.IsEstablished
            : _socket.Poll(0, SelectMode.SelectRead) && _socket.Available == 0;

    /// <summary>Performs the handshake. Call it off the loop.</summary>
    public Task Secure(Func<SslStream, Task> authenticate)
    {
        _socket.NoDelay = true;
        return authenticate(_tls = new SslStream(_records = new LoopStream(_socket, _loop)));
    }

    /// <inheritdoc cref="Socket.Receive(Span{byte}, SocketFlags, out SocketError)"/>
    [System.Diagnostics.CodeAnalysis.SuppressMessage(
        "Reliability",
        "CA2012",
        Justification = "Each is polled, and consumed once."
    )]
    public int Receive(Memory<byte> buffer, out SocketError error)
    {
        if (_tls is null || _records is null)
            return _socket.Receive(buffer.Span, SocketFlags.None, out error);
        error = Failure is null ? _records.Error : SocketError.ConnectionAborted;
        if (_hasEnded)
            return 0;
        try
        {
            _records.MoveToLoop();
            if (_isDrained)
                _records.OnReadable();
            _isDrained = false;
            var ready = _plaintext ??= _tls.ReadAsync(Memory<byte>.Empty);
            if (!ready.IsCompleted)
                _records.OnReadable();
            error = SocketError.WouldBlock;
            if (!ready.IsCompleted)
                return 0;
            _plaintext = null;
            ready.GetAwaiter().GetResult();
            // The read completes at once, unless the empty one has already reported the end of the stream.
            var read = _tls.ReadAsync(buffer);
            var count = read.IsCompleted ? read.GetAwaiter().GetResult() : 0;
            (_hasEnded, error) = (count == 0, count == 0 ? _records.Error : SocketError.Success);
            _isDrained = _records.HasReadOneRecord && count < buffer.Length;
            if (count > 0 && !_isDrained)
                _plaintext = _tls.ReadAsync(Memory<byte>.Empty);
            return count;
        }
        catch (Exception broken) when (broken is IOException or AuthenticationException or InvalidOperationException)
        {
            (Failure, _hasEnded, error) = (broken, true, SocketError.ConnectionAborted);
            return 0;
        }
    }

    /// <param name="hold">With TLS, only encrypts the bytes, and leaves them for <see cref="Flush"/>.</param>
    /// <returns>The bytes accepted. If that is not all, or <see cref="HasUnsent"/>, call <see cref="WatchCapacity"/>.</returns>
    public int Send(ReadOnlySpan<byte> bytes, out SocketError error, bool hold = false)
    {
        if (_tls is null || _records is null)
            return _socket.Send(bytes, SocketFlags.None, out error);
        var accepted = 0;
        try
        {
            _records.MoveToLoop();
            while (accepted < bytes.Length && !_records.HasUnsent && _records.Error == SocketError.Success)
            {
                var next = bytes.Slice(accepted, Math.Min(EncryptBytes, bytes.Length - accepted));
                if (hold)
                    _records.Hold();
                _tls.Write(next);
                accepted += next.Length;
            }

            error = _records.Error;
        }
        catch (Exception broken) when (broken is IOException or AuthenticationException or InvalidOperationException)
        {
            error = SocketError.ConnectionAborted;
        }

        return accepted;
    }

    /// <summary>Sends as many of the accepted bytes as the socket has room for.</summary>
    public SocketError Flush()
    {
        _records?.Flush();
        return _records?.Error ?? SocketError.Success;
    }

    /// <summary>Calls back once, when the accepted bytes have left and the socket has room.</summary>
    public void WatchCapacity(Action onWritable)
    {
        _onWritable = onWritable;
        _loop.WatchCapacity(_socket, OnCapacity);
    }

    /// <summary>Sends the accepted bytes that are left, after the loop has let go of the connection.</summary>
    public async Task Drain(CancellationToken cancellation)
    {
        for (; HasUnsent; _records!.Flush())
            await Task.Delay(10, cancellation).ConfigureAwait(false);
    }

    public void Dispose()
    {
        _tls?.Dispose();
        _socket.Dispose();
    }

    private void OnCapacity()
    {
        _records?.Flush();
        if (HasUnsent)
            _loop.WatchCapacity(_socket, OnCapacity);
        else
            _onWritable?.Invoke();
    }
}
