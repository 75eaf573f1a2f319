using Failover.Node.Metrics;

namespace Failover.Node.Routing;

/// <summary>A request that entered at this node, while its router handles it.</summary>
internal abstract class RoutedRequest(ErrandKind kind, PartitionId partition, TimeSpan timeout)
    : Errand(kind, partition, timeout)
{
    /// <summary>Null unless a client sent the request and traces are collected.</summary>
    public RequestTrace? Trace { get; set; }

    /// <summary>The message to send, with the current number and session.</summary>
    public abstract Request NextAttempt();

    /// <summary>Called once, on the event loop.</summary>
    public abstract void End(RoutedAnswer answer);
}

/// <summary>A request whose caller awaits the answer, and continues on the thread pool.</summary>
internal sealed class Submission(
    ErrandKind kind,
    PartitionId partition,
    TimeSpan patience,
    Func<Errand, Request> request
) : RoutedRequest(kind, partition, patience)
{
    private readonly TaskCompletionSource<RoutedAnswer> _answer = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public Task<RoutedAnswer> Answer => _answer.Task;

    public override Request NextAttempt() => request(this);

    public override void End(RoutedAnswer answer) => _answer.TrySetResult(answer);
}
