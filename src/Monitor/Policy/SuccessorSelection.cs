using System.Globalization;
using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>Ranks the replicas that can succeed a primary. A restarted one is promoted only if its log is the longest, or after a wait.</summary>
internal sealed class SuccessorSelection(PolicyContext context, PartitionAlarms alarms)
{
    private readonly Dictionary<PartitionId, (Epoch Epoch, Instant Since)> _recoveryWaits = [];

    public void EndRecoveryWait(PartitionId partition) => _recoveryWaits.Remove(partition);

    /// <summary>
    /// Confirmed replicas come first, because each has every acknowledged write. Ties prefer replicas that are not isolated, then the best
    /// application, then not slow, then the most registrations, then the longest log.
    /// </summary>
    /// <remarks>
    /// If no node's application is eligible, the store still needs a primary. That node does not promote its application, and hands over
    /// once an eligible node can take over.
    /// </remarks>
    public IOrderedEnumerable<ReplicaId> MostCompleteFirst(PartitionId partition, View view, ReplicaId[] replicas)
    {
        var application =
            context.Options.PolicyRole != PolicyRole.StandIn || RankAlike(replicas)
                ? context.ApplicationIn(partition, view)
                : ApplicationEvidence.None;
        return replicas
            .OrderBy(r => IsUnconfirmed(partition, view, r))
            .ThenBy(r => context.ReportOf(partition, r)!.Unavailability == UnavailabilityCause.Isolated)
            .ThenBy(r => IsUnconfirmed(partition, view, r) ? default : application.RankOf(r.Node))
            .ThenBy(r => !IsUnconfirmed(partition, view, r) && context.WhySlow(r.Node) is not null)
            .ThenBy(r => IsUnconfirmed(partition, view, r) ? 0 : MissingAmong(replicas, partition, r))
            .ThenByDescending(r => Mutant.AnyLogWins ? default : context.ReportOf(partition, r)!.Last);
    }

    /// <summary>A stand-in of release 0.4.0 ranks by logs alone. If its rivals ranked differently, each could wait for the other.</summary>
    private bool RankAlike(ReplicaId[] rivals) => Array.TrueForAll(rivals, r => context.Registrations.IsKnown(r.Node));

    private int MissingAmong(ReplicaId[] rivals, PartitionId partition, ReplicaId replica) =>
        context.Registrations.Missing(replica.Node, partition) is > 0 and var missing && RankAlike(rivals)
            ? missing
            : 0;

    /// <summary>
    /// A primary normally confirms a restarted replica on the data connection. An isolated one does it through its report: it has stepped
    /// down, so the last position that it may have acknowledged is final, and a log that reaches it has every acknowledged write.
    /// </summary>
    private bool IsUnconfirmed(PartitionId partition, View view, ReplicaId replica) =>
        context.ReportOf(partition, replica) is { IsUnconfirmed: true } report
        && !(report.Last >= IsolatedPrimary(partition, view)?.Last);

    private ReplicaReport? IsolatedPrimary(PartitionId partition, View view) =>
        context.ReportOf(partition, view.Primary) is { Unavailability: UnavailabilityCause.Isolated } report
        && report.Epoch == view.Epoch
            ? report
            : null;

    /// <summary>The in-sync replicas that may have acknowledged writes which the target lacks.</summary>
    private ImmutableArray<ReplicaId> MayHaveMore(PartitionId partition, View view, ReplicaId target) =>
        IsUnconfirmed(partition, view, target) && context.ReportOf(partition, target) is { } report
            ? RecoveryWait.MayHaveMore(view, Mutant.AnyLogWins ? new Position(view.Epoch.Next, 0) : report.Last, node =>
                context.ReportOf(node)?.Of(partition)
            )
            : [];

    public bool WaitsForRecovery(PartitionId partition, View view, ReplicaId target, Instant now)
    {
        // An isolated primary is the last resort, so it waits for the standbys that are still loading their logs.
        var isIsolated = target == view.Primary && IsolatedPrimary(partition, view) is not null;
        var awaited = isIsolated
            ? view.InSync.RemoveAll(r =>
                context.ReportOf(r.Node) is not { } node || node.Of(partition) is { Role: not ReplicaRole.Starting }
            )
            : MayHaveMore(partition, view, target);
        if (awaited.IsEmpty)
            return false;
        if (!_recoveryWaits.TryGetValue(partition, out var wait) || wait.Epoch != view.Epoch)
            _recoveryWaits[partition] = wait = (view.Epoch, now);
        if (now - wait.Since >= context.Options.RecoveryWait)
            return false;

        context.WakeAt(wait.Since + context.Options.RecoveryWait);
        var problem = isIsolated ? "is isolated" : "has restarted and may lack writes";
        alarms.Raise(
            partition,
            string.Create(
                CultureInfo.InvariantCulture,
                $"{target.Node} {problem}; waiting up to {context.Options.RecoveryWait.TotalSeconds:0.###} s for {Names(awaited)}"
            )
        );
        return true;
    }

