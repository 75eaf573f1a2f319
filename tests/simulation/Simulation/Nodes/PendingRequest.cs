namespace Failover.Simulation.Nodes;

/// <summary>A request that a replica has not answered yet.</summary>
/// <param name="Acknowledged">The newest acknowledged sequence when it arrived.</param>
internal sealed record PendingRequest(
    ReplicaInput Input,
    Action<RequestOutcome> Answered,
    TimeSpan ArrivedAt,
    long Acknowledged
);
