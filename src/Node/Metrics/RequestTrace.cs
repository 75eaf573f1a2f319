using System.Diagnostics;
using Failover.Core.Replication;

namespace Failover.Node.Metrics;

/// <summary>Collects the span of one request to a partition, and records it when the request has ended.</summary>
/// <remarks>The caller's thread creates it; only the event loop uses it afterwards.</remarks>
internal sealed class RequestTrace
{
    /// <summary>A request retries for as long as its partition is down.</summary>
    private const int MaxEvents = 16;

    private readonly ActivityContext _parent;
    private readonly DateTimeOffset _start = TimeProvider.System.GetUtcNow();
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly List<(DateTimeOffset At, NodeId Node)> _events = [];
    private int _attempts;
    private NodeId? _target;

    private RequestTrace(ActivityContext parent) => _parent = parent;

    /// <summary>The sampler's decision on a new trace. Only the standalone programs set it, because they own their sampler.</summary>
    public static Func<ActivityTraceId, bool>? SamplesRoot { get; set; }

    private DateTimeOffset Now => _start + Stopwatch.GetElapsedTime(_startedAt);

    /// <returns>Null unless the request may be sampled. Recording takes another thread, and costs a third of a <c>GET</c>.</returns>
    public static RequestTrace? Begin()
    {
        if (!NodeTraces.Source.HasListeners())
            return null;
        // A parent without a source is ASP.NET Core's own, which no sampler has seen.
        if (Activity.Current is { } parent)
            return parent.Recorded || parent.Source.Name is "" ? new(parent.Context) : null;
        if (SamplesRoot is not { } samples)
            return new(default);
        var trace = ActivityTraceId.CreateRandom();
        return samples(trace) ? new(new ActivityContext(trace, spanId: default, ActivityTraceFlags.Recorded)) : null;
    }

    public void Attempt(NodeId node)
    {
        _target = node;
        if (_attempts++ < MaxEvents)
            _events.Add((Now, node));
    }

    public void End(RequestKind kind, PartitionId partition, RoutingResult answer)
    {
        var end = Now;
        var error = answer switch
        {
            RoutingResult.TimedOut => "Timeout",
            RoutingResult.Outcome { Value: RequestOutcome.Refused refused } => refused.Kind.ToString(),
            _ => null,
        };
        NodeTraces.Record(() =>
        {
            using var span = NodeTraces.Source.StartActivity(
                NameOf(kind),
                ActivityKind.Client,
                _parent,
                startTime: _start
            );
            if (span is null)
                return;
            span.SetTag("failover.partition", partition.Value)
                .SetTag("failover.target", _target?.Value)
                .SetTag("failover.attempts", _attempts)
                .SetTag("error.type", error)
                .SetStatus(error is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error)
                .SetEndTime(end.UtcDateTime);
            foreach (var (at, node) in _events)
                span.AddEvent(new("attempt", at, new() { ["failover.target"] = node.Value }));
        });
    }

    private static string NameOf(RequestKind kind) =>
        kind switch
        {
            RequestKind.Write => "failover.write",
            RequestKind.Switchover => "failover.switchover",
            _ => "failover.read",
        };
}