    /// <summary>Ties a promotion to the process that reported. Replicas that may contradict the target leave the in-sync set.</summary>
    public Change.Promote WithRecovery(Change.Promote change, View view)
    {
        var skipped = MayHaveMore(change.Partition, view, change.Target);
        var node = context.ReportOf(change.Target.Node)!;
        var isUnconfirmed = IsUnconfirmed(change.Partition, view, change.Target);
        var minInSync = node.Profile?.MinInSync ?? 1;
        ImmutableArray<ReplicaId> lost = [.. change.Lost.Union(skipped)];
        return change with
        {
            TargetRun = node.Incarnation,
            UnconfirmedAmong = isUnconfirmed ? view.InSync : null,
            MayLackWrites = isUnconfirmed && (!skipped.IsEmpty || !(node.WasStopped || HasSecondLog(change, view))),
            Lost = lost,
            MinInSync = minInSync,
            Retainable = minInSync == 1 ? [] : lost.RemoveAll(r => HasLostData(change.Partition, r)),
            Evidence = skipped.IsEmpty
                ? change.Evidence
                : change.Evidence.Add(
                    $"{change.Target.Node} has restarted, and {Names(skipped)} may have writes that it lacks"
                ),
        };
    }

    /// <summary>Whether another in-sync replica has reported a log that the target's could be compared with.</summary>
    private bool HasSecondLog(Change.Promote change, View view) =>
        view.InSync.Any(r =>
            r != change.Target
            && context.IsUp(r.Node)
            && context.ReportOf(change.Partition, r) is { Role: not (ReplicaRole.Starting or ReplicaRole.Failed) }
        );

    private bool HasLostData(PartitionId partition, ReplicaId replica) =>
        context.ReportOf(replica.Node)?.Of(partition) is { } report && report.Replica != replica;

    private static string Names(ImmutableArray<ReplicaId> replicas) => string.Join(", ", replicas.Select(r => r.Node));

    public bool CanLead(FormationState state, PartitionId partition, View view, ReplicaId replica, PrimaryFailure down)
    {
        if (state.Maintenance.Contains(replica.Node) || !context.IsUp(replica.Node))
            return false;
        // The primary itself may be promoted again only if it is alive and has its data, as after a restart.
        if (
            replica == view.Primary
            && (down.ProcessIsGone || context.ReportOf(partition, replica)?.Role != ReplicaRole.Candidate)
        )
            return false;
        return context.ReportOf(partition, replica)
                is { Fault: null, Role: not (ReplicaRole.Starting or ReplicaRole.Failed) } report
            && report.Idle < context.HungAfter(replica.Node);
    }

    /// <summary>Prefers an eligible, healthy node that is not in maintenance and has the registrations, unless that could lose writes.</summary>
    public ReplicaId? BestOf(FormationState state, PartitionId partition, IEnumerable<ReplicaId> replicas)
    {
        var view = state.Views[partition];
        ReplicaId[] live =
        [
            .. replicas.Where(r =>
                context.IsUp(r.Node)
                && context.ReportOf(partition, r) is { Role: not (ReplicaRole.Starting or ReplicaRole.Failed) }
            ),
        ];
        var allHaveEveryWrite = live.All(r => view.Contains(r) && !IsUnconfirmed(partition, view, r));
        var application = allHaveEveryWrite ? context.ApplicationIn(partition, view) : ApplicationEvidence.None;
        return live.OrderBy(r => view.Contains(r) ? MayHaveMore(partition, view, r).Length : 0)
            .ThenBy(r => application.WhyIneligible(r.Node) is not null)
            .ThenBy(r => state.Maintenance.Contains(r.Node) || context.ReportOf(partition, r)!.Fault is not null)
            .ThenBy(r => application.RankOf(r.Node))
            .ThenBy(r => allHaveEveryWrite ? context.Registrations.Missing(r.Node, partition) : 0)
            .ThenByDescending(r => context.ReportOf(partition, r)!.Last)
            .Select(r => (ReplicaId?)r)
            .FirstOrDefault();
    }

    /// <summary>The replicas that leave the in-sync set with the failed primary, so that the new one need not wait to find out.</summary>
    public ImmutableArray<ReplicaId> Lost(PartitionId partition, View view) =>
        [
            .. view.InSync.Where(r =>
                (r == view.Primary && !IsCandidate(partition, r, view))
                || (context.Nodes.TryGetValue(r.Node, out var o) && o.Assessment.IsDown)
            ),
        ];

    private bool IsCandidate(PartitionId partition, ReplicaId replica, View view) =>
        context.IsUp(replica.Node)
        && context.ReportOf(partition, replica)
            is { Role: ReplicaRole.Candidate, Unavailability: not UnavailabilityCause.Isolated } report
        && report.Epoch == view.Epoch;
}
