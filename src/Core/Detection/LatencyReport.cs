namespace Failover.Core.Detection;

/// <summary>What one data node measured since its previous report. A few of its heartbeats each second carry one.</summary>
/// <param name="Sync">The mean duration of its log's syncs; null if none completed.</param>
/// <param name="Paused">How much of each second its process could not run.</param>
/// <param name="Acks">Reported by primaries: each follower's mean acknowledgement delay, minus its baseline round trip.</param>
internal sealed record LatencyReport(TimeSpan? Sync, TimeSpan Paused, ImmutableArray<AckDelay> Acks)
{
    /// <summary>
    /// How much longer than usual a round trip takes on the least affected of its links, including the cost of packet loss; null if
    /// none is measured. A congested or lossy uplink delays all links of one node, and only one of each other node.
    /// </summary>
    public TimeSpan? AddedDelay { get; init; }
}

internal readonly record struct AckDelay(NodeId Follower, TimeSpan Mean);

/// <summary>Why a node counts as slow.</summary>
/// <param name="Evidence">The measurement that triggered the verdict. It does not change while the node is slow.</param>
/// <param name="IsOutlier">The node is much slower than all its peers, so it is worth removing from the write path.</param>
internal sealed record Slowness(string Evidence, bool IsOutlier)
{
    /// <summary>The outlier's latest measurements are normal, but its probation has not ended.</summary>
    public bool IsRecovering { get; init; }
}
