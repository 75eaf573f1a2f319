using Failover.Core.Replication;
using Failover.Node.Replication;
using Failover.Node.Routing;

namespace Failover.Node.Status;

/// <summary>One of the <see cref="ReadProbes"/>. It completes on the router's thread, so a busy thread pool cannot make it look late.</summary>
internal sealed class ProbeRead(PartitionId partition) : RoutedRequest(RequestKind.Read, partition, MaxWait)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource<bool> _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether the partition answered.</summary>
    public Task<bool> Answered => _answered.Task;

    public override Request NextAttempt() => new Request.Read(Id, Partition, "") { IsProbe = true };

    public override void End(RoutingResult answer) =>
        _answered.TrySetResult(
            answer
                is RoutingResult.Outcome
                {
                    Value: RequestOutcome.ReadOne or RequestOutcome.Refused { Kind: RefusalKind.StandbySite }
                }
        );
}
