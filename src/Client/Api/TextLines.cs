using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;

namespace Failover.Client.Api;

/// <param name="Number">Counted from 1.</param>
/// <param name="Problem">Why the line cannot be decoded; null if it can.</param>
internal sealed record TextLine(int Number, string Text, string? Problem = null);

/// <summary>
/// Decodes text as editors and spreadsheets save it: UTF-8, or UTF-16 with a byte-order mark. Other encodings are rejected, because a
/// wrong guess would corrupt the data. A line ends with LF or CRLF; a bare CR is content.
/// </summary>
internal static class TextLines
{
    private const int Windows1252 = 1252;

    /// <summary>Replaces invalid UTF-16. Text can contain U+FFFD, but has no use for a run of noncharacters.</summary>
    private const string InvalidUtf16 = "\uFFFF\uFFFE\uFFFF";

    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    /// <summary>Yields each line as soon as it is complete, without waiting for the end of the input.</summary>
    public static async IAsyncEnumerable<TextLine> ReadAsync(
        PipeReader input,
        [EnumeratorCancellation] CancellationToken cancel = default
    )
    {
        var begin = (await input.ReadAsync(cancel)).Buffer;
        var utf16 = Utf16Of(begin.FirstSpan);
        // Consumes nothing, so decoding starts at the first byte.
        input.AdvanceTo(begin.Start);
        // Lines are decoded one by one, so an invalid byte affects only its own line.
        var lines = utf16 is null
            ? input
            : PipeReader.Create(Encoding.CreateTranscodingStream(input.AsStream(), utf16, Encoding.UTF8));
        try
        {
            for (var number = 1; await ReadLineAsync(lines, cancel) is { } line; number++)
            {
                var decoded = Decode(number, line);
                yield return utf16 is not null && decoded.Text.Contains(InvalidUtf16, StringComparison.Ordinal)
                    ? new(number, "", "invalid UTF-16: a character is incomplete")
                    : decoded;
            }
        }
        finally
        {
            await lines.CompleteAsync();
        }
    }

    public static IAsyncEnumerable<TextLine> ReadAsync(Stream input, CancellationToken cancel = default) =>
        ReadAsync(PipeReader.Create(input), cancel);

    /// <returns>The line without its LF; null at the end of the input.</returns>
    private static async ValueTask<byte[]?> ReadLineAsync(PipeReader input, CancellationToken cancel)
    {
        for (var searched = 0L; ; )
        {
            var read = await input.ReadAsync(cancel);
            var text = read.Buffer;
            var end = text.Slice(searched).PositionOf((byte)'\n');
            if (end is not null || read.IsCompleted)
            {
                var line = text.IsEmpty ? null : text.Slice(0, end ?? text.End).ToArray();
                input.AdvanceTo(end is { } feed ? text.GetPosition(1, feed) : text.End);
                return line;
            }

            searched = text.Length;
            input.AdvanceTo(text.Start, text.End);
        }
    }

    /// <returns>Null if there is no UTF-16 byte-order mark.</returns>
    private static Encoding? Utf16Of(ReadOnlySpan<byte> begin) =>
        begin is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..]
            ? Encoding.GetEncoding(
                begin[0] == 0xFF ? "utf-16LE" : "utf-16BE",
                EncoderFallback.ExceptionFallback,
                new DecoderReplacementFallback(InvalidUtf16)
            )
            : null;

    private static TextLine Decode(int number, ReadOnlySpan<byte> line)
    {
        if (number == 1 && line.StartsWith(Encoding.UTF8.Preamble))
            line = line[Encoding.UTF8.Preamble.Length..];
        // A file whose line endings were converted twice has two CRs.
        line = line.TrimEnd((byte)'\r');
        if (line.Contains((byte)0))
            return new(number, "", "found a NUL character (U+0000); if the file is UTF-16, save it as UTF-8");
        try
        {
            return new(number, Strict.GetString(line));
        }
        catch (DecoderFallbackException)
        {
            var ansi = CodePagesEncodingProvider.Instance.GetEncoding(Windows1252)!.GetString(line);
            return new(number, "", $"invalid UTF-8, probably Windows-1252: '{Shorten(ansi)}'; save it as UTF-8");
        }
    }

    /// <summary>Truncates a line for an error message.</summary>
    public static string Shorten(string line) => line.Length <= 40 ? line : line[..40] + "…";
}
