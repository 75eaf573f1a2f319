using Failover.Core.Execution;
using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>The primary executes queued writes as one batch, logs their effects, and holds the replies until the commit.</summary>
public sealed partial class Replica
{
    private const int ExpiriesPerBatch = 1_000;

    private readonly ReplicatedClock _clock = new();
    private readonly Batch _batch = new();

    /// <summary>The session table learns of these only when the batch is applied.</summary>
    private readonly HashSet<(Bytes Client, long Request)> _inBatch = [];

    /// <summary>Retries of those wait for the next batch. If each ended its batch, retries would cause ever more retries.</summary>
    private readonly Queue<ReplicaInput.Write> _duplicates = new();

    /// <summary>The first queued write, while it runs on a worker thread. Nothing is appended meanwhile.</summary>
    private (DetachedRequest Request, bool HasEnded)? _detached;
    private bool _mayExecute;

    internal IExecutor? Executor { get; set; }

    internal IChangeSink? Changes
    {
        get => _map.Changes;
        set => _map.Changes = value;
    }

    internal WallClock? Wall
    {
        get => _clock.Wall;
        set => _clock.Wall = value;
    }

    /// <summary>The local time of the last step. Set it before a stale read.</summary>
    internal Instant Now
    {
        get => _map.Now;
        set => _map.Now = value;
    }

    /// <summary>The replicated clock at <see cref="Now"/>; 0 until an executed entry has been applied.</summary>
    internal long Time => _map.Entries.Time == 0 ? 0 : _clock.Read(_map.Entries, Now);

    internal Position LastApplied => _log.PositionAt(_commit);

    /// <inheritdoc cref="ReplicatedMap.Entries"/>
    internal StoredMap Entries => _map.Entries;

    /// <summary>Every replica reads executed entries.</summary>
    private bool Executes => _mayExecute || _map.Entries.Time > 0 || Mutant.ExecuteEarly;

    /// <summary>It can neither measure an outage nor stamp a batch yet. The voter sends a flush when it can.</summary>
    private bool AwaitsWallTime => Wall is null && Executes;

    /// <summary>The reading that followers synchronize with; 0 if there is none.</summary>
    private long ClockReading =>
        _clock.IsSynchronized && Role != ReplicaRole.Promoting ? _clock.Read(_map.Entries, Now) : 0;

    /// <summary>Whether entries that no client asked for may be appended. They acknowledge nothing, so stamps ignore <c>min-in-sync</c>.</summary>
    private bool MayStamp =>
        Role == ReplicaRole.Primary
        && (Executes || EnoughHold)
        && !AwaitsWallTime
        && !_view!.Follows
        && _site is not { IsActive: false };

    private Instant? NextExpiry =>
        !MayStamp || _commit < _log.Last.Sequence || _detached is not null ? null
        : !Executes ? _map.NextExpiry
        : _map.Entries.EarliestDeadline is not (< long.MaxValue and var deadline) ? null
        : _map.Entries.Time == 0 ? Now
        : _clock.After(deadline, Now);

    private bool MustExpire(Instant now) => NextExpiry <= now;

    private void StartClock(Instant now)
    {
        if (_map.Entries.Time == 0 || _view!.Follows)
            _clock.Reset();
        else
            _clock.Lead(Epoch, _map.Entries, now);
    }

    /// <summary>One batch is in flight at a time: one write to each disk, one message to each replica. The next one gathers meanwhile.</summary>
    private void AppendUnflushed(Instant now, ICollection<ReplicaEffect> effects)
    {
        if (_commit < _log.Last.Sequence || Released || AwaitsWallTime || _detached is { HasEnded: false })
            return;
        if (!Executes)
        {
            AppendCommands(now, effects);
            return;
        }

        if (ArrivedParcel() is { IsQueued: false } parcel)
        {
            parcel.IsQueued = true;
            _unflushed.Enqueue(parcel.Write);
        }

        if (_detached is (var detached, HasEnded: true))
        {
            _detached = null;
            Hold(
                _unflushed.Dequeue(),
                detached.Outcome ?? throw new InvalidOperationException("A detached request has no outcome."),
                detached.Batch,
                0
            );
            Append(detached.Batch, now, effects);
        }
        else if (_unflushed.Count > 0 || MustExpire(now) || (MayStamp && _readsAwaitingStamp.Count > 0))
        {
            ExecuteBatch(now, effects);
        }
    }

