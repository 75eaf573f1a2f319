using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>Detects failed primaries and chooses their successors.</summary>
internal sealed partial class MonitorPolicy
{
    /// <summary>Partitions whose primary is down, unhealthy, unknown or being replaced. Any input may affect them.</summary>
    private readonly HashSet<PartitionId> _unsettled = [];

    /// <summary>Reviews the partitions that an input can affect. A settled one depends only on its view and its primary's status.</summary>
    /// <param name="observed">The node that the input was about.</param>
    private void Watch(
        FormationState state,
        bool isNewState,
        NodeId? observed,
        Instant now,
        ICollection<PolicyEffect> effects
    )
    {
        foreach (var (partition, view) in _views)
        {
            if (isNewState || view.Primary.Node.Value == observed?.Value || _unsettled.Contains(partition))
                Watch(state, partition, view, now, effects);
        }
    }

    private void Watch(
        FormationState state,
        PartitionId partition,
        View view,
        Instant now,
        ICollection<PolicyEffect> effects
    )
    {
        var reasons = _diagnosis.WhyDown(partition, view, now);
        _damping.OnPrimary(partition, view.Epoch, isDown: reasons is not null, now);
        if (reasons is null)
            _successors.EndRecoveryWait(partition);
        if (_pending.TryGetValue(partition, out var pending))
            WithdrawIfPointless(pending, view, reasons, effects);
        else if (reasons is null)
            _evacuation.Review(state, partition, view, now, effects);
        else if (
            !state.Paused
            && _context.MayDecide(now)
            && MayDecide(partition, now)
            && !_diagnosis.MayOnlyBePaused(partition, view, now)
            && _damping.MayFailOver(partition, view, now)
        )
            FailOver(state, partition, view, reasons, now, effects);

        if (
            reasons is null
            && pending is null
            && _context.IsUp(view.Primary.Node)
            && _evacuation.FaultOfPrimary(partition, view) is null
        )
            _unsettled.Remove(partition);
        else
            _unsettled.Add(partition);
    }

    private bool MayDecide(PartitionId partition, Instant now)
    {
        if (!_notBefore.TryGetValue(partition, out var at))
            return true;
        if (now < at)
        {
            _context.WakeAt(at);
            return false;
        }

        _notBefore.Remove(partition);
        return true;
    }

    /// <summary>
    /// Withdraws a pending promotion if the primary has recovered, so that it cannot depose the primary during a later pause. Also
    /// withdraws it if the target has failed, because the new view would exclude the survivors that have all the data.
    /// </summary>
    private void WithdrawIfPointless(
        Pending pending,
        View view,
        PrimaryFailure? reasons,
        ICollection<PolicyEffect> effects
    )
    {
        var change = pending.Change;
        if (change.Epoch != view.Epoch || pending.Withdrawn)
            return;
        // A restarted primary is alive, but must be promoted again, so it does not count as recovered.
        var revived =
            reasons is null && _context.ReportOf(change.Partition, view.Primary) is { Role: not ReplicaRole.Starting };
        if (
            !revived
            && _context.IsUp(change.Target.Node)
            && _context.ReportOf(change.Partition, change.Target) is not null
        )
            return;
        _pending[change.Partition] = pending with { Withdrawn = true };
        effects.Add(new PolicyEffect.Withdraw(change));
    }

    private void FailOver(
        FormationState state,
        PartitionId partition,
        View view,
        PrimaryFailure down,
        Instant now,
        ICollection<PolicyEffect> effects
    )
    {
        var candidates = view.InSync.Where(r => _successors.CanLead(state, partition, view, r, down));
        var target = _successors
            .MostCompleteFirst(partition, view, [.. candidates])
            .ThenBy(r => r == view.Primary)
            .FirstOrDefault();
        if (target == default)
        {
            _alarms.Raise(partition, $"{down.Reason}, and no other in-sync replica can take over");
            return;
        }

        if (_successors.WaitsForRecovery(partition, view, target, now))
            return;
        if (_options.PolicyRole == PolicyRole.StandIn && target.Node != _options.Self)
            return;
        var evidence = down.Evidence;
        if (_options.PolicyRole == PolicyRole.StandIn)
            evidence = evidence.Add(
                _context.MonitorThatIsDown is { } node
                    ? $"{node}, which ran the Monitor, is also down"
                    : $"no Monitor has been seen for {_options.AbsenceTimeout.TotalSeconds:0.#} s"
            );
        if (_damping.WhyDelayed(partition, view) is { } late)
            evidence = evidence.Add(late);
        var change = new Change.Promote(
            partition,
            view.Epoch,
            target,
            down.IsPlanned ? DecisionKind.Switchover : DecisionKind.Failover,
            _successors.Lost(partition, view),
            down.Reason,
            evidence
        );
        change = _successors.WithRecovery(change, view);
        _pending[partition] = new Pending(change, now, down.LastSign);
        effects.Add(new PolicyEffect.Propose(change));
    }
}
