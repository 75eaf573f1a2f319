using System.Diagnostics;
using Failover.Core.Consensus;

namespace Failover.Node.Metrics;

/// <summary>The node's spans. They carry no keys or values. See docs/operate/monitoring.md.</summary>
internal static class NodeTraces
{
    public const string SourceName = "Failover.Node";

    public static ActivitySource Source { get; } = new(SourceName, NodeVersion.Text);

    /// <summary>Starts the span of an HTTP request, below the application's span or else the caller's <c>traceparent</c>.</summary>
    public static Activity? StartHttp(string operation, HttpRequest request)
    {
        // Balancers, scrapers, dashboards and the other site poll these all the time.
        if (!Source.HasListeners() || operation is "check" or "metrics" or "view" or "site")
            return null;
        var headers = request.Headers;
        var isServer = Activity.Current is not { Source.Name: not "" };
        ActivityContext parent = default;
        if (isServer)
            ActivityContext.TryParse(headers.TraceParent, headers.TraceState, isRemote: true, out parent);
        return Source
            .StartActivity($"failover.http.{operation}", isServer ? ActivityKind.Server : ActivityKind.Internal, parent)
            ?.SetTag("http.request.method", request.Method);
    }

    public static void EndHttp(Activity? span, int status)
    {
        span?.SetTag("http.response.status_code", status);
        if (status >= 500)
            span?.SetStatus(ActivityStatusCode.Error);
    }

    /// <summary>Records a completed promotion, with a child span for each phase.</summary>
    /// <param name="kind">The label of <c>failover_events_total</c>.</param>
    public static void Promotion(string kind, HistoryEvent promotion, PhaseTimes phases)
    {
        var decision = DateTimeOffset.FromUnixTimeMilliseconds(promotion.At.UnixMilliseconds);
        var first = phases.Drained is { } drained ? ("drain", drained) : ("detect", phases.Detected);
        var start = decision.AddMilliseconds(-first.Item2);
        Record(() =>
        {
            using var span = Source.StartActivity("failover.promotion", ActivityKind.Internal, null, startTime: start);
            if (span is null)
                return;
            span.SetTag("failover.kind", kind)
                .SetTag("failover.partition", promotion.Partition?.Value)
                .SetTag("failover.partitions", 1 + promotion.Others)
                .SetTag("failover.epoch", promotion.Epoch.Value)
                .SetTag("failover.from", promotion.From?.Value)
                .SetTag("failover.to", promotion.To?.Value)
                .SetTag("failover.reason", promotion.Reason);
            var end = start;
            foreach (
                var (name, milliseconds) in new[] { first, ("decide", phases.Decided), ("promote", phases.Promoted) }
            )
            {
                using var phase = Source.StartActivity($"failover.{name}", ActivityKind.Internal, null, startTime: end);
                end = end.AddMilliseconds(milliseconds);
                phase?.SetEndTime(end.UtcDateTime);
            }

            span.SetEndTime(end.UtcDateTime);
        });
    }

    /// <summary>Listeners are foreign code: they run on the thread pool, never on an event loop, and inherit no ambient span.</summary>
    public static void Record(Action spans)
    {
        if (Source.HasListeners())
            ThreadPool.UnsafeQueueUserWorkItem(static record => record(), spans, preferLocal: false);
    }
}
