using Failover.Core.Consensus;

namespace Failover.Core.Replication;

/// <summary>A primary's followers. It adds them to the in-sync set and removes them, through the register.</summary>
internal sealed class FollowerSet(ReplicaContext context)
{
    /// <summary>Slow replicas are never evicted below this number of copies.</summary>
    private const int FewestCopies = 2;

    private readonly Dictionary<ReplicaId, Follower> _followers = [];

    /// <summary>Nodes that have timed out and not stored entries in time since. It outlives their follower records.</summary>
    private readonly HashSet<NodeId> _timedOut = [];

    /// <summary>Since the last standby timed out, a link check has completed without finding this primary isolated.</summary>
    private bool _areLinksCleared;

    public IEnumerable<Follower> All => _followers.Values;

    /// <summary>The number of in-sync replicas that respond, including the primary.</summary>
    public int Responsive
    {
        get
        {
            var count = context.View.InSync.Length;
            foreach (var follower in this)
                count -= follower is { InSync: true, IsUnresponsive: true } ? 1 : 0;
            return count;
        }
    }

    public LinkCheck LinkCheck
    {
        get
        {
            // An exit is no reason to doubt the links, but they may keep the restarted standby from attaching.
            var (hasExit, hasTimeout) = (false, false);
            foreach (var follower in this)
            {
                hasExit |= follower is { GivenUp: true, IsRetained: true };
                hasTimeout |= follower is { HasTimedOut: true, IsRetained: true };
            }

            return !(hasExit || hasTimeout) || !context.ChecksLinks || Responsive > 1 ? LinkCheck.None
                : _areLinksCleared || !hasTimeout ? LinkCheck.Repeated
                : LinkCheck.Awaited;
        }
    }

    public Dictionary<ReplicaId, Follower>.ValueCollection.Enumerator GetEnumerator() =>
        _followers.Values.GetEnumerator();

    public Follower? Find(ReplicaId replica) => _followers.GetValueOrDefault(replica);

    /// <summary>A node has several followers if it restarted with new data.</summary>
    public Follower[] On(NodeId node) => [.. _followers.Values.Where(f => f.Id.Node == node)];

    public void Forget(Follower follower)
    {
        follower.Snapshot = null;
        _followers.Remove(follower.Id);
    }

    /// <param name="next">The first entry to send them.</param>
    public void AddInSyncReplicas(long next)
    {
        foreach (var replica in context.View.InSync.Remove(context.Options.Self))
            Add(replica).Next = next;
    }

    /// <summary>Finds or adds the follower. A node that attaches with new data has lost its older replica.</summary>
    public Follower Attach(ReplicaId replica)
    {
        foreach (var older in On(replica.Node).Where(f => f.Id != replica))
        {
            older.Snapshot = null;
            older.Progress = Progress.Superseded;
            if (older.Registered)
                Remove(older, $"{replica.Node} lost its data");
            else
                Forget(older);
        }

        return Find(replica) ?? Add(replica);
    }

    /// <summary>The last sequence stored by the primary and by every follower that commits wait for.</summary>
    public long StoredByAll()
    {
        var stored = context.Data.Persisted.Sequence;
        foreach (var follower in this)
        {
            if (follower.Counts && !Mutant.AckBeforeStandby)
                stored = Math.Min(stored, follower.Match);
        }

        return stored;
    }

    /// <summary>The last entry that no live follower needs.</summary>
    public long UnneededThrough()
    {
        var through = long.MaxValue;
        foreach (var follower in this)
        {
            if (follower is { GivenUp: false, Progress: not Progress.Superseded })
                through = Math.Min(through, follower.UnneededThrough);
        }

        return through;
    }

    public void OnViewChanged()
    {
        foreach (var follower in this)
        {
            follower.InSync = context.View.Contains(follower.Id);
            if (!follower.InSync)
                follower.Removing = false;
            if (follower.Admission == Admission.Awaited && !IsPlaced(follower))
                follower.Admission = Admission.None;

            // A retried proposal to add it can commit after its removal, and no timeout applies to a replica whose data is gone.
            if (follower is { InSync: true, Progress: Progress.Superseded })
                Remove(follower, $"{follower.Id.Node} lost its data");
        }

        foreach (var obsolete in All.Where(IsObsolete).ToArray())
            Forget(obsolete);
        EvictRetained();
    }

