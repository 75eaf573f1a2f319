namespace Failover.Node.Http;

/// <summary>This node's role in one partition, as the health checks of load balancers ask for it (Patroni's conventions).</summary>
/// <param name="Replica">This node's replica of the partition; null when it holds none.</param>
/// <param name="View">The partition's view; null when the partition is not known.</param>
internal sealed record RoleChecks(NodeId Self, ReplicaDocument? Replica, PartitionView? View)
{
    /// <summary>This node's application, if it follows the partition and its handler reports.</summary>
    public ApplicationDocument? Application { get; init; }

    public bool InSync => View is not null && View.InSync.Contains(Self);

    /// <summary>
    /// The replica reports the primary role, the view agrees, and it holds a lease. A deposed primary fails the second check when it learns
    /// the new view, and the third even if it never does.
    /// </summary>
    public bool IsPrimary =>
        Replica is { Reported: "primary" } && View is { Serving: true } && View.Primary == Self && HoldsLease;

    /// <summary>As far as this node knows, it is still the primary, with or without a lease.</summary>
    public bool KeepsTerm =>
        Replica is { Reported: "primary" } && View?.Primary == Self && View.Epoch.Value == Replica.Epoch;

    /// <summary>A standby that holds every acknowledged write.</summary>
    public bool IsSync => Replica is { Reported: "standby" } && InSync && View!.Primary != Self;

    /// <summary>Why the application is not in the role that this node has; null if it is, or does not report.</summary>
    public string? ApplicationProblem =>
        Application switch
        {
            null or { Serving: true } => null,
            _ when View?.Primary == Self => $"the application on {Self} does not serve",
            { Role: not "standby" } => $"the application on {Self} is {Application.Role}",
            { Eligible: false } => $"the application on {Self} is not in sync",
            _ => null,
        };

    /// <summary>Clients of the node, and of its application if that reports, may write here.</summary>
    public bool AcceptsWrites => IsPrimary && Application is null or { Serving: true };

    private bool HoldsLease => Replica?.LeaseRemainingMs > 0;

    public static RoleChecks Of(NodeSnapshot now, NodeId self, PartitionId partition) =>
        new(
            self,
            now.Nodes.FirstOrDefault(n => n.Node == self)?.Replicas.FirstOrDefault(r => r.Partition == partition.Value),
            now.Partitions.FirstOrDefault(p => p.Partition == partition)
        )
        {
            Application = partition.Value == 0 ? now.Nodes.FirstOrDefault(n => n.Node == self)?.Application : null,
        };

    /// <param name="lag">The maximum replication lag in entries; null requires an in-sync standby.</param>
    public bool IsStandby(long? lag) =>
        lag is null ? IsSync : (IsSync || Replica is { Reported: "joining" or "standby" }) && Replica!.Lag <= lag;

    /// <summary>Like <see cref="IsStandby"/>, but an application that reports must be a standby too, and the lag is its own.</summary>
    public bool ServesReads(long? lag) =>
        Application is null ? IsStandby(lag)
        : lag is null ? IsSync && ApplicationProblem is null
        : View?.Primary != Self && Application.Role == "standby" && Application.Lag <= lag;

    public RoleDocument Describe(PartitionId partition) =>
        new(
            Self.Value,
            partition.Value,
            Replica?.Reported ?? "none",
            Replica?.Assigned ?? "none",
            View?.Epoch.Value ?? 0,
            Replica?.Position,
            Replica?.Lag,
            InSync,
            View?.Serving ?? false,
            Application
        );
}
