using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Threading.Channels;
using Failover.Client.Api;
using Failover.Node;

namespace Failover.Client.Watches;

/// <summary>Reads <c>GET /events</c> from one node at a time, and resumes on the next when that node fails. Enumerate it once.</summary>
internal sealed class Watch(FormationClient client, WatchTarget target, TimeProvider time, string? after = null)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a position is kept while every node refuses the stream, before a single key is polled instead.</summary>
    private static readonly TimeSpan PollAfter = TimeSpan.FromSeconds(10);

    private readonly Channel<WatchEvent> _events = Channel.CreateBounded<WatchEvent>(16);

    /// <summary>Nodes that could not resume from the current position.</summary>
    private readonly HashSet<Uri> _withoutHistory = [];

    /// <summary>Addresses that have answered 404. Null after the first stream, when a 404 is a proxy's way to report an outage.</summary>
    private HashSet<Uri>? _notFound = [];
    private string? _position = after;
    private bool _hasDelivered = after is not null;
    private bool _isUnavailable;
    private int _failures;
    private int _silences;
    private long _receivedAt = time.GetTimestamp();

    /// <summary>If set, the consumer receives only differences to these keys, and no notices.</summary>
    public KnownKeys? Known { get; init; }

    /// <summary>Locks wait on single keys, so those watches leave a frozen node sooner.</summary>
    private int HeartbeatSeconds => target.IsPrefix ? 5 : 2;

    private TimeSpan SilenceLimit => TimeSpan.FromSeconds(HeartbeatSeconds + 2);

    /// <exception cref="MapException">The request is invalid or unauthorized, or no address belongs to a node.</exception>
    public async IAsyncEnumerable<WatchEvent> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel, client.Disposed);
        var running = RunAsync(stop.Token);
        try
        {
            await foreach (var change in _events.Reader.ReadAllAsync(cancel).ConfigureAwait(false))
                yield return change;
            await running.ConfigureAwait(false);
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                var (nodes, isRefused) = (client.Endpoints, false);
                _silences = 0;
                foreach (var node in nodes)
                {
                    isRefused |= !await TryFollowAsync(node, cancel).ConfigureAwait(false);
                    _failures++;
                }

                if (_silences == nodes.Count)
                    await client.SweepAsync(cancel).ConfigureAwait(false);
                // A failover fails one round at most.
                if (_failures > 2 * nodes.Count && !_isUnavailable)
                    await DeliverAsync(new(MapChangeKind.Unavailable, Position: _position), cancel)
                        .ConfigureAwait(false);
                if (
                    isRefused
                    && !target.IsPrefix
                    && (_position is null || time.GetElapsedTime(_receivedAt) > PollAfter)
                )
                    await DeliverAsync(await PollAsync(cancel).ConfigureAwait(false), cancel).ConfigureAwait(false);
                await Task.Delay(RetryAfter, time, cancel).ConfigureAwait(false);
            }
        }
        finally
        {
            _events.Writer.Complete();
        }
    }

    /// <returns>False if the node is alive but refuses the stream.</returns>
    private async Task<bool> TryFollowAsync(Uri node, CancellationToken cancel)
    {
        // A slow node gets more time in each further round.
        using var silence = new CancellationTokenSource(
            SilenceLimit * Math.Min(3, 1 + (_failures / client.Endpoints.Count)),
            time
        );
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel, silence.Token);
        var path =
            $"/events?{(target.IsPrefix ? "prefix" : "key")}={Uri.EscapeDataString(target.Text)}&current=true&progress={HeartbeatSeconds}";
        try
        {
            using var response = await client.OpenEventsAsync(node, path, _position, stop.Token).ConfigureAwait(false);
            var status = (int)response.StatusCode;
            if (status is 400 or 401 or 403 or 413 or 414 || (status == 404 && target.IsPrefix && IsLastNotFound(node)))
                throw new ApiResponse(
                    status,
                    node,
                    await response.Content.ReadAsByteArrayAsync(stop.Token).ConfigureAwait(false)
                ).ToException();
            if (response.Content.Headers.ContentType?.MediaType != "text/event-stream")
                return false;

            _notFound = null;
            var body = await response.Content.ReadAsStreamAsync(stop.Token).ConfigureAwait(false);
            var events = SseParser.Create(body, WatchEvent.Parse);
            await FollowAsync(node, events.EnumerateAsync(stop.Token), silence, cancel).ConfigureAwait(false);
        }
        catch (Exception lost)
            when (lost
                    is HttpRequestException
                        or IOException
                        or SocketException
                        or JsonException
                        or OperationCanceledException
            )
        {
            cancel.ThrowIfCancellationRequested();
            if (silence.IsCancellationRequested)
                _silences++;
        }
        return true;
    }

    private async Task FollowAsync(
        Uri node,
        IAsyncEnumerable<SseItem<WatchEvent?>> events,
        CancellationTokenSource silence,
        CancellationToken cancel
    )
    {
        // An interrupted listing starts over.
        if (_position is null)
            await DeliverAsync(new(MapChangeKind.Gap), cancel).ConfigureAwait(false);

        await foreach (var item in events.ConfigureAwait(false))
        {
            if (
                item.Data?.Kind == MapChangeKind.Unavailable
                || (item.Data?.Kind == MapChangeKind.Gap && !AcceptsGap(node))
            )
                return;

            // Waiting for a slow consumer is not the node's silence.
            silence.CancelAfter(Timeout.InfiniteTimeSpan);
            if (item.Data is { } change)
                await DeliverAsync(change with { Position = item.EventId is "" ? null : item.EventId }, cancel)
                    .ConfigureAwait(false);
            silence.CancelAfter(SilenceLimit);
        }
    }

    private bool IsLastNotFound(Uri node) =>
        _notFound is { } addresses && addresses.Add(node) && addresses.IsSupersetOf(client.Endpoints);

    /// <summary>A restarted node has little history, so all other nodes are tried before the position is given up.</summary>
    private bool AcceptsGap(Uri node) => _position is null || !_withoutHistory.Add(node);

    /// <summary>Reads the watched key once, for nodes that refuse the stream.</summary>
    private async Task<WatchEvent> PollAsync(CancellationToken cancel)
    {
        var request = new ApiRequest(HttpMethod.Get, ApiRequest.PathOf(target.Text));
        while (true)
        {
            try
            {
                var answer = await client.SendAsync(request, cancel).ConfigureAwait(false);
                if (answer.IsMissing)
                    return new(MapChangeKind.Deleted, target.Text);
                if (answer.IsSuccess)
                    return WatchEvent.Parse(answer.Body.Span) with { Key = target.Text };
                if (!FormationClient.IsPassing(answer, request))
                    throw answer.ToException();
            }
            catch (MapException outage) when (outage.Reason == "no-primary")
            {
                // A watch outlasts an outage of any length.
            }
        }
    }

    private async Task DeliverAsync(WatchEvent change, CancellationToken cancel)
    {
        if (_position != change.Position)
            _withoutHistory.Clear();
        _position = change.Position;
        if (change.Kind == MapChangeKind.Gap && !_hasDelivered)
            return;

        _isUnavailable = change.Kind == MapChangeKind.Unavailable;
        if (!_isUnavailable)
        {
            (_hasDelivered, _failures, _receivedAt) = (change.Kind != MapChangeKind.Gap, 0, time.GetTimestamp());
        }
        foreach (var each in Known?.Apply(change) ?? [change])
            await _events.Writer.WriteAsync(each, cancel).ConfigureAwait(false);
    }
}
