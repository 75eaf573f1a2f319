using Failover.Core.Store;
using Failover.Core.Voting;

namespace Failover.Core.Replication;

/// <summary>
/// The state of a primary in one epoch, created on promotion and dropped on step-down. It admits requests, commits entries
/// and releases replies.
/// </summary>
internal sealed class PrimaryState
{
    private readonly ReplicaContext _context;
    private readonly ReplicaData _data;
    private readonly Instant _promotedAt;
    private readonly Action _releaseReplies;

    /// <summary>The sequence of the epoch's first entry.</summary>
    private long _barrier;
    private Instant? _leaseUntil;

    /// <summary>The commit position while uncommitted entries are waiting, and when it last advanced.</summary>
    private (long Commit, Instant Since)? _stall;

    /// <summary>The next flush continues after a batch that <see cref="TryReplyEarly"/> has committed.</summary>
    private bool _hasRepliedEarly;

    public PrimaryState(ReplicaContext context)
    {
        (_context, _data, _promotedAt) = (context, context.Data, context.Now);
        _releaseReplies = ReleaseReplies;
        Requests = new PendingRequests(context);
        Followers = new FollowerSet(context);
        Chunks = new ChunkSender(context, Requests, Followers);
        Replicator = new Replicator(context, Followers, Chunks);
        Writes = new PrimaryWrites(context, this);
        Reads = new PrimaryReads(context, this);
        Fence = new TermFence(context);
    }

    public TermFence Fence { get; }

    public PendingRequests Requests { get; }

    public FollowerSet Followers { get; }

    public ChunkSender Chunks { get; }

    public Replicator Replicator { get; }

    public PrimaryWrites Writes { get; }

    public PrimaryReads Reads { get; }

    /// <summary>The whole log is committed and answered, but the map lacks the last batch until the next step begins.</summary>
    public bool HasUnappliedBatch { get; private set; }

    public bool HoldsLease => _context.Now < _leaseUntil;

    /// <summary>A replica may have lost its data since a write was admitted. The write then commits, but is not acknowledged.</summary>
    public bool HasEnoughInSync => _context.View.InSync.Length >= _context.MinInSync;

    /// <summary>Whether a new write can be acknowledged without waiting for a replica to return or catch up.</summary>
    public bool HasEnoughResponsive => _context.MinInSync == 1 || Followers.Responsive >= _context.MinInSync;

    /// <summary>Whether a request waits only for the lease, so that this replica must be woken for the next one.</summary>
    public bool WaitsForLease =>
        Requests.ReadsAwaitingLease.Count > 0 || (Requests.Withheld.Count > 0 && HasEnoughInSync);

    /// <summary>Without wall time it can neither measure an outage nor timestamp a batch. The voter sends a flush once it is known.</summary>
    public bool AwaitsWallTime => _data.Clock.Wall is null;

    /// <summary>Whether the primary may append timestamps. They acknowledge nothing, so <c>min-in-sync</c> does not apply.</summary>
    public bool MayStamp =>
        _context.Role == ReplicaRole.Primary
        && !AwaitsWallTime
        && !_context.View.Follows
        && _context.Site is not { IsActive: false };

    public UnavailabilityCause Unavailability =>
        _context.Role == ReplicaRole.Draining || _context.View.Follows ? UnavailabilityCause.None
        : !HasEnoughResponsive ? UnavailabilityCause.TooFewInSync
        : _context.Role == ReplicaRole.Promoting ? UnavailabilityCause.None
        : _context.Memory.Capacity.IsFull ? UnavailabilityCause.Full
        : UnavailabilityCause.None;

    /// <summary>The last entry that this primary or a predecessor may have acknowledged. Any inherited entry may have been.</summary>
    public Position AcknowledgedAtMost =>
        HasUnappliedBatch || _context.View.Follows
            ? _context.Log.Last
            : _context.Log.PositionAt(Math.Max(_data.Commit, _barrier - 1));

    public Instant? StallsAt => _stall?.Since + _context.Timeouts.Stall;

    public Instant? NextDeadline => Instant.Earliest(Writes.NextDeadline, Replicator.NextDeadline);

