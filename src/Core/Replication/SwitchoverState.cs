using Failover.Core.Consensus;

namespace Failover.Core.Replication;

/// <summary>
/// The old primary's side of a switchover, which fails no request. It outlives the <see cref="PrimaryState"/>, because only the
/// next epoch's view tells how the switchover ended.
/// </summary>
internal sealed class SwitchoverState(ReplicaContext context)
{
    private Attempt? _attempt;
    private Timing? _timing;

    /// <param name="Since">When the primary stopped admitting requests.</param>
    /// <param name="Deadline">When it is cancelled; null once the lease is released.</param>
    private sealed record Attempt(ReplicaInput.Switchover Request, ReplicaId Target, Instant Since, Instant? Deadline);

    /// <param name="ViewAt">When the new view arrived; null before.</param>
    private sealed record Timing(ReplicaId Target, TimeSpan Drained, Instant ReleasedAt, Instant? ViewAt = null);

    public bool IsInProgress => _attempt is not null;

    public bool HasReleasedLease => _attempt is { Deadline: null };

    public Instant? Deadline => _attempt?.Deadline;

    /// <returns>Null if there is no target. The request has then been refused.</returns>
    public ReplicaId? ChooseTarget(ReplicaInput.Switchover request, PrimaryState primary)
    {
        var to = request.To;
        var inSync = primary
            .Followers.All.Where(f =>
                f is { InSync: true, Removing: false, IsUnresponsive: false } && (to is null || f.Id.Node == to)
            )
            .ToArray();
        var target = inSync.Where(f => ApplicationAllows(f.Id.Node)).MaxBy(f => (!context.IsSlow(f.Id.Node), f.Match));
        var refusal =
            context.Role != ReplicaRole.Primary ? "the primary is already changing"
            : to == context.Options.Self.Node ? $"{to} is already the primary"
            : target is not null ? null
            : inSync is not []
                ? $"the application is not in sync on {ListFormatting.List(inSync.Select(f => f.Id.Node))}"
            : to is null ? "no standby is in sync"
            : $"{to} is not in sync";
        if (refusal is null)
            return target?.Id;
        context.Refuse(request.Token, RefusalKind.Conflict, refusal);
        return null;
    }

    /// <summary>The node that requests a switchover may have stale evidence. This node writes the set while its application serves.</summary>
    private bool ApplicationAllows(NodeId node) =>
        context.Options.Partition.Value != 0
        || context.Application is not { Serves: true, Set: { } set }
        || set.Allows(node);

    public void Start(ReplicaInput.Switchover request, ReplicaId target, PrimaryState primary)
    {
        _attempt = new Attempt(request, target, context.Now, context.Now + context.Timeouts.Switchover);
        primary.Drain();
        Advance(primary);
    }

    /// <summary>Once the target has every entry, releases the lease and proposes the next epoch.</summary>
    public void Advance(PrimaryState primary)
    {
        if (_attempt is not { Deadline: not null } attempt || !context.Data.IsAllCommitted)
            return;
        if (primary.Followers.Find(attempt.Target) is not { InSync: true, IsRetained: false } target)
        {
            Cancel($"{attempt.Target.Node} fell out of sync", primary);
            return;
        }

        if (target.Match != context.Log.Last.Sequence)
            return;
        _attempt = attempt with { Deadline = null };
        _timing = new Timing(attempt.Target, context.Now - attempt.Since, context.Now);
        primary.ReleaseLease();
        var request = attempt.Request;
        context.Propose(
            new Change.Promote(
                context.Options.Partition,
                context.Epoch,
                attempt.Target,
                request.IsAutomatic ? DecisionKind.Failover : DecisionKind.Switchover,
                [],
                request.Reason,
                request.Evidence
            )
            {
                TargetRun = target.Run,
            }
        );
    }

    public void OnDeadline(PrimaryState primary)
    {
        if (_attempt is not { } attempt || !(context.Now >= attempt.Deadline))
            return;
        var seconds = context.Options.SwitchoverTimeout.TotalSeconds;
        Cancel($"{attempt.Target.Node} did not catch up within {seconds:0.#} s", primary);
    }

    /// <summary>After a success the new view ends the switchover. Resuming after an unknown outcome is safe, because serving needs the lease.</summary>
    public void OnProposalEnded(ProposalOutcome outcome, PrimaryState primary)
    {
        var failure = (outcome as ProposalOutcome.Refused)?.Reason ?? (outcome as ProposalOutcome.Unknown)?.Reason;
        if (HasReleasedLease && failure is not null)
            Cancel(failure, primary);
    }

    /// <summary>Answers the request with the result that the new view shows.</summary>
    public void OnNewEpoch()
    {
        var view = context.View;
        _timing =
            _timing is { ViewAt: null } timing && timing.Target == view.Primary
                ? timing with
                {
                    ViewAt = context.Now,
                }
                : null;
        if (_attempt is not { } attempt)
            return;
        _attempt = null;
        if (view.Primary == attempt.Target)
            context.Answer(attempt.Request.Token, new RequestOutcome.SwitchedOver(view.Epoch, view.Primary.Node));
        else
            context.Refuse(attempt.Request.Token, RefusalKind.Conflict, "another primary change happened first");
    }

    /// <summary>Adds the duration of each phase to the history, once the new primary has committed an entry of its own.</summary>
    public void RecordPhases()
    {
        if (_timing is not { ViewAt: { } viewAt } timing || context.Data.LastApplied.Epoch != context.Epoch)
            return;
        _timing = null;
        var phases = new PhaseTimes(
            Detected: 0,
            (viewAt - timing.ReleasedAt).TotalMilliseconds,
            (context.Now - viewAt).TotalMilliseconds
        )
        {
            Drained = timing.Drained.TotalMilliseconds,
        };
        context.Propose(new Change.RecordPhases(context.Options.Partition, context.Epoch, phases));
    }

    /// <summary>Fails the switchover request, if one is in progress.</summary>
    public void Abort(string reason)
    {
        if (_attempt is not { } attempt)
            return;
        (_attempt, _timing) = (null, null);
        context.Refuse(attempt.Request.Token, RefusalKind.Conflict, $"the switchover was aborted: {reason}");
    }

    private void Cancel(string reason, PrimaryState primary)
    {
        Abort(reason);
        primary.Resume();
    }
}
