using Failover.Node.Metrics;

namespace Failover.Node.Routing;

/// <summary>A request that entered at this node, while its router handles it.</summary>
internal abstract class RoutedRequest(RequestKind kind, PartitionId partition, TimeSpan timeout)
    : PendingRequest(kind, partition, timeout)
{
    /// <summary>Null unless a client sent the request and traces are collected.</summary>
    public RequestTrace? Trace { get; set; }

    /// <summary>The message to send, with the current number and session.</summary>
    public abstract Request NextAttempt();

    /// <summary>Called once, on the event loop.</summary>
    public abstract void End(RoutingResult answer);
}

/// <summary>A request whose caller awaits the answer, and continues on the thread pool.</summary>
internal sealed class Submission(
    RequestKind kind,
    PartitionId partition,
    TimeSpan timeout,
    Func<PendingRequest, Request> request
) : RoutedRequest(kind, partition, timeout)
{
    private readonly TaskCompletionSource<RoutingResult> _answer = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    /// <summary>Takes the chunks of a map from another node, which the answer then lacks.</summary>
    public MapSpool? Spool { get; init; }

    public Task<RoutingResult> Answer => _answer.Task;

    public override Request NextAttempt() => request(this);

    public override void End(RoutingResult answer) => _answer.TrySetResult(answer);
}
