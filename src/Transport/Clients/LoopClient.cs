using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Failover.Transport.Clients;

/// <summary>
/// A client's connection on the thread of a loop: what the client sends is handled in the turn that has read it, and all answers of a turn
/// are one piece.
/// </summary>
/// <remarks>Code that awaits its pipes goes on there, too.</remarks>
internal sealed class LoopClient : ConnectionContext
{
    private const int Room = 16 * 1024;

    private readonly Socket _socket;
    private readonly ActorLoop _loop;
    private readonly Pipe _received;
    private readonly Pipe _toSend;
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _sending;

    /// <summary>Bytes that are to be sent wait for it.</summary>
    private TaskCompletionSource? _room;
    private bool _isClosed;

    public LoopClient(Socket socket, ActorLoop loop)
    {
        (_socket, _loop) = (socket, loop);
        // For good: then .NET asks the kernel directly.
        (socket.Blocking, socket.NoDelay) = (false, true);
        var onLoop = new OnLoop(loop);
        var options = new PipeOptions(
            readerScheduler: onLoop,
            writerScheduler: onLoop,
            minimumSegmentSize: Room,
            useSynchronizationContext: false
        );
        (_received, _toSend) = (new Pipe(options), new Pipe(options));
        Transport = new BothWays(_received.Reader, _toSend.Writer);
        (LocalEndPoint, RemoteEndPoint) = (socket.LocalEndPoint, socket.RemoteEndPoint);
        ConnectionClosed = _closed.Token;
        _sending = Send();
        loop.Post(Read);
    }

    public override string ConnectionId { get; set; } = Guid.NewGuid().ToString("N");

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

    public override IDuplexPipe Transport { get; set; }

    public override void Abort(ConnectionAbortedException abortReason) => _loop.Post(() => Close(abortReason));

    /// <summary>Answers that were written before are sent first.</summary>
    public override async ValueTask DisposeAsync()
    {
        await Transport.Output.CompleteAsync();
        await Transport.Input.CompleteAsync();
        await _sending;
        _loop.Post(() => Close(null));
        await base.DisposeAsync();
    }

    private void Close(Exception? reason)
    {
        _isClosed = true;
        _loop.Unwatch(_socket);
        _socket.Dispose();
        _received.Writer.Complete(reason);
        _room?.TrySetResult();
        // Others may have registered anything: not on this thread.
        if (!_closed.IsCancellationRequested)
            _ = _closed.CancelAsync();
    }

    private void Receive()
    {
        var count = _socket.Receive(_received.Writer.GetSpan(Room), SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
            return;
        if (error != SocketError.Success)
        {
            Close(new ConnectionResetException("the client has gone"));
            return;
        }

        if (count == 0)
        {
            // It may still read the answers to what it has sent.
            _loop.Unwatch(_socket);
            _received.Writer.Complete();
            return;
        }

        _received.Writer.Advance(count);
        var taken = _received.Writer.FlushAsync();
        if (taken.IsCompleted)
            return;
        _loop.Unwatch(_socket);
        _ = ReadOnAfter(taken.AsTask());
    }

    /// <summary>More is read once this has been handled.</summary>
    private async Task ReadOnAfter(Task taken)
    {
        await taken;
        _loop.Post(Read);
    }

    private void Read()
    {
        if (!_isClosed)
            _loop.Watch(_socket, Receive);
    }

    private async Task Send()
    {
        try
        {
            ReadResult written;
            do
            {
                written = await _toSend.Reader.ReadAsync();
                foreach (var part in written.Buffer)
                    await Send(part);
                _toSend.Reader.AdvanceTo(written.Buffer.End);
            } while (!written.IsCompleted);
        }
        catch (Exception lost) when (lost is SocketException or ObjectDisposedException)
        {
            // Reading finds the end of the connection, too.
        }

        // Nothing that is written later waits for room.
        await _toSend.Reader.CompleteAsync();
    }

    private async ValueTask Send(ReadOnlyMemory<byte> part)
    {
        for (var sent = 0; sent < part.Length; )
        {
            sent += _socket.Send(part.Span[sent..], SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock)
                await HasRoom();
            else if (error != SocketError.Success)
                throw new SocketException((int)error);
        }
    }

    private Task HasRoom()
    {
        var room = new TaskCompletionSource();
        _loop.Post(() =>
        {
            _room = room;
            if (_isClosed)
                room.TrySetResult();
            else
                _loop.WatchRoom(_socket, () => room.TrySetResult());
        });
        return room.Task;
    }

    private sealed record BothWays(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class OnLoop(ActorLoop loop) : PipeScheduler
    {
        public override void Schedule(Action<object?> action, object? state)
        {
            if (loop.IsCurrent)
                action(state);
            else
                loop.Post(() => action(state));
        }
    }
}
