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
        var reasons = WhyDown(partition, view, now);
        _damping.OnPrimary(partition, view.Epoch, isDown: reasons is not null, now);
        if (reasons is null)
            _recoveryWaits.Remove(partition);
        if (_pending.TryGetValue(partition, out var pending))
            WithdrawIfPointless(pending, view, reasons, effects);
        else if (reasons is null)
            Relieve(state, partition, view, now, effects);
        else if (
            !state.Paused
            && _context.MayDecide(now)
            && MayDecide(partition, now)
            && _damping.MayFailOver(partition, view, now)
        )
            FailOver(state, partition, view, reasons, now, effects);

        if (
            reasons is null
            && pending is null
            && _context.IsUp(view.Primary.Node)
            && FaultOfPrimary(partition, view) is null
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
    private void WithdrawIfPointless(Pending pending, View view, Down? reasons, ICollection<PolicyEffect> effects)
    {
        var change = pending.Change;
        if (change.Epoch != view.Epoch || pending.Withdrawn)
            return;
        // A restarted primary is alive, but must be promoted again, so it does not count as recovered.
        var revived = reasons is null && ReportOf(change.Partition, view.Primary) is { Role: not ReplicaRole.Starting };
        if (!revived && _context.IsUp(change.Target.Node) && ReportOf(change.Partition, change.Target) is not null)
            return;
        _pending[change.Partition] = pending with { Withdrawn = true };
        effects.Add(new PolicyEffect.Withdraw(change));
    }

    /// <summary>Why a primary counts as down.</summary>
    /// <param name="Reason">In one sentence.</param>
    /// <param name="ProcessIsGone">The replica has lost its in-memory state, and cannot be in sync.</param>
    /// <param name="IsPlanned">It shut down gracefully. The promotion is recorded as a switchover, which does not count as flapping.</param>
    private sealed record Down(
        string Reason,
        ImmutableArray<string> Evidence,
        Instant? LastSign,
        bool ProcessIsGone,
        bool IsPlanned = false
    );

    private Down? WhyDown(PartitionId partition, View view, Instant now)
    {
        var node = view.Primary.Node;
        if (_context.Nodes.GetValueOrDefault(node) is not { Assessment.Verdict: not Verdict.Unknown } observed)
            return WhyNeverHeardOf(node, now);
        var assessment = observed.Assessment;
        if (assessment.IsDown && observed.Report is { IsStopping: true })
            return new Down(
                $"{node} was stopped",
                assessment.Evidence,
                assessment.Since,
                ProcessIsGone: assessment.Verdict == Verdict.Dead,
                IsPlanned: true
            );
        if (assessment.Verdict == Verdict.Dead)
            return new Down(
                $"the process of {node} is gone",
                assessment.Evidence,
                assessment.Since,
                ProcessIsGone: true
            );
        if (assessment.Verdict == Verdict.Suspected)
            return new Down($"{node} is silent", assessment.Evidence, assessment.Since, ProcessIsGone: false);
        if (observed.Report?.Of(partition) is not { } replica)
            return null;
        if (replica.Replica != view.Primary)
            return new Down(
                $"{node} lost its data",
                [$"{node} reports {replica.Replica}, but the view expects {view.Primary}"],
                assessment.Since,
                true
            );
        if (
            replica.Epoch == view.Epoch
            && replica is { Role: ReplicaRole.Candidate, Unavailability: UnavailabilityCause.Isolated }
        )
            return new Down(
                $"the data connections of {node} are broken",
                [$"{node} has stepped down: it reaches no other replica, while the other nodes reach each other"],
                assessment.Since,
                ProcessIsGone: false
            );
        if (replica.Epoch == view.Epoch && replica.Role == ReplicaRole.Candidate)
            return new Down(
                observed.Report.WasStopped ? $"{node} was stopped and started again" : $"{node} was restarted",
                [$"{node} is running as incarnation {observed.Report.Incarnation} and has not been promoted since"],
                assessment.Since,
                ProcessIsGone: false,
                observed.Report.WasStopped
            );
        if (replica.Role == ReplicaRole.Failed)
            return new Down(
                $"{node} gave up its role",
                [replica.Fault ?? "no reason was reported"],
                assessment.Since,
                true
            );
        if (replica.Idle >= HungAfter(node))
            return new Down(
                $"{node} hangs",
                [
                    $"its replica has made no progress for {replica.Idle.TotalSeconds:0.0} s, although its heartbeats continue",
                    .. replica.Fault is { } fault ? [fault] : Array.Empty<string>(),
                ],
                assessment.Since,
                false
            );
        return null;
    }

    /// <summary>
    /// A Monitor that started after the primary's host failed has no heartbeat to miss, yet keeps every stand-in from acting. So a node
    /// that has never sent a heartbeat counts as down after the absence timeout.
    /// </summary>
    private Down? WhyNeverHeardOf(NodeId node, Instant now)
    {
        var suspectedFrom = _context.StartedAt + _options.AbsenceTimeout;
        if (now < suspectedFrom)
        {
            _context.WakeAt(suspectedFrom);
            return null;
        }

        var sinceWhen = $"{_options.AbsenceTimeout.TotalSeconds:0.#} s";
        return new Down(
            $"{node} is silent",
            [$"no heartbeat from {node} since monitoring began more than {sinceWhen} ago"],
            null,
            ProcessIsGone: false
        );
    }

    private void FailOver(
        FormationState state,
        PartitionId partition,
        View view,
        Down down,
        Instant now,
        ICollection<PolicyEffect> effects
    )
    {
        var candidates = view.InSync.Where(r => CanLead(state, partition, view, r, down));
        var target = MostCompleteFirst(partition, candidates).ThenBy(r => r == view.Primary).FirstOrDefault();
        if (target == default)
        {
            _alarms.Raise(partition, $"{down.Reason}, and no other in-sync replica can take over");
            return;
        }

        if (WaitsForRecovery(partition, view, target, now))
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
            Lost(partition, view),
            down.Reason,
            evidence
        );
        change = WithRecovery(change, view);
        _pending[partition] = new Pending(change, now, down.LastSign);
        effects.Add(new PolicyEffect.Propose(change));
    }

    private bool CanLead(FormationState state, PartitionId partition, View view, ReplicaId replica, Down down)
    {
        if (state.Maintenance.Contains(replica.Node) || !_context.IsUp(replica.Node))
            return false;
        // The primary itself may be promoted again only if it is alive and has its data, as after a restart.
        if (
            replica == view.Primary
            && (down.ProcessIsGone || ReportOf(partition, replica)?.Role != ReplicaRole.Candidate)
        )
            return false;
        return ReportOf(partition, replica)
                is { Fault: null, Role: not (ReplicaRole.Starting or ReplicaRole.Failed) } report
            && report.Idle < HungAfter(replica.Node);
    }

    /// <summary>The node's own setting applies: it determines how often an idle replica shows activity.</summary>
    private TimeSpan HungAfter(NodeId node) =>
        _context.Nodes[node].Report?.Timing?.HungAfter ?? _options.Detection.HungAfter;

    private ReplicaReport? ReportOf(PartitionId partition, ReplicaId replica) =>
        _context.Nodes.GetValueOrDefault(replica.Node)?.Report?.Of(partition) is { } report && report.Replica == replica
            ? report
            : null;

    /// <summary>The replicas that leave the in-sync set with the failed primary, so that the new one need not wait to find out.</summary>
    private ImmutableArray<ReplicaId> Lost(PartitionId partition, View view) =>
        [
            .. view.InSync.Where(r =>
                (r == view.Primary && !IsCandidate(partition, r, view))
                || (_context.Nodes.TryGetValue(r.Node, out var o) && o.Assessment.IsDown)
            ),
        ];

    private bool IsCandidate(PartitionId partition, ReplicaId replica, View view) =>
        _context.IsUp(replica.Node)
        && ReportOf(partition, replica)
            is { Role: ReplicaRole.Candidate, Unavailability: not UnavailabilityCause.Isolated } report
        && report.Epoch == view.Epoch;
}