    public void OnLinksCleared()
    {
        _areLinksCleared = true;
        EvictRetained();
    }

    /// <summary>Removes the unresponsive replicas that the in-sync set can now do without.</summary>
    public void EvictRetained()
    {
        foreach (var follower in this)
        {
            if (follower.IsRetained && MayEvict(follower))
                Remove(follower, follower.Failure);
        }
    }

    /// <summary>
    /// The set keeps <c>min-in-sync</c> replicas, so that one of them can be promoted when the primary is lost (as with the
    /// eligible leader replicas of Kafka's KIP-966).
    /// </summary>
    public bool MayEvict(Follower follower)
    {
        if (!follower.InSync || HasNoCopy(follower) || Mutant.EvictEligible)
            return true;
        var remaining = 1 + All.Count(f => f != follower && f is { InSync: true, Removing: false });
        return remaining >= context.MinInSync && LinkCheck != LinkCheck.Awaited;
    }

    /// <summary>
    /// Proposes adding a replica to the in-sync set once it has all committed entries. Commits wait for it from now on, before the
    /// register is updated, so the replicas that acknowledge a write always include the register's in-sync set.
    /// </summary>
    public void TryAdmit(Follower follower)
    {
        if (follower.Registered || follower.Progress == Progress.Superseded || follower.GivenUp || !IsPlaced(follower))
            return;
        if (context.Role == ReplicaRole.Promoting && !MayCompletePromotion(follower))
            return;
        if (follower.Admission == Admission.None && context.IsSlow(follower.Id.Node) && !IsNeeded(follower))
            return;
        if (follower.Match < context.Data.Commit && !Mutant.ServeBeforeCatchUp)
        {
            // Under steady writes, a replica that is slower than the others would stay one message behind forever.
            if (follower.Admission == Admission.None && IsOneMessageBehind(follower))
                follower.Admission = Admission.Awaited;
            return;
        }

        follower.Admission = Admission.Proposed;
        context.Propose(
            new Change.AddInSync(context.Options.Partition, context.Epoch, follower.Id)
            {
                PlacedAt = context.View.PlacedAt,
            }
        );
    }

    /// <summary>Removes a slow standby from the in-sync set, if enough healthy replicas remain.</summary>
    public void EvictSlow()
    {
        if (context.SlowNodes.IsEmpty || context.Role != ReplicaRole.Primary)
            return;
        var healthy = context.IsSlow(context.Options.Self.Node) ? 0 : 1;
        foreach (var follower in this)
            healthy +=
                follower is { InSync: true, Removing: false, IsUnresponsive: false }
                && !context.IsSlow(follower.Id.Node)
                    ? 1
                    : 0;
        if (healthy < Math.Max(FewestCopies, context.MinInSync) && !Mutant.EvictLastSpare)
            return;
        foreach (var follower in this)
        {
            if (follower is { InSync: true, Removing: false, Id.Node: var node } && context.IsSlow(node))
                Remove(follower, $"{node} is slow: {context.SlowNodes[node].Evidence}");
        }
    }

    /// <summary>The follower has stored the entries in flight before its timeout.</summary>
    public void OnStored(Follower follower, TimeSpan delay)
    {
        var node = follower.Id.Node;
        if (_timedOut.Count > 0)
            _timedOut.Remove(node);

        // A replica that is catching up gets larger messages than the others, which must not make it look slow.
        if (follower.Counts || context.IsSlow(node))
            context.Latencies?.AcksOf(node).Add(delay);
    }

    public void OnTimeout(Follower follower, string reason)
    {
        if (!Mutant.AwaitTimedOut)
            _timedOut.Add(follower.Id.Node);
        GiveUp(follower, reason, isTimeout: true);
    }

