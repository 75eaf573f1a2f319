using System.IO.Pipes;
using System.Net.Sockets;
using System.Text;

namespace Failover.Node.Application;

/// <summary>Reads a program's output pipe, and keeps the end of the output.</summary>
internal sealed class ProgramOutput : IAsyncDisposable
{
    private const int TailBytes = 4096;

    private readonly PipeStream _pipe;
    private readonly CancellationTokenSource _stop = new();
    private readonly byte[] _buffer = new byte[TailBytes];
    private readonly List<byte> _tail = [];

    /// <param name="pipe">Owned by this instance.</param>
    public ProgramOutput(PipeStream pipe)
    {
        _pipe = pipe;
        Reading = ReadToEndAsync(_stop.Token);
    }

    /// <summary>Completes when every writer has closed the pipe, or when reading is stopped.</summary>
    public Task Reading { get; }

    /// <summary>Stops reading, and returns the end of everything written before the call. Does not wait for the writers.</summary>
    public async Task<string> TailAsync()
    {
        await StopAsync();
        // The reader lags behind if the thread pool is busy.
        for (var unread = UnreadBytes(); unread > 0; )
            unread -= await ReadAsync(CancellationToken.None);
        return Encoding.UTF8.GetString([.. _tail]);
    }

    /// <summary>Closes the pipe after its last writer does. Until then it is drained, so that a background process neither blocks nor gets SIGPIPE.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
        _ = DrainAndCloseAsync();
    }

    private async Task DrainAndCloseAsync()
    {
        await using (_pipe)
            await ReadToEndAsync(CancellationToken.None);
    }

    private async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ReadToEndAsync(CancellationToken stop)
    {
        // Reads may complete on a socket thread, which continuous output must not occupy.
        while (await ReadAsync(stop) > 0)
            await Task.Yield();
    }

    private async Task<int> ReadAsync(CancellationToken stop)
    {
        var read = await _pipe.ReadAsync(_buffer, stop);
        _tail.AddRange(_buffer.AsSpan(0, read));
        _tail.RemoveRange(0, Math.Max(0, _tail.Count - TailBytes));
        return read;
    }

    private int UnreadBytes()
    {
        // .NET exposes FIONREAD only on sockets, but it accepts any descriptor.
        using var handle = new SafeSocketHandle(_pipe.SafePipeHandle.DangerousGetHandle(), ownsHandle: false);
        using var socket = new Socket(handle);
        return socket.Available;
    }
}
