using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>The primary executes queued writes as one batch, logs their effects, and holds the replies until the commit.</summary>
internal sealed class PrimaryWrites(ReplicaContext context, PrimaryState primary)
{
    private const int ExpiriesPerBatch = 1_000;

    private readonly ReplicaData _data = context.Data;
    private readonly PendingRequests _requests = primary.Requests;
    private readonly EntryWriter _writer = new();
    private readonly AbandonedRequests _abandoned = new();

    /// <summary>The requests in the current batch. The session table records them only when the batch is applied.</summary>
    private readonly HashSet<(Bytes Client, long Request)> _inBatch = [];

    /// <summary>Retries of requests in the current batch wait for the next one. Ending the batch at each would cause a retry storm.</summary>
    private readonly Queue<ReplicaInput.Write> _duplicates = new();

    private LateRequest? _late;

    /// <summary>The first queued write, while it runs on a worker thread. Nothing is appended meanwhile.</summary>
    public (DetachedRequest Request, bool HasEnded)? Detached { get; set; }

    /// <summary>The next batch waits for the <see cref="Memory.WritePacer"/>.</summary>
    public bool IsPaused { get; private set; }

    public Instant? NextDeadline => IsPaused ? context.Memory.Pacer.ResumesAt : NextExpiry;

    private Instant? NextExpiry =>
        !primary.MayStamp || !_data.IsAllCommitted || Detached is not null ? null
        : _data.Entries.EarliestDeadline is not (< long.MaxValue and var deadline) ? null
        : NeedsClockStamp ? context.Now
        : _data.Clock.After(deadline, context.Now);

    public bool MustExpire => NextExpiry <= context.Now;

    /// <summary>
    /// Nothing executes while committed replies are withheld. Otherwise a primary without a lease would hand one element after
    /// another to consumers that time out, and retry, without ever receiving one.
    /// </summary>
    public bool MayExecute => _requests.Withheld.Count == 0 || Mutant.ExecuteWhileWithheld;

    public bool HasExecutableWrites => _requests.Writes.Count > 0 && MayExecute;

    /// <summary>
    /// The clock has not started, or the wall clocks were adjusted since the last entry. A restart would count the adjustment as
    /// downtime, and expire keys early.
    /// </summary>
    private bool NeedsClockStamp =>
        _data.Entries.Time == 0 || _data.Clock.HasWallClockMoved(_data.Entries, context.Now);

    private bool ReadsNeedStamp => _requests.ReadsAwaitingStamp.Count > 0 && primary.MayStamp;

    public void Submit(ReplicaInput.Write write)
    {
        if (write.IsAbandoned)
            _abandoned.Add(write);

        if (context.Site is { IsActive: false } site)
            context.Answer(write.Token, SiteReplication.RefusalOf(site));
        else if (!_requests.RefuseIfFull(write))
            Admit(write);
    }

    /// <summary>One batch is in flight at a time: one write per disk, one message per replica. The next one fills meanwhile.</summary>
    public void AppendNextBatch()
    {
        var isReady =
            _data.IsAllCommitted && !context.Released && !primary.AwaitsWallTime && Detached is not { HasEnded: false };
        IsPaused = isReady && context.Role == ReplicaRole.Primary && context.Memory.Pacer.ResumesAt > context.Now;
        if (!isReady || IsPaused)
            return;
        primary.Chunks.QueueTransferred();
        if (TakeDetached() is { } detached)
        {
            var outcome = detached.Outcome ?? throw new InvalidOperationException("A detached request has no outcome.");
            HoldReply(_requests.Writes.Dequeue(), outcome, detached.Batch, 0);
            Append(detached.Batch);
        }
        else if (HasExecutableWrites || MustExpire || ReadsNeedStamp)
        {
            ExecuteBatch();
        }
    }

    public void RejectOldestExpired()
    {
        _abandoned.RemoveExpired(context.Now);
        if (_late?.ForgetAt <= context.Now)
            _late = null;
        while (Detached is null && _requests.Writes.TryPeek(out var write) && RejectIfExpired(write))
            _requests.Writes.Dequeue();
    }

