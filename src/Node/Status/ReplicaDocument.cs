namespace Failover.Node.Status;

// Part of the HTTP API: members may be added, never renamed.

/// <param name="Reported">The role that the replica reports: <c>starting</c>, <c>candidate</c>, <c>joining</c>, <c>standby</c>, <c>promoting</c>, <c>primary</c>, <c>draining</c>, <c>failed</c>, <c>unknown</c>.</param>
/// <param name="Assigned">Its role in the formation's view: <c>primary</c>, <c>standby</c>, <c>joining</c>, <c>none</c>.</param>
/// <param name="Lag">Replication lag in log entries; null if unknown.</param>
internal sealed record ReplicaDocument(
    int Partition,
    string Reported,
    string Assigned,
    long Epoch,
    PositionDocument Position,
    long Commit,
    long? Lag,
    double? LeaseRemainingMs,
    string? Trouble
);

internal sealed record PositionDocument(long Epoch, long Sequence);
