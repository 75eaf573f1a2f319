using System.Buffers;
using System.Text.Json;
using Failover.Node.Feed;

namespace Failover.Node.Http;

/// <summary><c>GET /events?key=…</c> and <c>?prefix=…</c>: a watch as server-sent events. See docs/develop/http.md#watches.</summary>
internal sealed class KeyStream(INodeService node, NodeSettings settings)
{
    /// <summary>Clients of release 0.4.0 resume only a stream that has this header.</summary>
    private const string ResumableHeader = "Failover-Resumable";
    private const string PositionHeader = "Last-Event-ID";

    private const int FlushBytes = 32 << 10;

    /// <summary>A client that stops reading is disconnected, because its listing keeps a snapshot alive.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1);
    private static readonly Bytes Null = "null";

    /// <returns>Null if the request is not a watch.</returns>
    public static KeyFilter? FilterOf(HttpRequest request) =>
        KeyPath.InQuery(request, "key") is { Length: > 0 } key ? new(key, IsPrefix: false)
        : KeyPath.InQuery(request, "prefix") is { } prefix ? new(prefix, IsPrefix: true)
        : null;

    public async Task Write(HttpContext context, KeyFilter filter, TimeSpan heartbeat, CancellationToken ending)
    {
        var (request, timeout) = (context.Request, settings.Http.RequestTimeout);
        var (after, progress) = (PositionOf(request), ProgressOf(request));
        // A watch that resumes must still get the deletion of a key that is over the limit.
        if (!filter.IsPrefix && after is null)
            await KeyPath.CheckUnlessStored($"{filter.Text}", settings.Http.KeyBytes, node, timeout, ending);

        var watcher = (await node.Watch(filter, timeout, ending)).OrProblem();

        // A node that was cut off a moment ago does not know it yet, but cannot read from the primary.
        if (after is null && request.Query["current"] == "true")
            (await node.Find(filter.Text, stale: false, timeout, ending)).OrProblem();

        context.Response.Headers[ResumableHeader] = "true";
        EventStream.Begin(context.Response);

        // After a gap, a prefix watch ends: released clients detect missed deletions only when they reconnect.
        do
        {
            var events = watcher.Read(after, progress ?? heartbeat, ending);
            await Send(context, events.SelectMany(next => Format(next, progress is not null)), ending);
            after = null;
        } while (!filter.IsPrefix);
    }

    private static async Task Send(HttpContext context, IAsyncEnumerable<Bytes> source, CancellationToken ending)
    {
        var output = context.Response.BodyWriter;
        await using var events = source.GetAsyncEnumerator(ending);
        while (true)
        {
            var next = events.MoveNextAsync();
            if (!next.IsCompleted || output.UnflushedBytes >= FlushBytes)
            {
                // Must not throw: an enumerator cannot be disposed while it runs. Aborting cancels it.
                Task flush = output.FlushAsync(CancellationToken.None).AsTask().WaitAsync(StallTimeout, ending);
                await flush.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!flush.IsCompletedSuccessfully)
                {
                    context.Abort();
                    await next;
                    throw new OperationCanceledException();
                }
            }
            if (!await next)
                return;
            ending.ThrowIfCancellationRequested();
            output.Write(events.Current.Span);
        }
    }

    /// <summary>Yields a value in slices, so that a stalled connection buffers no copy of it.</summary>
    private static IEnumerable<Bytes> Format(FeedEvent next, bool sendsProgress)
    {
        if (next is FeedEvent.Change changed)
        {
            yield return $"event: key\ndata: {{\"key\":\"{Escape($"{changed.Key}")}\",\"value\":";
            foreach (var json in changed.Value?.ToJsonPieces() ?? [Null])
            {
                for (var at = 0; at < json.Length; at += FlushBytes)
                    yield return OneLine(json.Memory.Slice(at, Math.Min(FlushBytes, json.Length - at)));
            }
        }

        // Notices omit the optional space after "data:". Released clients take every line with that space for a key.
        var text = next switch
        {
            FeedEvent.Change change =>
                $",\"version\":{change.Version}{(change.Expired ? ",\"expired\":true" : "")}}}\n",
            FeedEvent.Complete => "event: complete\ndata: {}\n",
            FeedEvent.Gap gap => $"event: gap\ndata:{{\"reason\":\"{gap.Reason}\",\"detail\":\"{gap.Detail}\"}}\nid:\n",
            FeedEvent.Unavailable fault => $"event: unavailable\ndata:{{\"detail\":\"{Escape(fault.Detail)}\"}}\n",
            FeedEvent.Available => "event: available\ndata:{}\n",
            _ => sendsProgress ? "event: progress\ndata:{}\n" : ": still here\n",
        };
        yield return next.Id is null ? $"{text}\n" : $"{text}id: {next.Id}\n\n";
    }

    private static JsonEncodedText Escape(string text) => JsonEncodedText.Encode(text, Documents.Writing.Encoder);

    /// <summary>The actor client can store JSON with line breaks between its tokens.</summary>
    private static Bytes OneLine(ReadOnlyMemory<byte> json) =>
        new(
            json.Span.ContainsAny("\r\n"u8)
                ? Array.ConvertAll(json.ToArray(), b => (char)b is '\r' or '\n' ? (byte)' ' : b)
                : json
        );

    private static FeedPosition? PositionOf(HttpRequest request) =>
        request.Headers[PositionHeader].ToString() is { Length: > 0 } id
            ? FeedPosition.Parse(id)
                ?? throw new ProblemException(
                    Problem.BadRequest("bad-header", $"{PositionHeader} is '{id}'; send the id of an earlier event")
                )
            : null;

    private static TimeSpan? ProgressOf(HttpRequest request) =>
        !request.Query.TryGetValue("progress", out var text) ? null
        : int.TryParse(text, out var seconds) && seconds is >= 1 and <= 3600 ? TimeSpan.FromSeconds(seconds)
        : throw new ProblemException(
            Problem.BadRequest("bad-query", $"progress is '{text}'; send a number of seconds from 1 to 3600")
        );
}
