using Failover.Simulation.Nodes;

namespace Failover.Simulation.Checks;

/// <summary>When a promotion may lose acknowledged entries, and that the remaining copies are kept.</summary>
internal sealed class LossCheck(World world, PartitionLedger ledger)
{
    /// <summary>Acknowledged entries that a promotion has lost.</summary>
    private readonly HashSet<Position> _orphans = [];

    /// <summary>The nodes that were replaced by an empty duplicate, as seen by the node that decided a promotion.</summary>
    private readonly HashSet<(Epoch Ended, NodeId Target, NodeId Replaced)> _replaced = [];

    /// <summary>Each spans from the commit of the first entry that a promotion lost to that promotion.</summary>
    private readonly List<(TimeSpan From, TimeSpan To)> _losses = [];

    private readonly HashSet<long> _lostVersions = [];

    /// <summary>Whether a request that was in flight during this time may have seen entries that were lost afterwards.</summary>
    public bool OverlapsLoss(TimeSpan from, TimeSpan to) => _losses.Exists(loss => from <= loss.To && to >= loss.From);

    public bool IsLost(long version) => _lostVersions.Contains(version);

    /// <summary>A replaced node excuses a loss in this promotion only, because its disk is back once the duplicate has gone.</summary>
    public void PromotionDecided(Change.Promote promote, IEnumerable<NodeId> replaced) =>
        _replaced.UnionWith(replaced.Select(node => (promote.Epoch, promote.Target.Node, node)));

    /// <summary>An operator accepted the loss, or a damaged log leads because no intact in-sync replica was to be had.</summary>
    public bool MayLose(HistoryEvent decision, View previous)
    {
        if (decision.Kind == DecisionKind.Forced)
            return true;
        if (
            decision.Kind is not (DecisionKind.Failover or DecisionKind.ForcedInSync)
            || !DiskOf(decision.To!.Value).IsDamaged
        )
            return false;
        if (
            !previous.InSync.Any(r =>
                DiskOf(r.Node) is { IsDamaged: false } disk
                && disk.Data == r.Data
                && !_replaced.Contains((previous.Epoch, decision.To.Value, r.Node))
            )
        )
            return true;

        var hasWaited = world.Now - ledger.Views[previous.Epoch].ChosenAt >= world.Scenario.RecoveryWait * 0.95;
        return (hasWaited || decision.Kind == DecisionKind.ForcedInSync)
            && decision.Evidence.Any(e => e.Contains("may have writes", StringComparison.Ordinal));
    }

    public void RecordLoss(List<LogEntry> lost, IEnumerable<Position> acknowledged)
    {
        _orphans.UnionWith(acknowledged);
        if (lost is not [var first, ..])
            return;
        _losses.Add((ledger.CommittedAt.GetValueOrDefault(first.Position), world.Now));
        _lostVersions.UnionWith(lost.Select(entry => entry.Position.Version));
    }

    public void OrphansAreKept(ReplicaHost shell, List<ReplicaEffect> effects)
    {
        var tail = (effects.Find(e => e is ReplicaEffect.KeepTail) as ReplicaEffect.KeepTail)?.Tail;
        var isDeleted = effects.Contains(ReplicaEffect.Delete.Instance);

        // A failed replica follows no views, and is retired by one that it has not adopted.
        if (
            tail is not null
            && ledger.Forced == default
            && (isDeleted ? ledger.NewestView : shell.Replica.View)!.Unclean.IsEmpty
        )
            throw new Violation("no false alarm", $"{shell.Self} keeps a tail after {tail.Shared}");
        if (_orphans.Count == 0)
            return;

        var log = shell.Replica.Data.Log;
        // A later forced failover may have made an orphan part of the log again.
        foreach (
            var orphan in shell.Orphans.Where(o => o.Sequence > ledger.Count || ledger.PositionAt(o.Sequence) != o)
        )
        {
            if ((isDeleted || !log.Agrees(orphan)) && tail?.Entries.Any(e => e.Position == orphan) != true)
                throw new Violation("nothing is thrown away", $"{shell.Self} discards {orphan}");
        }

        shell.Orphans = [.. _orphans.Where(o => log.Holds(o.Sequence) && log.Agrees(o))];
    }

    private SimulatedLog DiskOf(NodeId node) => world.MachineOf(node).Logs[ledger.Partition.Value];
}
