using Failover.Core.Consensus;
using Failover.Core.Replication;

namespace Failover.Monitor.Policy;

/// <summary>The actions that an operator may force.</summary>
internal sealed partial class MonitorPolicy
{
    private void OnFailoverForced(PolicyInput.FailoverForced forced, Instant now, ICollection<PolicyEffect> effects)
    {
        if (_state?.ViewOf(forced.Partition) is not { } view)
        {
            effects.Add(new PolicyEffect.Refuse(forced.Token, $"there is no partition {forced.Partition}"));
            return;
        }

        var down = _diagnosis.WhyDown(forced.Partition, view, now);
        if (down is null && _context.IsUp(view.Primary.Node) && !forced.AcceptDataLoss)
        {
            effects.Add(new PolicyEffect.SwitchOver(forced.Token, forced.Partition, view.Primary.Node));
            return;
        }

        var target = _successors.BestOf(_state, forced.Partition, view.InSync.Where(r => r != view.Primary));
        if (target is not { } standby || _context.ReportOf(forced.Partition, standby)!.IsUnconfirmed)
            target = _successors.BestOf(_state, forced.Partition, view.InSync);
        if (target is null && forced.AcceptDataLoss)
            target = _successors.BestOf(_state, forced.Partition, Everyone(forced.Partition));
        if (target is not { } chosen)
        {
            var hint = forced.AcceptDataLoss
                ? $", nor any other; start {view.Primary.Node}, with an empty data directory if its data is lost, and repeat this"
                : "; accepting data loss would allow an out-of-sync replica";
            effects.Add(new PolicyEffect.Refuse(forced.Token, $"no in-sync replica is alive{hint}"));
            return;
        }

        var kind = view.Contains(chosen) ? DecisionKind.ForcedInSync : DecisionKind.Forced;
        ImmutableArray<string> evidence =
        [
            .. down?.Evidence ?? [],
            forced.AcceptDataLoss ? "the operator accepted data loss" : "the operator did not accept data loss",
            .. Change.EvidenceOf(forced.By),
        ];
        var change = new Change.Promote(
            forced.Partition,
            view.Epoch,
            chosen,
            kind,
            [view.Primary],
            "an operator forced it",
            evidence
        );
        change = _successors.WithRecovery(change, view);
        _forced[forced.Partition] = new Pending(change, now, down?.LastSign);
        effects.Add(new PolicyEffect.AnswerWith(forced.Token, change));
        effects.Add(new PolicyEffect.Propose(change));
    }

    private IEnumerable<ReplicaId> Everyone(PartitionId partition) =>
        _context.Nodes.Values.Select(n => n.Report?.Of(partition)?.Replica).OfType<ReplicaId>();
}
