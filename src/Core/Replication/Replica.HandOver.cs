using Failover.Core.Store;
using Failover.Core.Views;

namespace Failover.Core.Replication;

/// <summary>Handing the primary role over without failing a request.</summary>
public sealed partial class Replica
{
    private HandOver? _handOver;

    /// <summary>The hand-over that this replica is measuring; it goes on when the role is another's.</summary>
    private HandOverTimes? _measured;

    /// <param name="ViewAt">When the view that says so was here; null before.</param>
    private sealed record HandOverTimes(ReplicaId Target, TimeSpan Drained, Instant ReleasedAt, Instant? ViewAt = null);

    /// <param name="Since">From when on nothing was admitted.</param>
    /// <param name="Deadline">When it is called off, unless the lease is given back already.</param>
    private sealed record HandOver(
        ReplicaInput.Switchover Asked,
        ReplicaId Target,
        Instant Since,
        Instant? Deadline,
        bool Released
    )
    {
        public RequestToken Token => Asked.Token;
    }

    private void OnSwitchover(ReplicaInput.Switchover switchover, Instant now, ICollection<ReplicaEffect> effects)
    {
        // One that is about to serve hands over as soon as it does: asking again soon is better than a refusal.
        if (Role is ReplicaRole.Candidate or ReplicaRole.Promoting || !IsLeading)
        {
            effects.Add(new ReplicaEffect.Answer(switchover.Token, RequestOutcome.NotPrimary.Instance));
            return;
        }

        if (WhyNotHandOver(switchover.To, out var target) is { } reason)
        {
            effects.Add(
                new ReplicaEffect.Answer(switchover.Token, new RequestOutcome.Refused(RefusalKind.Conflict, reason))
            );
            return;
        }

        OnFlush(now, effects);
        ParkParcels();
        _handOver = new HandOver(
            switchover,
            target,
            now,
            now + _options.SwitchoverTimeout + (Allowance * 2) + (SyncAllowance * 4),
            Released: false
        );
        Become(ReplicaRole.Draining, effects);
        TryHandOver(now, effects);
    }

    private string? WhyNotHandOver(NodeId? to, out ReplicaId target)
    {
        target = default;
        if (Role != ReplicaRole.Primary)
            return "the primary is already changing";
        if (to == _options.Self.Node)
            return $"{to} is already the primary";
        var candidates = _followers.Values.Where(f => f.InSync && !f.Removing && (to is null || f.Id.Node == to));
        if (candidates.MaxBy(f => f.Match) is not { } chosen)
            return to is null ? "no standby is in sync" : $"{to} is not in sync";
        target = chosen.Id;
        return null;
    }

    /// <summary>Once the target holds everything, the lease is given back and the register is asked for the next epoch.</summary>
    private void TryHandOver(Instant now, ICollection<ReplicaEffect> effects)
    {
        if (_handOver is not { Released: false } handOver || _commit != _log.Last.Sequence)
            return;
        if (!_followers.TryGetValue(handOver.Target, out var follower) || !follower.InSync)
        {
            CallOff($"{handOver.Target.Node} fell out of sync", now, effects);
            return;
        }

        if (follower.Match != _log.Last.Sequence)
            return;
        _handOver = handOver with { Released = true, Deadline = null };
        _measured = new HandOverTimes(handOver.Target, now - handOver.Since, now);
        _leaseUntil = null;
        Release(effects);
        effects.Add(
            new ReplicaEffect.Propose(
                new Change.Promote(
                    _options.Partition,
                    Epoch,
                    handOver.Target,
                    handOver.Asked.IsAutomatic ? DecisionKind.Failover : DecisionKind.Switchover,
                    [],
                    handOver.Asked.Reason,
                    handOver.Asked.Evidence
                )
                {
                    TargetRun = follower.Run,
                }
            )
        );
    }

    private void OnHandOverTimeout(Instant now, ICollection<ReplicaEffect> effects) =>
        CallOff(
            $"{_handOver!.Target.Node} did not catch up within {_options.SwitchoverTimeout.TotalSeconds:0.#} s",
            now,
            effects
        );

    private void OnHandOverEnded(ProposalOutcome outcome, Instant now, ICollection<ReplicaEffect> effects)
    {
        // Fenced meanwhile: the view that does it says what came of this.
        if (_handOver is not { Released: true } || !IsLeading)
            return;
        switch (outcome)
        {
            case ProposalOutcome.Refused refused:
                CallOff(refused.Reason, now, effects);
                break;
            // It may have happened. Going on is safe even so: without the lease this replica answers nothing.
            case ProposalOutcome.Unknown unknown:
                CallOff(unknown.Reason, now, effects);
                break;
            case ProposalOutcome.Done:
                break; // The view that says so is on its way, and answers.
        }
    }

    private void CallOff(string reason, Instant now, ICollection<ReplicaEffect> effects)
    {
        AbandonHandOver(reason, effects);
        Become(ReplicaRole.Primary, effects);
        AdmitParked(now, effects);
    }

    /// <summary>The view of a new epoch is here: is it the one that was asked for?</summary>
    private void MeasureHandOver(Instant now) =>
        _measured =
            _measured is { ViewAt: null } times && times.Target == _view!.Primary ? times with { ViewAt = now } : null;

    /// <summary>
    /// The former primary decided, so it says how long each step took, once it hears that the new one has committed
    /// something of its own.
    /// </summary>
    private void RecordHandOver(Instant now, ICollection<ReplicaEffect> effects)
    {
        if (_measured is not { ViewAt: { } viewAt } times || _log.PositionAt(_commit).Epoch != Epoch)
            return;
        _measured = null;
        var phases = new PhaseTimes(
            Detected: 0,
            (viewAt - times.ReleasedAt).TotalMilliseconds,
            (now - viewAt).TotalMilliseconds
        )
        {
            Drained = times.Drained.TotalMilliseconds,
        };
        effects.Add(new ReplicaEffect.Propose(new Change.RecordPhases(_options.Partition, Epoch, phases)));
    }

    /// <summary>Answers the request for the hand-over: how it ended.</summary>
    private void EndHandOver(View next, ICollection<ReplicaEffect> effects)
    {
        if (_handOver is not { } handOver)
            return;
        RequestOutcome outcome =
            next.Primary == handOver.Target
                ? new RequestOutcome.SwitchedOver(next.Epoch, next.Primary.Node)
                : new RequestOutcome.Refused(RefusalKind.Conflict, "another primary change happened first");
        effects.Add(new ReplicaEffect.Answer(handOver.Token, outcome));
        _handOver = null;
    }

    /// <summary>Answers the request for the hand-over: this replica does not see how it ends.</summary>
    private void AbandonHandOver(string reason, ICollection<ReplicaEffect> effects)
    {
        if (_handOver is not { } handOver)
            return;
        var refused = new RequestOutcome.Refused(RefusalKind.Conflict, $"the switchover was aborted: {reason}");
        effects.Add(new ReplicaEffect.Answer(handOver.Token, refused));
        _handOver = null;
        _measured = null;
    }
}
