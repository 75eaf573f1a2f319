using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Failover.Transport.Loop;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Failover.Transport.Clients;

/// <summary>A client's socket that the event loop reads and writes directly.</summary>
internal sealed class LoopClient(LoopSocket link, ActorLoop loop) : ConnectionContext, IClientLink, IThreadPoolWorkItem
{
    private const int MaxHeldBytes = 2048;
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    [ThreadStatic]
    private static byte[]? _buffer;

    private readonly Socket _socket = link.Socket;
    private readonly CancellationTokenSource _disposed = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IClientProtocol? _protocol;
    private bool _isFull;
    private bool _isHolding;

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    public override string ConnectionId { get; set; } = Guid.NewGuid().ToString("N");
    public override IFeatureCollection Features { get; } = new FeatureCollection();
    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();
    public override EndPoint? RemoteEndPoint { get; set; } = ListeningSocket.Unmapped(link.Socket.RemoteEndPoint);
    public override EndPoint? LocalEndPoint { get; set; } = ListeningSocket.Unmapped(link.Socket.LocalEndPoint);
    public override CancellationToken ConnectionClosed => _disposed.Token;

    /// <summary>For middleware that refuses the connection instead of calling <see cref="Run"/>.</summary>
    public override IDuplexPipe Transport
    {
        get => field ??= PipesOf(link.Secured ?? Plain());
        set;
    }

    public bool IsReading
    {
        private get;
        set
        {
            if (field == value || _closed.Task.IsCompleted)
                return;
            field = value;
            loop.Unwatch(_socket);
            if (value)
                loop.Watch(_socket, Receive);
            if (_isFull)
                link.WatchCapacity(OnWritable);
        }
    }

    public bool IsEnding => _closed.Task.IsCompleted || link.IsEnding;

    public TimeSpan? AgeOfEndedInput => TcpInfo.Of(_socket) is { IsEstablished: false } tcp ? tcp.SinceLastData : null;

    /// <summary>Performs the TLS handshake on the thread pool. Call it before <see cref="Run"/>.</summary>
    /// <returns>False if the client has failed it, left or taken too long.</returns>
    public async Task<bool> TrySecure(SslServerAuthenticationOptions options, CancellationToken stopping)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        timeout.CancelAfter(HandshakeTimeout);
        var handshake = Task.Run(
            () => link.Secure(tls => tls.AuthenticateAsServerAsync(options, timeout.Token)),
            CancellationToken.None
        );
        await handshake.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return handshake.IsCompletedSuccessfully;
    }

    public Task Run(IClientProtocol protocol)
    {
        (_protocol, _socket.NoDelay) = (protocol, true);
        loop.Post(() =>
        {
            IsReading = true;
            // The first request may have arrived with the end of the handshake.
            if (link.HasBuffered && !_closed.Task.IsCompleted)
                Receive();
        });
        return _closed.Task;
    }

    /// <remarks>
    /// A short TLS reply is sent after the work that is already queued. The replies of one turn are then all encrypted first, and
    /// leave in a burst, which is faster than alternating between OpenSSL and the kernel.
    /// </remarks>
    public int Send(ReadOnlySpan<byte> bytes)
    {
        SendHeld();
        var hold = link.Secured is not null && bytes.Length <= MaxHeldBytes && !link.HasUnsent;
        var sent = link.Send(bytes, out var error, hold);
        _isHolding = hold && error == SocketError.Success;
        if (_isHolding)
            loop.Execute(this);
        else
            AfterSend(error, isPartial: sent < bytes.Length);
        return sent;
    }

    void IThreadPoolWorkItem.Execute() => SendHeld();

    public void Close()
    {
        if (_closed.Task.IsCompleted)
            return;
        SendHeld();
        loop.Unwatch(_socket);
        _closed.SetResult();
    }

    public override void Abort(ConnectionAbortedException abortReason) => loop.Post(() => _protocol?.Broken());

    public override async ValueTask DisposeAsync()
    {
        if (_protocol is not null)
            await Linger().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        link.Dispose();
        await _disposed.CancelAsync();
        await base.DisposeAsync();
    }

    private static Pipes PipesOf(Stream stream) => new(PipeReader.Create(stream), PipeWriter.Create(stream));

    private NetworkStream Plain()
    {
        _socket.Blocking = true; // NetworkStream requires it, even for asynchronous calls.
        return new NetworkStream(_socket);
    }

    /// <summary>Closing with unread input resets the connection, and the client would lose its last replies.</summary>
    private async Task Linger()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        await link.Drain(limit.Token);
        _socket.Shutdown(SocketShutdown.Send);
        using var quiet = CancellationTokenSource.CreateLinkedTokenSource(limit.Token);
        var discarded = new byte[4096];
        do
        {
            quiet.CancelAfter(TimeSpan.FromMilliseconds(250));
        } while (await _socket.ReceiveAsync(discarded, quiet.Token) > 0);
    }

    private void Receive()
    {
        var buffer = _buffer ??= new byte[64 * 1024];
        do
        {
            var count = link.Receive(buffer, out var error);
            if (error == SocketError.Success)
                _protocol?.Received(buffer.AsSpan(0, count));
            else if (error != SocketError.WouldBlock)
                _protocol?.Broken();
        } while (link.HasBuffered && !_closed.Task.IsCompleted);
    }

    private void SendHeld()
    {
        if (!_isHolding)
            return;
        _isHolding = false;
        AfterSend(link.Flush(), isPartial: false);
    }

    private void AfterSend(SocketError error, bool isPartial)
    {
        if (error is not (SocketError.Success or SocketError.WouldBlock))
        {
            Abort();
        }
        else if (isPartial || link.HasUnsent)
        {
            _isFull = true;
            link.WatchCapacity(OnWritable);
        }
    }

    private void OnWritable()
    {
        _isFull = false;
        _protocol?.Writable();
    }
}
