using System.IO.Pipelines;

namespace Failover.Client.Api;

/// <summary>Standard input that ends on cancellation, after completing the current line.</summary>
internal sealed class StandardInput
{
    /// <summary>How long to wait for a writer that has paused in the middle of a line.</summary>
    private static readonly TimeSpan RestOfLineWithin = TimeSpan.FromSeconds(1);

    private readonly Pipe _pipe = new();
    private long _length;
    private bool _isUtf16;
    private (byte Previous, byte Last) _end;

    public StandardInput(CancellationToken ended) => _ = Task.Run(() => PumpAsync(ended), CancellationToken.None);

    public PipeReader Reader => _pipe.Reader;

    private bool IsWithinLine =>
        _length > 0 && (_isUtf16 ? _length % 2 == 1 || _end is not ((10, 0) or (0, 10)) : _end.Last != '\n');

    /// <summary>Reads standard input until <paramref name="read"/> ends, and leaves later lines to the console.</summary>
    public static async Task<T> ReadAsync<T>(Func<Stream, Task<T>> read, CancellationToken cancel)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            var result = await read(new StandardInput(ended.Token).Reader.AsStream());
            // Cancellation truncates the input, and partial input must not be applied.
            cancel.ThrowIfCancellationRequested();
            return result;
        }
        finally
        {
            await ended.CancelAsync();
        }
    }

    private async Task PumpAsync(CancellationToken ended)
    {
        Exception? failure = null;
        try
        {
            await using var input = Console.OpenStandardInput();
            // A read cannot be cancelled, so it begins only when there is input.
            while (StandardStreams.WaitForInput(ended) && Read(input, int.MaxValue))
                await _pipe.Writer.FlushAsync(CancellationToken.None);

            // Byte by byte, so that the next reader of this input continues with a whole line.
            using var limit = new CancellationTokenSource(RestOfLineWithin);
            for (var isOpen = ended.IsCancellationRequested; isOpen && IsWithinLine; )
                isOpen = StandardStreams.WaitForInput(limit.Token) && Read(input, 1);
        }
        catch (IOException unreadable)
        {
            failure = unreadable;
        }

        await _pipe.Writer.CompleteAsync(failure);
    }

    /// <returns>False at the end of the input.</returns>
    private bool Read(Stream input, int max)
    {
        var buffer = _pipe.Writer.GetSpan();
        var read = buffer[..input.Read(buffer[..Math.Min(max, buffer.Length)])];
        if (read is not [.., var last])
            return false;
        _isUtf16 |= _length == 0 && read[0] >= 0xFE;
        (_length, _end) = (_length + read.Length, (read is [.., var previous, _] ? previous : _end.Last, last));
        _pipe.Writer.Advance(read.Length);
        return true;
    }
}
