using System.Globalization;
using Failover.Core;
using Failover.Core.Nodes;
using Failover.Core.Views;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>Promotes a restarted replica only if its log is the longest in the in-sync set, or after a wait.</summary>
public sealed partial class MonitorPolicy
{
    private readonly Dictionary<PartitionId, (Epoch Epoch, Instant Since)> _recoveryWaits = [];

    /// <summary>Confirmed replicas first, because each has every acknowledged write, and of those the ones that are not slow. Then the longest log.</summary>
    private IOrderedEnumerable<ReplicaId> MostCompleteFirst(PartitionId partition, IEnumerable<ReplicaId> replicas) =>
        replicas
            .OrderBy(r => ReportOf(partition, r)!.IsUnconfirmed)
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
        return change with
        {
            TargetRun = _context.ReportOf(change.Target.Node)!.Incarnation,
            UnconfirmedAmong = ReportOf(change.Partition, change.Target)!.IsUnconfirmed ? view.InSync : null,
            Lost = [.. change.Lost.Union(skipped)],
            Evidence = skipped.IsEmpty
                ? change.Evidence
                : change.Evidence.Add(
                    $"{change.Target.Node} has restarted, and {Names(skipped)} may have writes that it lacks"
                ),
        };
    }

    private static string Names(ImmutableArray<ReplicaId> replicas) => string.Join(", ", replicas.Select(r => r.Node));
}
