using System.Globalization;
using Failover.Core;
using Failover.Core.Consensus;
using Failover.Core.Drivers;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>Promotes a restarted replica only if its log is the longest in the in-sync set, or after a wait.</summary>
internal sealed partial class MonitorPolicy
{
    private readonly Dictionary<PartitionId, (Epoch Epoch, Instant Since)> _recoveryWaits = [];

    /// <summary>
    /// Confirmed replicas come first, because each has every acknowledged write. Ties prefer replicas that are not isolated, then not
    /// slow, then the longest log.
    /// </summary>
    private IOrderedEnumerable<ReplicaId> MostCompleteFirst(PartitionId partition, IEnumerable<ReplicaId> replicas) =>
        replicas
            .OrderBy(r => ReportOf(partition, r)!.IsUnconfirmed)
            .ThenBy(r => ReportOf(partition, r)!.Unavailability == UnavailabilityCause.Isolated)
            .ThenBy(r => ReportOf(partition, r) is { IsUnconfirmed: false } && _context.WhySlow(r.Node) is not null)
            .ThenByDescending(r => Mutant.AnyLogWins ? default : ReportOf(partition, r)!.Last);

    /// <summary>The in-sync replicas that may have acknowledged writes which the target lacks.</summary>
    private ImmutableArray<ReplicaId> MayHaveMore(PartitionId partition, View view, ReplicaId target) =>
        ReportOf(partition, target) is { IsUnconfirmed: true } report
            ? RecoveryWait.MayHaveMore(view, Mutant.AnyLogWins ? new Position(view.Epoch.Next, 0) : report.Last, node =>
                _context.ReportOf(node)?.Of(partition)
            )
            : [];

    private bool WaitsForRecovery(PartitionId partition, View view, ReplicaId target, Instant now)
    {
        var awaited = MayHaveMore(partition, view, target);
        if (awaited.IsEmpty)
            return false;
        if (!_recoveryWaits.TryGetValue(partition, out var wait) || wait.Epoch != view.Epoch)
            _recoveryWaits[partition] = wait = (view.Epoch, now);
        if (now - wait.Since >= _options.RecoveryWait)
            return false;

        _context.WakeAt(wait.Since + _options.RecoveryWait);
        _alarms.Raise(
            partition,
            string.Create(
                CultureInfo.InvariantCulture,
                $"{target.Node} has restarted and may lack writes; waiting up to {_options.RecoveryWait.TotalSeconds:0.###} s for {Names(awaited)}"
            )
        );
        return true;
    }

    /// <summary>Ties a promotion to the process that reported. Replicas that may contradict the target leave the in-sync set.</summary>
    private Change.Promote WithRecovery(Change.Promote change, View view)
    {
        var skipped = MayHaveMore(change.Partition, view, change.Target);
        var node = _context.ReportOf(change.Target.Node)!;
        var isUnconfirmed = ReportOf(change.Partition, change.Target)!.IsUnconfirmed;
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
            && _context.IsUp(r.Node)
            && ReportOf(change.Partition, r) is { Role: not (ReplicaRole.Starting or ReplicaRole.Failed) }
        );

    private bool HasLostData(PartitionId partition, ReplicaId replica) =>
        _context.ReportOf(replica.Node)?.Of(partition) is { } report && report.Replica != replica;

    private static string Names(ImmutableArray<ReplicaId> replicas) => string.Join(", ", replicas.Select(r => r.Node));
}
