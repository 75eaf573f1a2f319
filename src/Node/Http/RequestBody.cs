using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;

namespace Failover.Node.Http;

/// <summary>Reads and parses JSON request bodies.</summary>
internal static class RequestBody
{
    /// <summary>Passes the whole body to <paramref name="parse"/>. A small one is not copied out of the connection's buffers.</summary>
    /// <exception cref="ProblemException">The body is not JSON.</exception>
    /// <exception cref="BadHttpRequestException">It is larger than the endpoint allows.</exception>
    public static async ValueTask<TResult> Read<TState, TResult>(
        HttpRequest request,
        TState state,
        Func<ReadOnlySequence<byte>, TState, TResult> parse
    )
    {
        MustBePlain(request);
        while (true)
        {
            var read = await request.BodyReader.ReadAsync(request.HttpContext.RequestAborted);
            if (Math.Max(request.ContentLength ?? 0, read.Buffer.Length) > LargeBodies.Unit)
            {
                request.BodyReader.AdvanceTo(read.Buffer.Start);
                return await ReadLarge(request.HttpContext, state, parse);
            }

            if (!read.IsCompleted)
            {
                request.BodyReader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }

            try
            {
                return Parse(read.Buffer, state, parse);
            }
            finally
            {
                request.BodyReader.AdvanceTo(read.Buffer.End);
            }
        }
    }

    /// <summary>One document, or null when there is no body.</summary>
    public static ValueTask<T?> Read<T>(HttpRequest request, JsonTypeInfo<T> type)
        where T : class => Read(request, type, static (json, type) =>
        {
            var reader = new Utf8JsonReader(json);
            var document = json.IsEmpty ? null : JsonSerializer.Deserialize(ref reader, type);
            // Throws if anything but whitespace follows the document.
            if (document is not null)
                reader.Read();
            return document;
        });

    /// <summary>
    /// The value at <paramref name="reader"/> as compact JSON. Whitespace is removed and tokens are kept verbatim, so numbers keep their
    /// digits and strings their escapes.
    /// </summary>
    /// <remarks>Leaves the reader on the value's last token.</remarks>
    public static Bytes CompactValue(ref Utf8JsonReader reader, ReadOnlySequence<byte> json, long limit, string key)
    {
        var start = reader.TokenStartIndex;
        reader.Skip();
        var length = (int)(reader.BytesConsumed - start);
        var scratch = ArrayPool<byte>.Shared.Rent(length);
        try
        {
            json.Slice(start, length).CopyTo(scratch);
            var compact = scratch.AsSpan(0, Minify(scratch.AsSpan(0, length)));
            if (compact.Length > limit)
                throw new ProblemException(
                    Problem.TooLarge("value", limit, $"the value of {key} is larger than {limit} bytes")
                );
            return Utf8.IsValid(compact)
                ? new Bytes(compact.ToArray())
                : throw Invalid($"the value of {key} is not valid UTF-8");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(scratch);
        }
    }

    public static ProblemException Invalid(string detail) => new(Problem.BadRequest("invalid-json", detail));

    /// <summary>A method of its own, so that small requests do not allocate the closure.</summary>
    private static Task<TResult> ReadLarge<TState, TResult>(
        HttpContext context,
        TState state,
        Func<ReadOnlySequence<byte>, TState, TResult> parse
    ) => context.RequestServices.GetRequiredService<LargeBodies>().Read(context, body => Parse(body, state, parse));

    private static TResult Parse<TState, TResult>(
        ReadOnlySequence<byte> body,
        TState state,
        Func<ReadOnlySequence<byte>, TState, TResult> parse
    )
    {
        try
        {
            return parse(body, state);
        }
        catch (JsonException broken)
        {
            throw new ProblemException(InvalidJson(broken));
        }
        catch (Exception noText) when (noText is InvalidOperationException or DecoderFallbackException)
        {
            throw Invalid("the body is not valid UTF-8");
        }
    }

    private static Problem InvalidJson(JsonException broken)
    {
        // Replace the zero-based position in the reader's message with a one-based one, as editors count.
        var what = broken.Message.Split([" LineNumber:", " Path:"], StringSplitOptions.None)[0];
        var line = (broken.LineNumber ?? 0) + 1;
        var column = (broken.BytePositionInLine ?? 0) + 1;
        return Problem.BadRequest("invalid-json", $"invalid JSON body at line {line}, byte {column}: {what}") with
        {
            Members = new() { ["line"] = line, ["byte"] = column },
        };
    }

    /// <summary>Rejects compressed and non-UTF-8 bodies. Routing has already rejected other media types.</summary>
    private static void MustBePlain(HttpRequest request)
    {
        if (request.Headers.ContentEncoding.Count == 0 && request.ContentType is null or "application/json")
            return;
        var charset = request.GetTypedHeaders().ContentType?.Charset.Value ?? "utf-8";
        if (request.Headers.ContentEncoding.Count > 0 || !charset.Equals("utf-8", StringComparison.OrdinalIgnoreCase))
            throw new ProblemException(new Problem(415, "media-type", "the body must be uncompressed UTF-8"));
    }

    /// <summary>Removes whitespace outside strings in place; the text is known to be valid JSON.</summary>
    private static int Minify(Span<byte> json)
    {
        if (json.IndexOfAny(" \n\r\t"u8) < 0)
            return json.Length;
        var (end, inString) = (0, false);
        for (var i = 0; i < json.Length; i++)
        {
            var b = json[i];
            if (inString && b == '\\')
                json[end++] = json[i++];
            else if (b == '"')
                inString = !inString;
            else if (!inString && b is (byte)' ' or (byte)'\n' or (byte)'\r' or (byte)'\t')
                continue;
            json[end++] = json[i];
        }

        return end;
    }
}