    public void Start()
    {
        var next = _context.Log.Last.Sequence + 1;
        Followers.AddInSyncReplicas(next);
        if (_context.View.Follows)
        {
            // A standby site appends no entries of its own. Its in-sync replicas may differ, because the active site resends whatever the
            // primary lacks.
            _barrier = next - 1;
            Replicator.SendToAll(confirm: true);
        }
        else
        {
            // An older primary's uncommitted entries are kept, because some may have been acknowledged. They commit with the barrier.
            _barrier = next;
            _context.Append([new LogEntry(new Position(_context.Epoch, next), Command.Barrier.Instance)]);
            if (Mutant.NoBarrier)
                StartServing();
            Replicator.SendToAll();
        }

        TryCommit();
    }

    public void Submit(ReplicaInput request)
    {
        if (Requests.RejectIfExpired(request))
            return;
        var write = request as ReplicaInput.Write;
        var term = write?.Term ?? (request as ReplicaInput.Read)?.Term;
        if (Fence.IsEarly(term, isRead: write is not { Command.IsRead: false }))
            _context.Answer(PendingRequests.TokenOf(request), RequestOutcome.NotPrimary.Instance);
        else if (write is { Command.IsRead: false })
            Writes.Submit(write);
        else
            Reads.Submit(request);
    }

    public void Flush()
    {
        if (_hasRepliedEarly)
            ContinueAfterCommit();
        else
            Writes.AppendNextBatch();
        TryCommit();
    }

    public void OnPersisted()
    {
        if (!TryReplyEarly())
            TryCommit();
    }

    /// <summary>Every step begins with this, so no request sees a map that lacks an acknowledged write.</summary>
    public void ApplyAnsweredBatch()
    {
        if (!HasUnappliedBatch)
            return;
        HasUnappliedBatch = false;
        _context.Apply(_context.Log.Last.Sequence, Followers.UnneededThrough());
    }

    /// <returns>Whether a follower has acknowledged entries.</returns>
    public bool OnMessage(ReplicaMessage message)
    {
        switch (message)
        {
            case ReplicaMessage.Ack ack when Replicator.OnAck(ack) is { } follower:
                if (TryReplyEarly())
                    return true;
                TryCommit();
                Followers.TryAdmit(follower);
                Replicator.SendNext(follower);
                return true;
            case ReplicaMessage.PartTaken taken:
                Chunks.OnChunkAck(taken);
                break;
            case ReplicaMessage.Attach attach:
                Replicator.OnAttach(attach);
                break;
            case ReplicaMessage.SnapshotAck ack:
                Replicator.OnSnapshotAck(ack);
                break;
        }

        return false;
    }

    public void OnLease(Instant? heldUntil)
    {
        _leaseUntil = heldUntil;
        if (!HoldsLease)
            return;
        ReleaseWithheld();
        Reads.OnLease();
    }

    public void OnInSyncChanged()
    {
        Followers.OnViewChanged();
        TryCommit();
        ReleaseWithheld();
    }

    public void OnProcessGone(ReplicaInput.ProcessGone gone)
    {
        var reason = gone.WasStopped ? $"{gone.Node} was stopped" : $"the process of {gone.Node} is gone";
        foreach (var follower in Followers.On(gone.Node))
            Followers.GiveUp(follower, reason);
        TryCommit();
    }

    public void OnDeadline()
    {
        Requests.RejectOldestExpired();
        Writes.RejectOldestExpired();
        Replicator.OnDeadline();
        if (Writes.MustExpire || Writes.IsPaused)
            Writes.AppendNextBatch();
        TryCommit();
    }

    /// <summary>Commits what all required replicas have stored. Older entries commit only with this epoch's barrier (Raft §5.4.2).</summary>
    public void TryCommit()
    {
        var isPromoting = _context.Role == ReplicaRole.Promoting;
        // A commit would expose entries to watches and stale reads that the previous primary's linearizable reads cannot see.
        if (isPromoting && (AwaitsWallTime || _context.AwaitsPredecessor))
            return;

        // A standby site's primary has no barrier, so it may have nothing to commit before it serves.
        var stored = Followers.StoredByAll();
        if (stored < _barrier || (stored <= _data.Commit && !(isPromoting && _context.View.Follows)))
            return;
        _context.Apply(stored, Followers.UnneededThrough(), _releaseReplies);
        if (isPromoting && _data.Commit >= _barrier)
            StartServing();
        ContinueAfterCommit();
    }

