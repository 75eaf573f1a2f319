using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Voting;

namespace Failover.Node.Status;

/// <summary>The sync times that the live nodes report in their heartbeats, explained to an operator.</summary>
internal sealed class SlowDisks(IReadOnlyDictionary<NodeId, PeerStatus> peerStatuses)
{
    /// <summary>Null if no disk is slow.</summary>
    public string? Description => SyncTimes.Describe(peerStatuses.Keys, SyncTimeOf);

    public IEnumerable<string> Notices => Description is { } slow ? [$"{slow}, which delays writes and failovers"] : [];

    /// <returns>Empty if a majority has fast disks, because decisions do not wait for the others.</returns>
    public IEnumerable<NodeId> DelayingDecisions(VoterConfiguration voterConfiguration) =>
        SyncTimes.OfMajority(voterConfiguration, SyncTimeOf) >= SyncTimes.Slow ? voterConfiguration.All : [];

    /// <summary>Attributes a delay to the slow disks among <paramref name="awaited"/>, if there are any.</summary>
    public Diagnosis Explain(Diagnosis delay, IEnumerable<NodeId> awaited)
    {
        NodeId[] slow = [.. awaited.Where(node => SyncTimeOf(node) >= SyncTimes.Slow).Distinct().Order()];
        return slow is []
            ? delay
            : new(
                delay.Cause,
                $"{delay.Reason}, and {SyncTimes.Describe(slow, SyncTimeOf)}",
                $"check the {(slow is [_] ? "disk" : "disks")} of {HealthMessages.List(slow)}"
            );
    }

    private TimeSpan? SyncTimeOf(NodeId node) =>
        peerStatuses.GetValueOrDefault(node) is { Verdict: Verdict.Alive, Report: { } report } ? report.SyncTime : null;
}
