using Failover.Core.Consensus;
using Failover.Core.Replication;

namespace Failover.Monitor.Policy;

/// <summary>Records in the history how long each phase of a failover took, once the new primary serves.</summary>
internal sealed class FailoverTimings(PolicyContext context)
{
    private readonly Dictionary<PartitionId, Recovery> _recoveries = [];

    /// <summary>A committed promotion whose new primary is not serving yet.</summary>
    private sealed record Recovery(NodeId Primary, Epoch Epoch, double Detected, double Decided, Instant CommittedAt);

    /// <param name="lastSign">When the former primary was last heard from.</param>
    public void OnPromoted(
        FormationState? state,
        Change.Promote promote,
        Instant suspectedAt,
        Instant? lastSign,
        Instant now
    )
    {
        // Phase times are stored in the history entry, and in a mass failover only some promotions get one.
        if (
            state is { Views.Count: > HistoryFolding.MaxSimilar }
            && !state.History.Any(e => e.Partition == promote.Partition && e.Epoch > promote.Epoch)
        )
            return;
        var detected = lastSign is { } sign ? (suspectedAt - sign).TotalMilliseconds : 0;
        var decided = (now - suspectedAt).TotalMilliseconds;
        var epoch =
            state?.ViewOf(promote.Partition) is { IsBelowFloor: false } view && view.WritableFrom > promote.Epoch
                ? view.WritableFrom
                : promote.Epoch.Next;
        _recoveries[promote.Partition] = new Recovery(promote.Target.Node, epoch, detected, decided, now);
    }

    /// <summary>A promoted replica may serve before this instance learns of the commit, and reports that only once.</summary>
    public void RecordAll(Instant now, ICollection<PolicyEffect> effects)
    {
        foreach (var partition in _recoveries.Keys.ToArray())
            Record(partition, now, effects);
    }

    public void Record(PartitionId partition, Instant now, ICollection<PolicyEffect> effects)
    {
        if (!_recoveries.TryGetValue(partition, out var recovery))
            return;
        var replica = context.Nodes.GetValueOrDefault(recovery.Primary)?.Report?.Of(partition);
        if (replica?.Role != ReplicaRole.Primary || replica.Epoch != recovery.Epoch)
            return;
        _recoveries.Remove(partition);
        var phases = new PhaseTimes(
            recovery.Detected,
            recovery.Decided,
            (now - recovery.CommittedAt).TotalMilliseconds
        );
        effects.Add(new PolicyEffect.Propose(new Change.RecordPhases(partition, recovery.Epoch, phases)));
    }
}
