namespace Failover.Core.Voting;

/// <summary>Why requests to a partition fail. The names are public: they appear in metrics and documents.</summary>
internal enum OutageCause
{
    NoMajority,
    VotersLost,
    DataLost,
    RecoveryWait,
    NoPrimary,
    Promoting,
    NoLease,
    NoReply,
    SiteLease,
    SiteUnpaired,
    Stalled,
    MinInSync,
    Full,
}

/// <summary>A cause, explained to an operator. It names no partition and no changing number, so equal faults compare equal.</summary>
internal sealed record Diagnosis(OutageCause Cause, string Reason, string Advice)
{
    public bool BlocksReads => Cause is not (OutageCause.Stalled or OutageCause.MinInSync or OutageCause.Full);

    /// <summary>
    /// False where taking nodes out of a load balancer would prevent the remedy: clients must reach a full store to delete
    /// keys, and a new site must be reached by the other one.
    /// </summary>
    public bool FailsHealthCheck => Cause is not (OutageCause.Full or OutageCause.SiteUnpaired);
}

/// <summary>The partitions whose requests fail for one reason. No decision of the protocol depends on it.</summary>
internal sealed record Outage(Diagnosis Diagnosis, ImmutableArray<PartitionId> Partitions, WallTime Since);
