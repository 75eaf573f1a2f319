using System.Diagnostics;
using Prometheus;

namespace Failover.Node.Metrics;

/// <summary>Counts and times HTTP requests by operation and outcome. Thread-safe.</summary>
internal sealed class RequestMetrics(MetricsRegistry registry)
{
    // csharpier-ignore
    private static readonly double[] Seconds =
        [0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    private readonly Counter _requests = registry.Create.CreateCounter(
        "failover_requests_total",
        "HTTP requests completed, by operation and outcome.",
        "operation",
        "outcome"
    );
    private readonly Histogram _durations = registry.Create.CreateHistogram(
        "failover_request_duration_seconds",
        "HTTP request latency from arrival to response, by operation and outcome.",
        ["operation", "outcome"],
        new HistogramConfiguration { Buckets = Seconds }
    );
    private readonly Counter _droppedEvents = registry.Create.CreateCounter(
        "failover_event_stream_dropped_total",
        "Events dropped for slow readers of GET /events."
    );

    /// <param name="operation">The kind of request; one of a fixed set of words.</param>
    /// <param name="status">The HTTP status of the response.</param>
    /// <param name="startedAt">A <see cref="Stopwatch"/> timestamp.</param>
    public void Answered(string operation, int status, long startedAt)
    {
        var outcome = Outcome(status);
        _requests.WithLabels(operation, outcome).Inc();
        _durations.WithLabels(operation, outcome).Observe(Stopwatch.GetElapsedTime(startedAt).TotalSeconds);
    }

    public void EventDropped() => _droppedEvents.Inc();

    private static string Outcome(int status) =>
        status switch
        {
            < 400 => "ok",
            404 => "not-found",
            409 or 412 => "conflict",
            499 => "aborted",
            503 or 507 => "unavailable",
            < 500 => "invalid",
            _ => "error",
        };
}