    /// <inheritdoc cref="PendingRequests.RejectIfExpired"/>
    private bool RejectIfExpired(ReplicaInput.Write write)
    {
        if (!_requests.RejectIfExpired(write))
            return false;
        primary.Chunks.OnDropped(write);
        return true;
    }

    /// <returns>False if the request is from an earlier epoch.</returns>
    public bool OnDetachedEnded(DetachedRequest ended)
    {
        if (ended != Detached?.Request)
            return false;
        if (primary.MayStamp)
            DeleteExpired(ended.Batch);
        Detached = (ended, true);
        return true;
    }

    /// <summary>
    /// The result of a slow request is discarded if its caller may have timed out, if it has consumed data for a disconnected client, or
    /// if other partitions have taken the memory that it needs. The request stays queued.
    /// </summary>
    private DetachedRequest? TakeDetached()
    {
        if (Detached is not var (detached, _))
            return null;
        Detached = null;
        if (IsLate(detached.Request) && !Mutant.KeepLateScript)
        {
            _late = new LateRequest(detached.Request, context.Now - detached.StartedAt, context.Now);
            return null;
        }

        return context.Memory.Capacity.Admits(detached.Batch.Keys.BatchGrowth) && !IsCancelled(detached)
            ? detached
            : null;
    }

    /// <summary>A forwarded deadline has a margin, which shrinks with each retry. The caller waits as long as any attempt is valid.</summary>
    private bool IsLate(ReplicaInput.Write write) =>
        _requests.IsExpired(write)
        && !_requests.Writes.Any(retry => write.IsSameRequest(retry) && !_requests.IsExpired(retry));

    /// <summary>
    /// Only the executor knows which units a disconnect cancels. It skips those at once, whereas a trial run of any other unit
    /// is too slow again.
    /// </summary>
    private bool IsCancelled(DetachedRequest detached)
    {
        if (detached.Batch.Keys.IsAbandoned || !_abandoned.Contains(detached.Request))
            return false;
        var trial = new Batch();
        trial.Open(context, _data.Entries, detached.Batch.Keys.Now);
        trial.Keys.IsAbandoned = true;
        context.Executor?.BeginTurn();
        return trial.Run(detached.Request.Command, detached.Request.Session, context.Executor) is not null;
    }

    private RequestOutcome.Expired? RejectionOfRerun(ReplicaInput.Write write) =>
        _late?.WouldBeLateAgain(write, context.Now) == true
            ? new RequestOutcome.Expired(context.Options.Self.Node, context.Options.Run, context.Now)
            : null;

    private void Admit(ReplicaInput.Write write)
    {
        if (context.Role != ReplicaRole.Primary || context.Epoch < context.View.WritableFrom)
        {
            _requests.Parked.Enqueue(write);
        }
        // A link check may end in a failover, which a write waits for like any other.
        else if (!primary.HasEnoughResponsive && primary.Followers.LinkCheck != LinkCheck.Awaited)
        {
            var reason = $"{primary.Followers.Responsive} replicas are in sync, min-in-sync is {context.MinInSync}";
            context.Refuse(write.Token, RefusalKind.NotEnoughReplicas, reason);
        }
        else
        {
            var isLarge = primary.Chunks.IsLarge(write);
            (isLarge ? _requests.LargeWrites : _requests.Writes).Enqueue(write);

            // The commit of the batch in flight starts the next one.
            if (_data.IsAllCommitted || isLarge)
                context.ScheduleFlush();
        }
    }

