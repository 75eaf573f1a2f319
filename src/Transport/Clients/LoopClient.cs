using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Failover.Transport.Loop;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Failover.Transport.Clients;

/// <summary>A client's socket that the event loop reads and writes directly.</summary>
internal sealed class LoopClient(Socket socket, ActorLoop loop) : ConnectionContext, IClientLink
{
    [ThreadStatic]
    private static byte[]? _buffer;

    private readonly CancellationTokenSource _disposed = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IClientProtocol? _protocol;
    private bool _isFull;

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    public override string ConnectionId { get; set; } = Guid.NewGuid().ToString("N");
    public override IFeatureCollection Features { get; } = new FeatureCollection();
    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();
    public override EndPoint? RemoteEndPoint { get; set; } = socket.RemoteEndPoint;
    public override EndPoint? LocalEndPoint { get; set; } = socket.LocalEndPoint;
    public override CancellationToken ConnectionClosed => _disposed.Token;

    /// <summary>For middleware that refuses the connection instead of calling <see cref="Run"/>.</summary>
    public override IDuplexPipe Transport
    {
        get =>
            field ??= new Pipes(
                PipeReader.Create(new NetworkStream(socket)),
                PipeWriter.Create(new NetworkStream(socket))
            );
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
            loop.Unwatch(socket);
            if (value)
                loop.Watch(socket, Receive);
            if (_isFull)
                loop.WatchRoom(socket, OnWritable);
        }
    }

    public bool IsEnding =>
        _closed.Task.IsCompleted || (socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0);

    public Task Run(IClientProtocol protocol)
    {
        (_protocol, socket.Blocking, socket.NoDelay) = (protocol, false, true);
        loop.Post(() => IsReading = true);
        return _closed.Task;
    }

    public int Send(ReadOnlySpan<byte> bytes)
    {
        var sent = socket.Send(bytes, SocketFlags.None, out var error);
        if (error is not (SocketError.Success or SocketError.WouldBlock))
        {
            Abort();
        }
        else if (sent < bytes.Length)
        {
            _isFull = true;
            loop.WatchRoom(socket, OnWritable);
        }

        return sent;
    }

    public void Close()
    {
        if (_closed.Task.IsCompleted)
            return;
        loop.Unwatch(socket);
        _closed.SetResult();
    }

    public override void Abort(ConnectionAbortedException abortReason) => loop.Post(() => _protocol?.Close());

    public override async ValueTask DisposeAsync()
    {
        if (_protocol is not null)
            await Linger().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        socket.Dispose();
        await _disposed.CancelAsync();
        await base.DisposeAsync();
    }

    /// <summary>Closing with unread input resets the connection, and the client would lose its last replies.</summary>
    private async Task Linger()
    {
        socket.Shutdown(SocketShutdown.Send);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        using var quiet = CancellationTokenSource.CreateLinkedTokenSource(limit.Token);
        var discarded = new byte[4096];
        do
        {
            quiet.CancelAfter(TimeSpan.FromMilliseconds(250));
        } while (await socket.ReceiveAsync(discarded, quiet.Token) > 0);
    }

    private void Receive()
    {
        var buffer = _buffer ??= new byte[64 * 1024];
        var count = socket.Receive(buffer.AsSpan(), SocketFlags.None, out var error);
        if (error == SocketError.Success)
            _protocol?.Received(buffer.AsSpan(0, count));
        else if (error != SocketError.WouldBlock)
            _protocol?.Close();
    }

    private void OnWritable()
    {
        _isFull = false;
        _protocol?.Writable();
    }
}