    private void ExecuteBatch(Instant now, ICollection<ReplicaEffect> effects)
    {
        var expires = MustExpire(now);
        var needsStamp = MayStamp && (_readsAwaitingStamp.Count > 0 || (expires && _map.Entries.Time == 0));

        // Only once, even if the first batch logs nothing: followers may have taken a reading since.
        if (_map.Entries.Time == 0 && !_clock.IsSynchronized)
            _clock.Lead(Epoch, _map.Entries, now);
        var time = _clock.Read(_map.Entries, now);
        Open(_batch, _map.Entries, time);
        var slow = ExecuteQueued();
        while (_duplicates.TryDequeue(out var duplicate))
            _unflushed.Enqueue(duplicate);

        // A slow request runs once the log is committed. Expiries wait for it, or a steady stream of them would starve it.
        if (slow is not null && (_batch.Entries.Count == 0 || Mutant.DetachEarly))
        {
            _detached = (Detach(slow, time, effects), false);
        }
        else
        {
            if (expires)
                DeleteExpired(_batch);
            if (needsStamp && _batch.Entries.Count == 0)
                _batch.Log(CommandResult.None.Instance);
        }

        Append(_batch, now, effects);
        _batch.Keys.Open(StoredMap.Empty, 0);
    }

    /// <returns>The request that ended the batch because it is too slow for the event loop.</returns>
    private ReplicaInput.Write? ExecuteQueued()
    {
        _inBatch.Clear();
        Executor?.BeginTurn();
        while (_unflushed.TryPeek(out var write))
        {
            CommandResult? known = null;
            if (write.Session is { } session && !Mutant.ForgetSession)
            {
                known = _sessions.Find(session, write.Command.Fingerprint);
                if (known is null && !_inBatch.Add((session.Client, session.Request)) && !Mutant.DuplicateInBatch)
                {
                    _duplicates.Enqueue(_unflushed.Dequeue());
                    continue;
                }
            }

            var first = _batch.Entries.Count;
            if (
                (
                    known is null
                        ? _batch.Run(write.Command, write.Session, Executor)
                        : new RequestOutcome.Written(known, Epoch)
                )
                is not { } outcome
            )
                return write;
            Hold(_unflushed.Dequeue(), outcome, _batch, first);
            if (
                _batch.Entries.Count >= _options.BatchEntries
                || _batch.Bytes >= _options.BatchBytes
                || Executor?.IsTurnOver == true
            )
                break;
        }

        return null;
    }

    private void DeleteExpired(Batch batch)
    {
        // It keeps up with a batch of writes that all set deadlines.
        foreach (var key in _map.Entries.FindExpired(batch.Keys.Now, ExpiriesPerBatch + (2 * batch.Entries.Count)))
            batch.Keys.Reclaim(key);
        if (batch.Keys.Effects.Length > 0)
            batch.Log(CommandResult.None.Instance);
    }

    private void Open(Batch batch, StoredMap map, long time)
    {
        var current = _clock.Read(map, Now);
        batch.Open(map, time, new Position(Epoch, _log.Last.Sequence + 1), _clock.WallOffset(map, current, Now));
        batch.Keys.UnixOffset = _clock.UnixOffset(map, current, Now);
        batch.Keys.MaxBytes = _options.MaxMapBytes;
        batch.Keys.IsFull = map.Size >= _options.MaxMapBytes;
    }

    /// <summary>The reply may depend on any entry so far.</summary>
    /// <param name="first">The index of the request's first entry, if it has any.</param>
    private void Hold(ReplicaInput.Write write, RequestOutcome outcome, Batch batch, int first)
    {
        _inLog.Enqueue(
            (_log.Last.Sequence + (Mutant.ReplyBeforeCommit ? first : batch.Entries.Count), write.Token, outcome)
        );
        if (!ReferenceEquals(write, _parcel?.Write))
            return;
        if (first < batch.Entries.Count)
            _parcel.PlaceAs(batch.Entries.Skip(first).MaxBy(entry => entry.Size));
        else
            _parcel = null;
    }

    private void Append(Batch batch, Instant now, ICollection<ReplicaEffect> effects)
    {
        ReleaseReplies(now, effects);
        if (batch.Entries.Count > 0)
        {
            foreach (var entry in batch.Entries)
                Append(entry);
            Store([.. batch.Entries], effects);
            SendToAll(now, effects);
        }

        // No acknowledgement will arrive to start the next step.
        var isUnattended =
            batch.Entries.Count == 0
                ? _unflushed.Count > 0 && _detached is null
                : !_options.Durable && Held() == _log.Last.Sequence;
        if (isUnattended)
            ScheduleFlush(effects);
    }

    private DetachedRequest Detach(ReplicaInput.Write request, long time, ICollection<ReplicaEffect> effects)
    {
        var detached = new DetachedRequest(request, new Batch());
        Open(detached.Batch, _map.Snapshot(), time);
        effects.Add(new ReplicaEffect.RunDetached(detached));
        return detached;
    }

    private void OnDetachedEnded(DetachedRequest ended, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (ended.Request.Command.IsRead)
        {
            OnDetachedRead(ended, effects);
        }
        else if (ended == _detached?.Request)
        {
            if (MayStamp)
                DeleteExpired(ended.Batch);
            _detached = (ended, true);
            OnFlush(now, effects);
        }
    }
}
