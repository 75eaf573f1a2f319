using Failover.Core.Leases;
using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>Linearizable reads. They see the committed map under the lease, and do not wait for the batch in flight.</summary>
/// <remarks>
/// A read that finds a key expired since the last committed timestamp waits for the next one. Otherwise the key could reappear: the batch
/// in flight may have renewed it in time, and the next primary's clock may be slightly behind.
/// </remarks>
internal sealed class PrimaryReads(ReplicaContext context, PrimaryState primary)
{
    private readonly ReplicaData _data = context.Data;
    private readonly PendingRequests _requests = primary.Requests;

    /// <summary>Executes a read without a step, if it needs no waiting.</summary>
    /// <returns>Null if it must be submitted as an input.</returns>
    public RequestOutcome? TryRead(Command read, Lease lease, Instant now)
    {
        if (
            context.Role != ReplicaRole.Primary
            || context.Site is { IsActive: false }
            || (primary.HasUnappliedBatch && !Mutant.ReadBeforeApply)
            || lease.Epoch != context.Epoch
            || !(now < lease.HeldUntil || Mutant.ShortcutWithoutLease)
        )
            return null;
        _data.Now = now;
        var outcome = Execute(read, _data.Time, out var dependsOnTime);
        return dependsOnTime ? null : outcome;
    }

    /// <param name="isStamped">A time after the read's arrival is committed, so the read can use that time.</param>
    public void Submit(ReplicaInput read, bool isStamped = false)
    {
        var isServing = context.Role == ReplicaRole.Primary;
        if (context.Site is { IsActive: false } site)
            context.Answer(PendingRequests.TokenOf(read), SiteReplication.RefusalOf(site));
        else if (isServing && (primary.HoldsLease || Mutant.StaleRead))
            Serve(read, isStamped || Mutant.ReadExpired ? _data.Entries.Time : _data.Time);
        else if (!_requests.RefuseIfFull(read))
            (isServing ? _requests.ReadsAwaitingLease : _requests.Parked).Enqueue(read);
    }

    public void OnLease()
    {
        foreach (var read in _requests.ReadsAwaitingLease.TakeAll())
            Serve(read, _data.Time);
    }

    /// <summary>Resubmits the reads whose timestamp has committed, or never will.</summary>
    public void ResumeStamped()
    {
        var waiting = _requests.ReadsAwaitingStamp;
        while (waiting.TryPeek(out var next) && (next.Time <= _data.Entries.Time || !primary.MayStamp))
            Submit(waiting.Dequeue().Read, isStamped: next.Time <= _data.Entries.Time);
    }

    private void Serve(ReplicaInput read, long time)
    {
        var outcome = Evaluate(read, time, out var dependsOnTime);
        if (dependsOnTime && !primary.MayStamp)
        {
            // This primary is giving up its epoch, and appends nothing more.
            if (!_requests.RefuseIfFull(read))
                _requests.Parked.Enqueue(read);
        }
        else if (dependsOnTime && !Mutant.ExpireUnstamped)
        {
            if (!_requests.RefuseIfFull(read))
                _requests.ReadsAwaitingStamp.Enqueue((read, time));
            context.ScheduleFlush();
        }
        else if (outcome is null)
        {
            DetachedRequest.Start(context, (ReplicaInput.Write)read, time);
        }
        else
        {
            context.Answer(PendingRequests.TokenOf(read), outcome);
        }
    }

    /// <returns>Null if the read must run on a worker thread.</returns>
    private RequestOutcome? Evaluate(ReplicaInput read, long time, out bool dependsOnTime)
    {
        var map = _data.Entries;
        if (read is ReplicaInput.Read { Key: var key })
        {
            var item = map.ItemOf(key);
            dependsOnTime = item.IsExpiredAt(time) && !item.IsExpiredAt(map.Time);
            return _data.ReadKey(key, time);
        }

        if (read is ReplicaInput.Write request && Execute(request.Command, time, out dependsOnTime) is { } outcome)
            return outcome;
        dependsOnTime = time > map.Time && map.EarliestDeadline < time;
        return read is ReplicaInput.ReadAll ? new RequestOutcome.ReadMany(map.At(time)) : null;
    }

    private RequestOutcome? Execute(Command read, long time, out bool dependsOnTime)
    {
        var batch = Batch.Rent();
        batch.Open(context, _data.Entries, time);
        context.Executor?.BeginTurn();
        var outcome = batch.Run(read, session: null, context.Executor);
        dependsOnTime = batch.Keys.DependsOnTime;
        batch.Return();
        return outcome;
    }
}
