using System.Buffers;
using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace Failover.Transport.Sockets;

/// <summary>The stream below a <see cref="LoopSocket"/>'s TLS: a non-blocking socket whose readiness the event loop reports.</summary>
/// <remarks>
/// It makes no asynchronous socket call, because after one, .NET's socket thread would wake for every message. During the handshake it
/// is an ordinary stream for the thread pool. After <see cref="MoveToLoop"/>, only the loop may use it.
/// </remarks>
internal sealed class LoopStream(Socket socket, ActorLoop loop) : Stream, IValueTaskSource<int>
{
    /// <summary>A peer that sends without a pause gets this much per turn of the loop.</summary>
    private const int BytesPerTurn = 64 * 1024;

    private ManualResetValueTaskSourceCore<int> _read;
    private Memory<byte>? _destination;
    private int _latencyMargin;
    private ArrayBufferWriter<byte>? _unsent;
    private ArrayBufferWriter<byte>? _held;
    private int _sent;
    private bool _isOnLoop;

    /// <summary>Whether written bytes wait for <see cref="Flush"/>, because they are held or the socket had no room.</summary>
    public bool HasUnsent => _unsent is not null;

    /// <summary>Whether the last read from the socket returned exactly one TLS record of application data.</summary>
    public bool HasReadOneRecord { get; private set; }

    /// <summary>The first error of the socket. Reads then report the end of the stream, and writes are discarded.</summary>
    public SocketError Error { get; private set; }

    public override bool CanRead => true;
    public override bool CanWrite => true;
    public override bool CanSeek => false;
    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public void MoveToLoop() => _isOnLoop = true;

    /// <summary>Keeps the following writes until <see cref="Flush"/>. They must be small, because their buffer is never freed.</summary>
    public void Hold() => _unsent ??= _held ??= new();

    /// <summary>Completes the pending read. Its continuations run before this returns.</summary>
    public void OnReadable()
    {
        _latencyMargin = BytesPerTurn;
        if (_destination is not { } destination || TryReceive(destination) is not { } count)
            return;
        _destination = null;
        _read.SetResult(count);
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_isOnLoop)
            return ReadOffLoop(buffer, cancellationToken);
        if (TryReceive(buffer) is { } count)
            return new(count);
        _destination = buffer;
        _read.Reset();
        return new(this, _read.Version);
    }

    /// <summary>Never blocks: the bytes that do not fit are kept for <see cref="Flush"/>.</summary>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (_unsent is null)
            buffer = buffer[Send(buffer)..];
        if (!buffer.IsEmpty)
            (_unsent ??= new()).Write(buffer);
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        Write(buffer.Span);
        for (; HasUnsent && !_isOnLoop; Flush())
            await Until(loop.WatchCapacity, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Sends as much as the socket has room for.</summary>
    public override void Flush()
    {
        if (_unsent is null || (_sent += Send(_unsent.WrittenSpan[_sent..])) < _unsent.WrittenCount)
            return;
        _unsent.ResetWrittenCount();
        (_unsent, _sent) = (null, 0);
    }

    /// <summary>The base class would flush on another thread.</summary>
    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    int IValueTaskSource<int>.GetResult(short token) => _read.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _read.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _read.OnCompleted(continuation, state, token, flags);

    private async ValueTask<int> ReadOffLoop(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (true)
        {
            await Until(loop.Watch, cancellation).ConfigureAwait(false);
            _latencyMargin = BytesPerTurn;
            if (TryReceive(buffer) is { } count)
                return count;
        }
    }

    /// <summary>When this returns or throws, the loop has stopped watching the socket, so it may be closed.</summary>
    private async Task Until(Action<Socket, Action> watch, CancellationToken cancellation)
    {
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(() => watch(socket, Done));
        await using (cancellation.Register(() => loop.Post(Done)))
            await ready.Task.ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();

        void Done()
        {
            if (ready.Task.IsCompleted)
                return;
            loop.Unwatch(socket);
            ready.TrySetResult();
        }
    }

    /// <param name="buffer">If it is empty, the caller only waits until there is something to read.</param>
    /// <returns>Null if the caller must wait.</returns>
    private int? TryReceive(Memory<byte> buffer)
    {
        if (_latencyMargin <= 0)
            return null;
        if (buffer.IsEmpty)
            return 0;
        var count = socket.Receive(buffer.Span, SocketFlags.None, out var error);
        HasReadOneRecord = IsOneRecord(buffer.Span[..count]);
        // A short read has emptied the socket, and another call would only confirm that.
        _latencyMargin = count < buffer.Length ? 0 : _latencyMargin - count;
        if (error == SocketError.WouldBlock)
            return null;
        if (Error == SocketError.Success)
            Error = error;
        return count;
    }

    /// <summary>A record's header is its type (23 for application data), the version 3.3 and its length (RFC 8446, 5.2).</summary>
    private static bool IsOneRecord(ReadOnlySpan<byte> bytes) =>
        bytes is [23, 3, 3, var high, var low, .. var body] && body.Length == ((high << 8) | low);

    private int Send(ReadOnlySpan<byte> bytes)
    {
        var sent = socket.Send(bytes, SocketFlags.None, out var error);
        if (error is SocketError.Success or SocketError.WouldBlock)
            return sent;
        if (Error == SocketError.Success)
            Error = error;
        return bytes.Length;
    }
}
