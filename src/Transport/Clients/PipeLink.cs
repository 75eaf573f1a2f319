using System.Buffers;
using System.IO.Pipelines;
using System.Threading.Channels;
using Failover.Transport.Loop;

namespace Failover.Transport.Clients;

/// <summary>Connects a pipe to the event loop. TLS runs on the thread pool, where it cannot delay replication.</summary>
internal sealed class PipeLink(IDuplexPipe pipe, ActorLoop loop) : IClientLink
{
    private const int ChunkBytes = 64 * 1024;

    private readonly Channel<byte[]> _output = Channel.CreateBounded<byte[]>(
        new BoundedChannelOptions(2) { FullMode = BoundedChannelFullMode.Wait }
    );
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completing it lets the next read begin.</summary>
    private TaskCompletionSource? _delivered;

    public bool IsReading
    {
        private get;
        set
        {
            field = value;
            if (value)
                _delivered?.TrySetResult();
        }
    } = true;

    public async Task Run(IClientProtocol protocol)
    {
        using var reading = new CancellationTokenSource();
        using var writing = new CancellationTokenSource();
        var pumps = Task.WhenAll(
            Guard(Read(protocol, reading.Token), protocol),
            Guard(Write(protocol, writing.Token), protocol)
        );
        await _closed.Task;
        writing.CancelAfter(TimeSpan.FromSeconds(5));
        await reading.CancelAsync();
        await pumps;
    }

    public int Send(ReadOnlySpan<byte> bytes)
    {
        var chunk = bytes[..Math.Min(bytes.Length, ChunkBytes)];
        return _output.Writer.TryWrite(chunk.ToArray()) ? chunk.Length : 0;
    }

    public void Close()
    {
        _output.Writer.TryComplete();
        _closed.TrySetResult();
    }

    private async Task Guard(Task pump, IClientProtocol protocol)
    {
        await pump.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!pump.IsCompletedSuccessfully)
            loop.Post(protocol.Close);
    }

    private async Task Read(IClientProtocol protocol, CancellationToken cancellation)
    {
        while ((await pipe.Input.ReadAsync(cancellation)).Buffer is { IsEmpty: false } buffer)
        {
            var bytes = buffer.Slice(0, Math.Min(buffer.Length, ChunkBytes)).ToArray();
            pipe.Input.AdvanceTo(buffer.GetPosition(bytes.Length));
            var delivered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            loop.Post(() =>
            {
                protocol.Received(bytes);
                _delivered = delivered;
                if (IsReading)
                    delivered.SetResult();
            });
            await delivered.Task.WaitAsync(cancellation);
        }

        loop.Post(() => protocol.Received([]));
    }

    private async Task Write(IClientProtocol protocol, CancellationToken cancellation)
    {
        await foreach (var chunk in _output.Reader.ReadAllAsync(cancellation))
        {
            var flushed = await pipe.Output.WriteAsync(chunk, cancellation);
            loop.Post(flushed.IsCompleted ? protocol.Close : protocol.Writable);
        }
    }
}
