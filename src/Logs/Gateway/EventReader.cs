using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Failover.Logs.Gateway;

/// <summary>Parses a request body: one event, an array, or one event per line.</summary>
internal static class EventReader
{
    private static readonly JsonReaderOptions OneAfterTheOther = new() { AllowMultipleValues = true };

    /// <exception cref="BadHttpRequestException">An event is invalid, so none is accepted.</exception>
    public static async Task<List<LogEvent>> Read(HttpRequest request, DateTimeOffset now)
    {
        var read = await request.BodyReader.ReadAsync(request.HttpContext.RequestAborted);
        while (!read.IsCompleted)
        {
            request.BodyReader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            read = await request.BodyReader.ReadAsync(request.HttpContext.RequestAborted);
        }

        try
        {
            return Parse(read.Buffer.IsSingleSegment ? read.Buffer.FirstSpan : read.Buffer.ToArray(), now);
        }
        finally
        {
            // Otherwise the server drops the connection, and the client's next request with it.
            request.BodyReader.AdvanceTo(read.Buffer.End);
        }
    }

    private static List<LogEvent> Parse(ReadOnlySpan<byte> body, DateTimeOffset now)
    {
        // Windows puts a byte-order mark before the first line.
        if (body.StartsWith(Encoding.UTF8.Preamble))
            body = body[Encoding.UTF8.Preamble.Length..];
        var events = new List<LogEvent>();
        var reader = new Utf8JsonReader(body, OneAfterTheOther);
        var start = 0L;
        try
        {
            while (reader.Read())
            {
                start = reader.TokenStartIndex;
                if (reader.TokenType is JsonTokenType.StartArray or JsonTokenType.EndArray)
                    continue;
                var one = JsonSerializer.Deserialize(ref reader, LogDocuments.Default.LogEvent);
                if ((one is null ? "an event must not be null" : one.Problem()) is { } problem)
                    throw new JsonException(problem);
                events.Add(one!.Completed(now));
                start = reader.BytesConsumed;
            }
        }
        catch (Exception broken) when (broken is JsonException or InvalidOperationException)
        {
            var blank = Math.Max(0, body[(int)start..].IndexOfAnyExcept(" \t\r\n,"u8));
            var line = 1 + body[..((int)start + blank)].Count((byte)'\n');
            var why =
                body is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..] or [0, ..] or [_, 0, ..]
                    ? "the body is not valid UTF-8, probably UTF-16"
                : !Utf8.IsValid(body) ? "the body is not valid UTF-8, probably Windows-1252"
                : broken.Message.Split(" | LineNumber")[0];
            throw new BadHttpRequestException(
                $"event {events.Count + 1} (line {line}) is invalid, so no events were accepted: {why}"
            );
        }

        return events;
    }
}
