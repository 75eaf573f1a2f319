using System.IO.Pipelines;

namespace Failover.Client.Api;

/// <summary>
/// Standard input that ends when the command is told to end. The input up to then can still be used, and nothing is
/// read after that.
/// </summary>
internal sealed class StandardInput
{
    private readonly Pipe _pipe = new();
    private volatile bool _isOpen = true;

    public StandardInput(CancellationToken ended) => _ = Task.Run(() => PumpAsync(ended), CancellationToken.None);

    public PipeReader Reader => _pipe.Reader;

    /// <summary>Whether more may come.</summary>
    public bool IsOpen => _isOpen;

    private async Task PumpAsync(CancellationToken ended)
    {
        Exception? failure = null;
        try
        {
            await using var input = Console.OpenStandardInput();
            // A read cannot be cancelled, so it begins only when there is input.
            while (StandardStreams.WaitForInput(ended) && input.Read(_pipe.Writer.GetSpan()) is var count and > 0)
            {
                _pipe.Writer.Advance(count);
                await _pipe.Writer.FlushAsync(CancellationToken.None);
            }
        }
        catch (IOException unreadable)
        {
            failure = unreadable;
        }

        _isOpen = false;
        await _pipe.Writer.CompleteAsync(failure);
    }
}
