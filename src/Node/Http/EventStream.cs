using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Failover.Core.Store;
using Failover.Node.Metrics;

namespace Failover.Node.Http;

/// <param name="MaxReaders">The limit for concurrent readers; further ones get 503.</param>
/// <param name="Backlog">Events kept for one slow reader.</param>
/// <param name="HeartbeatMs">After this idle time a comment is sent, so that both ends notice a dead connection.</param>
/// <param name="MaxWatchers">The limit for watches of keys, which are counted separately.</param>
internal sealed record EventStreamOptions(
    int MaxReaders = 256,
    int Backlog = 256,
    int HeartbeatMs = 15_000,
    int MaxWatchers = 10_000
);

/// <summary>
/// <c>GET /events</c>: the node's events as server-sent events, until the reader disconnects or the node stops. With <c>?key=…</c> or
/// <c>?prefix=…</c> it watches keys instead: see <see cref="KeyStream"/>.
/// </summary>
/// <remarks>
/// A slow reader never slows the node: its backlog is bounded, the oldest events go first, and an event of the kind
/// <c>dropped</c> says how many it missed.
/// </remarks>
internal sealed class EventStream(
    INodeService service,
    RequestMetrics metrics,
    IHostApplicationLifetime lifetime,
    KeyStream keys,
    EventStreamOptions? options = null
)
{
    private const string StillHere = ": still here\n\n";

    private readonly EventStreamOptions _options = options ?? new();
    private int _readers;
    private int _watchers;

    /// <exception cref="ProblemException">There are too many readers.</exception>
    public async Task Follow(HttpContext context)
    {
        var filter = KeyStream.FilterOf(context.Request);
        var limit = filter is null ? _options.MaxReaders : _options.MaxWatchers;
        try
        {
            if (Interlocked.Increment(ref filter is null ? ref _readers : ref _watchers) > limit)
                throw new ProblemException(
                    new Problem(503, "too-many-readers", $"the limit of {limit} event stream readers is reached")
                );
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(
                context.RequestAborted,
                lifetime.ApplicationStopping
            );

            var heartbeat = TimeSpan.FromMilliseconds(_options.HeartbeatMs);
            await (
                filter is null
                    ? Write(context.Response, heartbeat, ending.Token)
                    : keys.Write(context, filter, heartbeat, ending.Token)
            );
        }
        catch (OperationCanceledException)
        {
            // The reader disconnected, or the node is stopping. Both end the stream normally.
        }
        finally
        {
            Interlocked.Decrement(ref filter is null ? ref _readers : ref _watchers);
        }
    }

    private async Task Write(HttpResponse response, TimeSpan heartbeat, CancellationToken ending)
    {
        var missed = 0;
        var backlog = Channel.CreateBounded<NodeEvent>(
            new BoundedChannelOptions(_options.Backlog)
            {
                FullMode = BoundedChannelFullMode.DropOldest,
                SingleReader = true,
            },
            _ =>
            {
                Interlocked.Increment(ref missed);
                metrics.EventDropped();
            }
        );
        // Subscribe before sending the first byte, so that a reader that has received it misses no later event.
        using var observing = service.Observe(happened => backlog.Writer.TryWrite(happened));
        Begin(response);
        var output = response.BodyWriter;
        Task? more = null;
        while (true)
        {
            await output.FlushAsync(ending);
            more ??= backlog.Reader.WaitToReadAsync(ending).AsTask();
            await more.WaitAsync(heartbeat, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (more.IsCompleted)
                more = null;
            else if (!ending.IsCancellationRequested)
                Text(output, StillHere);
            if (Interlocked.Exchange(ref missed, 0) is > 0 and var count)
                Text(output, $"event: dropped\ndata: {{\"count\":{count}}}\n\n");
            while (backlog.Reader.TryRead(out var happened))
                Event(output, happened);
        }
    }

    public static void Begin(HttpResponse response)
    {
        response.ContentType = "text/event-stream";
        response.Headers.CacheControl = "no-cache";
        // nginx would otherwise hold events back until its buffer is full.
        response.Headers["X-Accel-Buffering"] = "no";
        Text(response.BodyWriter, "retry: 1000\n\n");
    }

    private static void Event(PipeWriter output, NodeEvent happened)
    {
        var document = new EventDocument(Views.Time(happened.At), happened.Kind, happened.Node.Value, happened.Message);
        Text(output, $"event: {happened.Kind}\ndata: ");
        output.Write(JsonSerializer.SerializeToUtf8Bytes(document, Documents.Relaxed.EventDocument));
        Text(output, "\n\n");
    }

    private static void Text(PipeWriter output, string text) => Encoding.UTF8.GetBytes(text, output);
}
