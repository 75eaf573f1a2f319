using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>Why a primary counts as down.</summary>
/// <param name="Reason">In one sentence.</param>
/// <param name="LastSign">When it stopped serving. Null if that is unknown, as when its node's heartbeats continue or have resumed.</param>
/// <param name="ProcessIsGone">The replica has lost its in-memory state, and cannot be in sync.</param>
/// <param name="IsPlanned">It shut down gracefully. The promotion is recorded as a switchover, which does not count as flapping.</param>
internal sealed record PrimaryFailure(
    string Reason,
    ImmutableArray<string> Evidence,
    Instant? LastSign,
    bool ProcessIsGone,
    bool IsPlanned = false
);

/// <summary>Decides from the nodes' observations whether a partition's primary is down.</summary>
internal sealed class PrimaryDiagnosis(PolicyContext context)
{
    public PrimaryFailure? WhyDown(PartitionId partition, View view, Instant now)
    {
        var node = view.Primary.Node;
        if (context.Nodes.GetValueOrDefault(node) is not { Assessment.Verdict: not Verdict.Unknown } observed)
            return WhyNeverHeardOf(node, now);
        var assessment = observed.Assessment;
        if (assessment.IsDown && observed.Report is { IsStopping: true })
            return new PrimaryFailure(
                $"{node} was stopped",
                assessment.Evidence,
                assessment.Since,
                ProcessIsGone: assessment.Verdict == Verdict.Dead,
                IsPlanned: true
            );
        if (assessment.Verdict == Verdict.Dead)
            return new PrimaryFailure(
                $"the process of {node} is gone",
                assessment.Evidence,
                assessment.Since,
                ProcessIsGone: true
            );
        if (assessment.Verdict == Verdict.Suspected)
            return new PrimaryFailure($"{node} is silent", assessment.Evidence, assessment.Since, ProcessIsGone: false);
        if (observed.Report?.Of(partition) is not { } replica)
            return null;
        if (replica.Replica != view.Primary)
            return new PrimaryFailure(
                $"{node} lost its data",
                [$"{node} reports {replica.Replica}, but the view expects {view.Primary}"],
                LastSign: null,
                ProcessIsGone: true
            );
        if (
            replica.Epoch == view.Epoch
            && replica is { Role: ReplicaRole.Candidate, Unavailability: UnavailabilityCause.Isolated }
        )
            return new PrimaryFailure(
                $"the data connections of {node} are broken",
                [$"{node} has stepped down: it reaches no other replica, while the other nodes reach each other"],
                LastSign: null,
                ProcessIsGone: false
            );
        if (replica.Epoch == view.Epoch && replica.Role == ReplicaRole.Candidate)
            return new PrimaryFailure(
                observed.Report.WasStopped ? $"{node} was stopped and started again" : $"{node} was restarted",
                [$"{node} is running as incarnation {observed.Report.Incarnation} and has not been promoted since"],
                LastSign: null,
                ProcessIsGone: false,
                observed.Report.WasStopped
            );
        if (replica.Role == ReplicaRole.Failed)
            return new PrimaryFailure(
                $"{node} gave up its role",
                [replica.Fault ?? "no reason was reported"],
                LastSign: null,
                ProcessIsGone: true
            );
        if (replica.Idle >= context.HungAfter(node))
            return new PrimaryFailure(
                $"{node} hangs",
                [
                    $"its replica has made no progress for {replica.Idle.TotalSeconds:0.0} s, although its heartbeats continue",
                    .. replica.Fault is { } fault ? [fault] : Array.Empty<string>(),
                ],
                LastSign: null,
                ProcessIsGone: false
            );
        return null;
    }

    /// <summary>Whether a silent primary is still within the <see cref="ApplicationReport.ToleratedPause"/>.</summary>
    public bool MayOnlyBePaused(PartitionId partition, View view, Instant now)
    {
        if (
            partition.Value != 0
            || context.Nodes.GetValueOrDefault(view.Primary.Node)
                is not { Assessment: { Verdict: Verdict.Suspected, Since: { } since }, Report.Application.Serves: true }
            || now - since >= ApplicationReport.ToleratedPause
        )
            return false;
        context.WakeAt(since + ApplicationReport.ToleratedPause);
        return true;
    }

    /// <summary>
    /// A Monitor that started after the primary's host failed has no heartbeat to miss, yet keeps every stand-in from acting. So a node
    /// that has never sent a heartbeat counts as down after the absence timeout.
    /// </summary>
    private PrimaryFailure? WhyNeverHeardOf(NodeId node, Instant now)
    {
        var suspectedFrom = context.StartedAt + context.Options.AbsenceTimeout;
        if (now < suspectedFrom)
        {
            context.WakeAt(suspectedFrom);
            return null;
        }

        var sinceWhen = $"{context.Options.AbsenceTimeout.TotalSeconds:0.#} s";
        return new PrimaryFailure(
            $"{node} is silent",
            [$"no heartbeat from {node} since monitoring began more than {sinceWhen} ago"],
            null,
            ProcessIsGone: false
        );
    }
}
