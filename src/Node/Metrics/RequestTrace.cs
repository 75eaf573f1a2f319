using System.Diagnostics;
using Failover.Core.Replication;

namespace Failover.Node.Metrics;

/// <summary>Collects the span of one request to a partition, and records it when the request has ended.</summary>
/// <remarks>The caller's thread creates it; only the event loop uses it afterwards.</remarks>
internal sealed class RequestTrace
{
    /// <summary>A request retries for as long as its partition is down.</summary>
    private const int MostEvents = 16;

    private readonly ActivityContext _parent = Activity.Current?.Context ?? default;
    private readonly DateTimeOffset _start = TimeProvider.System.GetUtcNow();
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly List<(DateTimeOffset At, NodeId Node)> _events = [];
    private int _attempts;
    private NodeId? _target;

    private RequestTrace() { }

    private DateTimeOffset Now => _start + Stopwatch.GetElapsedTime(_startedAt);

    /// <returns>Null while nothing listens, so an untraced request allocates nothing.</returns>
    public static RequestTrace? Begin() => NodeTraces.Source.HasListeners() ? new() : null;

    public void Attempt(NodeId node)
    {
        _target = node;
        if (_attempts++ < MostEvents)
            _events.Add((Now, node));
    }

    public void End(ErrandKind kind, PartitionId partition, RoutedAnswer answer)
    {
        var end = Now;
        var error = answer switch
        {
            RoutedAnswer.TimedOut => "Timeout",
            RoutedAnswer.Outcome { Value: RequestOutcome.Refused refused } => refused.Kind.ToString(),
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

    private static string NameOf(ErrandKind kind) =>
        kind switch
        {
            ErrandKind.Write => "failover.write",
            ErrandKind.Switchover => "failover.switchover",
            _ => "failover.read",
        };
}