    public void ReleaseReplies()
    {
        while (Requests.Uncommitted.TryPeek(out var reply) && (reply.Sequence <= _data.Commit || HasUnappliedBatch))
        {
            Requests.Uncommitted.Dequeue();
            if (_context.View.Follows || (HoldsLease && HasEnoughInSync))
                _context.Answer(reply.Token, reply.Outcome);
            else
                Requests.Withheld.Enqueue((reply.Token, reply.Outcome));
        }
    }

    public void SendLargeWrites()
    {
        if (_context.Role != ReplicaRole.Primary || Chunks.IsIdle || _context.IsFlushScheduled)
            return;

        // Without followers and a disk, a write commits at once, and nothing would wake the primary for the next one.
        while (Chunks.SendNext() && Writes.MayExecute)
        {
            Flush();
            if (Chunks.AwaitsCommit)
                return;
        }
    }

    public void TrackStall()
    {
        // Too few in-sync replicas is reported as its own cause, not as a stall.
        if (_data.IsAllCommitted || Unavailability == UnavailabilityCause.TooFewInSync)
            _stall = null;
        else if (_stall?.Commit != _data.Commit)
            _stall = (_data.Commit, _context.Now);
    }

    /// <summary>Stops admitting requests, because the epoch is about to end.</summary>
    public void Drain()
    {
        Chunks.ParkWrites();
        _context.Become(ReplicaRole.Draining);
    }

    public void ReleaseLease()
    {
        _leaseUntil = null;
        _context.ReleaseLease();
    }

    /// <summary>Admits requests again after a drain that did not end the epoch.</summary>
    public void Resume()
    {
        _context.Become(ReplicaRole.Primary);
        AdmitParked();
    }

    /// <summary>
    /// Under load, a stored batch is answered before it is applied. Its clients work meanwhile, and their next requests can join the
    /// next batch.
    /// </summary>
    private bool TryReplyEarly()
    {
        var (last, options) = (_context.Log.Last.Sequence, _context.Options);
        var entries = last - _data.Commit;
        var isWorthwhile =
            Requests.Uncommitted.Count > 0
            && entries + Requests.Writes.Count >= options.EarlyReplyWrites
            && entries <= options.ApplyAtOnce;
        if (!isWorthwhile || !MayStamp || Followers.StoredByAll() < last)
            return false;
        HasUnappliedBatch = _hasRepliedEarly = true;
        ReleaseReplies();
        _context.ScheduleFlush();
        return true;
    }

    private void ContinueAfterCommit()
    {
        _hasRepliedEarly = false;
        Reads.ResumeStamped();
        Writes.AppendNextBatch();
        foreach (var follower in Followers)
        {
            Followers.TryAdmit(follower);
            Replicator.SendNext(follower);
        }
    }

    private void StartServing()
    {
        if (_data.Entries.Time == 0 || _context.View.Follows)
            _data.Clock.Reset();
        else
            _data.Clock.Lead(_context.Epoch, _data.Entries, _context.Now);
        _context.Become(ReplicaRole.Primary);
        _context.Emit(new ReplicaEffect.Serving(_context.Epoch, _context.Now - _promotedAt));
        AdmitParked();
    }

    private void AdmitParked()
    {
        if (Requests.Writes.Count > 0)
            _context.ScheduleFlush();
        foreach (var request in Requests.Parked.TakeAll())
            Submit(request);
    }

    private void ReleaseWithheld()
    {
        if (Requests.Withheld.Count == 0 || !HoldsLease || !HasEnoughInSync)
            return;
        foreach (var (token, outcome) in Requests.Withheld.TakeAll())
            _context.Answer(token, outcome);
        if (Requests.Writes.Count > 0 && _data.IsAllCommitted)
            _context.ScheduleFlush();
    }
}
