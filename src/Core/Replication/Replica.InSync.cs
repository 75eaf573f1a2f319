using Failover.Core.Views;

namespace Failover.Core.Replication;

/// <summary>The primary adds replicas to the in-sync set and removes them, through the register.</summary>
public sealed partial class Replica
{
    /// <summary>
    /// A replica that holds everything committed is proposed for the in-sync set. Commits wait for it from this moment,
    /// before the register knows, so the set that acknowledges always contains the register's.
    /// </summary>
    private void TryAdd(Follower follower, ICollection<ReplicaEffect> effects)
    {
        if (follower.Registered || follower.Progress == Progress.Superseded || follower.GivenUp || !IsPlaced(follower))
            return;
        if (Role is not (ReplicaRole.Primary or ReplicaRole.Draining))
            return;
        if (follower.Match < _commit && !Mutant.ServeBeforeCatchUp)
        {
            // While writes go on, a replica that is slower than the others would stay one message behind for ever. One that
            // takes a snapshot is far behind, however few entries that are.
            if (
                follower.Progress is Progress.Idle or Progress.Replicating
                && _log.Last.Sequence - follower.Match <= _options.BatchEntries
                && follower.StuckAt is null
            )
                follower.Admission = Admission.Awaited;
            return;
        }

        follower.Admission = Admission.Proposed;
        effects.Add(
            new ReplicaEffect.Propose(
                new Change.AddInSync(_options.Partition, Epoch, follower.Id) { PlacedAt = _view!.PlacedAt }
            )
        );
    }

    private void Remove(Follower follower, string reason, ICollection<ReplicaEffect> effects)
    {
        if (follower.Removing)
            return;
        follower.Removing = true;
        if (Mutant.ShrinkBeforeCommit)
            follower.InSync = false;
        effects.Add(new ReplicaEffect.Propose(new Change.RemoveInSync(_options.Partition, Epoch, follower.Id, reason)));
    }

    private void OnProposalEnded(ReplicaInput.ProposalEnded ended, Instant now, ICollection<ReplicaEffect> effects)
    {
        // The set that commits wait for follows the register's versions, never the order in which proposals happen to
        // end: 1. a removal is chosen, but its proposer does not hear of it; 2. the view arrives from elsewhere, the
        // replica comes back and is proposed again; 3. the removal ends, done. Taking the replica out now would be wrong.
        if (IsLeading && ended.Outcome is ProposalOutcome.Done { State: { } state })
            OnViewCommitted(
                new ReplicaInput.ViewCommitted(state.ViewOf(_options.Partition)!, state.Version, state.Site)
                {
                    Executes = state.Executes,
                },
                now,
                effects
            );
        if (!IsLeading)
            return;
        switch (ended.Change)
        {
            case Change.AddInSync add when add.Epoch == Epoch && _followers.TryGetValue(add.Replica, out var follower):
                if (ended.Outcome is ProposalOutcome.Unknown)
                    effects.Add(new ReplicaEffect.Propose(add)); // It may have happened: only the register can tell.
                else
                    follower.Admission = Admission.None;
                TryCommit(now, effects);
                break;
            case Change.RemoveInSync remove
                when remove.Epoch == Epoch && _followers.TryGetValue(remove.Replica, out var follower):
                OnRemovalEnded(follower, remove, ended.Outcome, effects);
                TryCommit(now, effects);
                break;
            case Change.Promote promote when promote.Epoch == Epoch:
                OnHandOverEnded(ended.Outcome, now, effects);
                break;
            case Change.BeginEpoch begin when begin.Epoch == Epoch:
                OnTurnFailed(now, effects);
                break;
        }
    }

    /// <summary>
    /// The follower itself is kept: it may have asked to come back while the register decided, and would then wait
    /// for a primary that had forgotten it.
    /// </summary>
    private void OnRemovalEnded(
        Follower follower,
        Change.RemoveInSync remove,
        ProposalOutcome outcome,
        ICollection<ReplicaEffect> effects
    )
    {
        follower.Removing = false;
        if (outcome is ProposalOutcome.Unknown && follower.Registered)
            Remove(follower, remove.Reason, effects);
    }

    private void OnProcessGone(ReplicaInput.ProcessGone gone, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (!IsLeading)
            return;
        var reason = gone.WasStopped ? $"{gone.Node} was stopped" : $"the process of {gone.Node} is gone";
        foreach (var follower in _followers.Values.Where(f => f.Id.Node == gone.Node).ToArray())
            GiveUp(follower, reason, effects);
        TryCommit(now, effects);
    }

    private void GiveUp(Follower follower, string reason, ICollection<ReplicaEffect> effects)
    {
        follower.Snapshot = null;
        if (follower.Progress != Progress.Superseded)
            follower.Progress = Progress.Idle;
        follower.GivenUp = true;
        follower.Admission = follower.Admission == Admission.Awaited ? Admission.None : follower.Admission;
        if (follower.Registered)
            Remove(follower, reason, effects);
        else if (follower.StuckAt is null)
            _followers.Remove(follower.Id);
    }
}