    private void ExecuteBatch()
    {
        var (map, clock, expires) = (_data.Entries, _data.Clock, MustExpire);
        var needsStamp = ReadsNeedStamp || (expires && NeedsClockStamp);

        // Start the clock only once, even if the first batch logs nothing: followers may have received a reading since.
        if (map.Time == 0 && !clock.IsSynchronized)
            clock.Lead(context.Epoch, map, context.Now);
        var time = clock.Read(map, context.Now);
        var batch = Batch.Rent();
        batch.Open(context, map, time);
        _writer.PieceBytes = (int)Math.Min(EntryWriter.MaxPieceBytes, context.Memory.RetainedLogBytes / 4);
        (batch.Writer, batch.Keys.Capacity) = (_writer, context.Memory.Capacity);
        var slow = ExecuteQueued(batch);
        while (_duplicates.TryDequeue(out var duplicate))
            _requests.Writes.Enqueue(duplicate);

        // A slow request runs once the log is committed. Expiries wait for it, or a steady stream of them would starve it.
        if (slow is not null && (batch.Entries.Count == 0 || Mutant.DetachEarly))
        {
            Detached = (DetachedRequest.Start(context, slow, time, _abandoned.Contains(slow)), false);
        }
        else
        {
            if (expires)
                DeleteExpired(batch);
            if (needsStamp && batch.Entries.Count == 0)
                batch.Log(CommandResult.None.Instance);
        }

        Append(batch);
        batch.Return();
        _inBatch.Clear();
    }

    /// <returns>The request that ended the batch because it is too slow for the event loop.</returns>
    private ReplicaInput.Write? ExecuteQueued(Batch batch)
    {
        var (executor, options, queue) = (context.Executor, context.Options, _requests.Writes);
        executor?.BeginTurn();
        while (MayExecute && queue.TryPeek(out var write))
        {
            if (RejectIfExpired(write))
            {
                queue.Dequeue();
                continue;
            }

            CommandResult? known = null;
            if (write.Session is { } session && !Mutant.ForgetSession)
            {
                if (_data.Sessions.MayHaveExecuted(session))
                    known = _data.Sessions.Find(session, write.Command.Fingerprint);
                if (known is null && !_inBatch.Add((session.Client, session.Request)) && !Mutant.DuplicateInBatch)
                {
                    _duplicates.Enqueue(queue.Dequeue());
                    continue;
                }
            }

            var first = batch.Entries.Count;
            batch.Keys.IsAbandoned = _abandoned.Contains(write);
            var outcome = known is null
                ? primary.Fence.Refusal(write.Term)
                    ?? RejectionOfRerun(write)
                    ?? batch.Run(write.Command, write.Session, executor)
                : new RequestOutcome.Written(known, context.Epoch);
            if (outcome is null)
                return write;
            HoldReply(queue.Dequeue(), outcome, batch, first);
            if (
                batch.Entries.Count >= options.BatchEntries
                || batch.Bytes >= options.BatchBytes
                || executor?.IsTurnOver == true
            )
                break;
        }

        return null;
    }

    private void DeleteExpired(Batch batch)
    {
        // The budget grows with the batch, so that expiry keeps up even if every write sets a TTL.
        foreach (var key in _data.Entries.FindExpired(batch.Keys.Now, ExpiriesPerBatch + (2 * batch.Entries.Count)))
            batch.Keys.Reclaim(key);
        if (batch.Keys.Effects.Length > 0)
            batch.Log(CommandResult.None.Instance);
    }

    /// <summary>The reply may depend on any entry so far.</summary>
    /// <param name="first">The index of the request's first entry, if it has any.</param>
    private void HoldReply(ReplicaInput.Write write, RequestOutcome outcome, Batch batch, int first)
    {
        var sequence = context.Log.Last.Sequence + (Mutant.ReplyBeforeCommit ? first : batch.Entries.Count);
        _requests.Uncommitted.Enqueue((sequence, write.Token, outcome));
        primary.Chunks.OnExecuted(write, batch.Entries, first);
    }

    private void Append(Batch batch)
    {
        primary.ReleaseReplies();
        if (batch.Entries.Count > 0)
        {
            context.Append([.. batch.Entries]);
            context.Memory.OnAppended(batch.Keys.BatchGrowth.Total);
            primary.Replicator.SendToAll();
        }

        // No acknowledgement will arrive to start the next step.
        var isUnattended =
            batch.Entries.Count == 0
                ? HasExecutableWrites && Detached is null
                : !context.Options.Durable && primary.Followers.StoredByAll() == context.Log.Last.Sequence;
        if (isUnattended)
            context.ScheduleFlush();
    }
}