    /// <summary>Stops sending to the follower until it responds again, and removes it from the in-sync set if that is allowed.</summary>
    public void GiveUp(Follower follower, string reason, bool isTimeout = false)
    {
        if (follower is { InSync: true, GivenUp: false })
            _areLinksCleared = false;
        (follower.Failure, follower.HasTimedOut) = (reason, isTimeout);
        follower.Snapshot = null;
        if (follower.Progress != Progress.Superseded)
            follower.Progress = Progress.Idle;
        follower.GivenUp = true;
        if (follower.Admission == Admission.Awaited)
            follower.Admission = Admission.None;
        if (!follower.Registered)
        {
            if (follower.StuckAt is null)
                Forget(follower);
        }
        else if (follower.Removing || MayEvict(follower))
        {
            Remove(follower, reason);
        }
        else
        {
            // A replica that was kept out for being slow can replace it.
            foreach (var other in this)
                TryAdmit(other);
        }
    }

    /// <returns>Whether the proposal was about a follower of this epoch.</returns>
    public bool OnProposalEnded(ReplicaInput.ProposalEnded ended)
    {
        // An unknown outcome may be a success. Only the register can tell, so the change is proposed again.
        var isUnknown = ended.Outcome is ProposalOutcome.Unknown;
        switch (ended.Change)
        {
            case Change.AddInSync add when add.Epoch == context.Epoch && Find(add.Replica) is { } follower:
                if (isUnknown)
                    context.Propose(add);
                else
                    follower.Admission = Admission.None;
                return true;
            case Change.RemoveInSync remove when remove.Epoch == context.Epoch && Find(remove.Replica) is { } follower:
                // The follower is kept. It may have attached again meanwhile, and would wait for a primary that had forgotten it.
                follower.Removing = false;
                if (isUnknown && follower.Registered)
                    Remove(follower, remove.Reason);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Whether a slow follower must be in sync anyway. One that times out would only stall writes and be removed again.</summary>
    private bool IsNeeded(Follower follower) =>
        Responsive < context.MinInSync
        || (context.View.InSync.Length < FewestCopies && !_timedOut.Contains(follower.Id.Node));

    /// <summary>
    /// A barrier that waits for a retained replica commits only once another has replaced it. The predecessor may have
    /// acknowledged any entry of the log, so the replacement needs them all.
    /// </summary>
    private bool MayCompletePromotion(Follower follower) =>
        Responsive < context.MinInSync && follower.Match == context.Log.Last.Sequence;

    /// <summary>Retaining such a replica would protect nothing, and it cannot catch up while it is in sync.</summary>
    private static bool HasNoCopy(Follower follower) =>
        follower.Progress == Progress.Superseded || follower.MayContradict;

    /// <summary>Whether waiting for the follower costs a commit no more than it would if the follower were in sync.</summary>
    private bool IsOneMessageBehind(Follower follower)
    {
        var (log, options) = (context.Log, context.Options);
        return follower is { Progress: Progress.Idle or Progress.Replicating, StuckAt: null }
            && !_timedOut.Contains(follower.Id.Node)
            && log.Last.Sequence - follower.Match <= options.BatchEntries
            && log.FitsAfter(follower.Match, context.Data.Commit, Replicator.BatchesPerMessage * options.BatchBytes);
    }

    private Follower Add(ReplicaId replica) =>
        _followers[replica] = new(replica, context.Options.LinkBytesPerSecond)
        {
            InSync = context.View.Contains(replica),
        };

    private void Remove(Follower follower, string reason)
    {
        if (follower.Removing)
            return;
        follower.Removing = true;
        if (Mutant.ShrinkBeforeCommit)
            follower.InSync = false;
        context.Propose(
            new Change.RemoveInSync(context.Options.Partition, context.Epoch, follower.Id, reason)
            {
                MinInSync = HasNoCopy(follower) || Mutant.EvictEligible ? 1 : context.MinInSync,
            }
        );
    }

    /// <summary>
    /// Rejects acknowledgements from before the current placement: 1. A follower acknowledges. 2. Its node leaves the placement and
    /// deletes it. 3. The node is placed again. 4. The acknowledgement arrives, and must not bring the deleted replica in sync.
    /// </summary>
    private bool IsPlaced(Follower follower) =>
        Mutant.AddUnplaced || (context.View.Allows(follower.Id.Node) && follower.PlacedAt >= context.View.PlacedAt);

    private bool IsObsolete(Follower follower) =>
        !follower.Registered && (follower.Progress == Progress.Superseded || !context.View.Allows(follower.Id.Node));
}
