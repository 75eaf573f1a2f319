using System.Diagnostics;
using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Execution;
using Failover.Core.Leases;
using Failover.Core.Store;
using Failover.Core.Voting;

namespace Failover.Core.Replication;

/// <summary>
/// One replica of one partition. Replication follows PacificA (Lin et al. 2008: all in-sync replicas acknowledge, and a
/// register decides which are in sync). Log matching follows Raft (Ongaro and Ousterhout 2014, §5.3, §5.4.2).
/// </summary>
/// <remarks>
/// Reads no clock and does no I/O: the owner passes the current instant in and executes the effects in the order they were
/// added. Exactly one owner drives an instance. A primary acknowledges only while it holds its lease, so that even a forced
/// promotion elsewhere cannot let two epochs acknowledge at once.
/// </remarks>
internal sealed class Replica
{
    private readonly ReplicaContext _context;
    private readonly ReplicaData _data;
    private readonly SwitchoverState _switchover;
    private readonly SiteReplication _sites;
    private readonly ReplicaRoles _roles;
    private readonly PublishedLease _publishedLease;
    private Lease _lease = Lease.None;

    /// <param name="options">Its identity and its limits.</param>
    /// <param name="recovered">The stored snapshot.</param>
    /// <param name="entries">The newest entries, without gaps. Only a primary can tell which of those after the snapshot are committed.</param>
    /// <param name="lease">Where this node's voter publishes the lease.</param>
    /// <param name="now">When this process started, or later.</param>
    public Replica(
        ReplicaOptions options,
        Snapshot recovered,
        ImmutableArray<LogEntry> entries,
        PublishedLease? lease = null,
        Instant now = default
    )
    {
        _data = new ReplicaData(options, recovered, entries, now);
        _publishedLease = lease ?? new PublishedLease();
        _context = new ReplicaContext(options, _data, _publishedLease);
        _switchover = new SwitchoverState(_context);
        _sites = new SiteReplication(_context);
        _roles = new ReplicaRoles(_context, _switchover, _sites);
        Memory.Report(default, 0);
    }

    public ReplicaRole Role => _context.Role;

    /// <summary>The newest epoch whose view this replica has.</summary>
    public Epoch Epoch => _context.Epoch;

    /// <summary>The view this replica acts on; null until it has one.</summary>
    public View? View => _context.HasView ? _context.View : null;

    /// <summary>The last entry held, committed or not.</summary>
    public Position Last => _data.Log.Last;

    /// <summary>The sequence up to which entries are committed and applied here.</summary>
    public long Commit => _data.Commit;

    /// <summary>The lease was released: this replica does not serve in its epoch unless it claims the lease again.</summary>
    public bool Released => _context.Released;

    public string? Fault => _roles.Fault;

    /// <summary>Whether this replica is the primary, and may acknowledge while it holds the lease.</summary>
    public bool Serves => Role is ReplicaRole.Primary;

    /// <summary>The number of keys in the committed map.</summary>
    public int Count => _data.Map.Count;

    /// <summary>The approximate memory use of the committed map, in bytes.</summary>
    public long Size => _data.Map.Size;

    /// <summary>The committed map as this replica has it. It may be behind the primary's.</summary>
    public StoredMap Committed => _data.Entries.At(Time);

    /// <summary>When <see cref="Step"/> must next be called with <see cref="ReplicaInput.DeadlineReached"/>.</summary>
    public Instant? NextDeadline =>
        Primary is { } primary
            ? Instant.Earliest(_switchover.Deadline, primary.NextDeadline)
            : _roles.Standby?.AttachAgainAt;

    internal bool IsLeading => Primary is not null;

    /// <inheritdoc cref="ReplicaData.IsUnconfirmed"/>
    internal bool IsUnconfirmed => _data.IsUnconfirmed;

    /// <inheritdoc cref="PrimaryState.HasUnappliedBatch"/>
    internal bool HasUnappliedBatch => Primary is { HasUnappliedBatch: true };

    internal ReplicaTimeouts Timeouts => _context.Timeouts;

    internal ReplicaData Data => _data;
    internal ReplicaMemory Memory => _context.Memory;

    internal PrimaryState? Primary => _roles.Primary;

    internal IExecutor? Executor
    {
        get => _context.Executor;
        set => _context.Executor = value;
    }

    internal IChangeSink? Changes
    {
        get => _data.Map.Changes;
        set => _data.Map.Changes = value;
    }

    /// <inheritdoc cref="SharedNodeStatus.SlowNodes"/>
    internal ImmutableDictionary<NodeId, Slowness> SlowNodes
    {
        get => _context.SlowNodes;
        set => _context.SlowNodes = value;
    }

    /// <inheritdoc cref="SharedNodeStatus.Register"/>
    internal FormationState? Register
    {
        get => _context.Register;
        set => _context.Register = value;
    }

    /// <inheritdoc cref="NodeReport.Application"/>
    internal ApplicationReport? Application
    {
        get => _context.Application;
        set => _context.Application = value;
    }

    internal LatencyMeters? Latencies
    {
        get => _context.Latencies;
        set => _context.Latencies = value;
    }

    internal WallClock? Wall
    {
        get => _data.Clock.Wall;
        set => _data.Clock.Wall = value;
    }

    /// <summary>The local time of the last step. Set it before a stale read.</summary>
    internal Instant Now
    {
        get => _data.Now;
        set => _data.Now = value;
    }

    /// <inheritdoc cref="ReplicaData.Time"/>
    internal long Time => _data.Time;

    internal Position LastApplied => _data.LastApplied;

    /// <inheritdoc cref="ReplicatedMap.Entries"/>
    internal StoredMap Entries => _data.Entries;

    private ReplicaId Self => _context.Options.Self;

    /// <summary>The replica's part of the node's heartbeats.</summary>
    public ReplicaStatus Status(Instant now) =>
        new(_context.Options.Partition, Self, Role, Epoch, _roles.IsolatedAt ?? Last, Commit, Released, Fault, now)
        {
            IsUnconfirmed = IsUnconfirmed,
            Size = Size,
            Unavailability = Primary?.Unavailability
                ?? (_roles.IsolatedAt is null ? UnavailabilityCause.None : UnavailabilityCause.Isolated),
            LinkCheck = Primary?.Followers.LinkCheck ?? LinkCheck.None,
            StallsAt = Primary?.StallsAt,
        };

    /// <summary>One key as this replica has it. It may be behind the primary's.</summary>
    public StoredValue? Find(Bytes key) => _data.Entries.Find(key, Time);

    /// <summary>The result of all entries that are committed here.</summary>
    /// <inheritdoc cref="ReplicatedMap.Snapshot" path="/param"/>
    public Snapshot TakeSnapshot(bool isRevocable = false) => _data.TakeSnapshot(isRevocable);

    /// <inheritdoc cref="ReplicaData.ReadKey"/>
    internal RequestOutcome ReadKey(Bytes key, long time) => _data.ReadKey(key, time);

    /// <inheritdoc cref="PrimaryReads.TryRead"/>
    internal RequestOutcome? TryRead(Command read, Instant now) =>
        Primary?.Reads.TryRead(read, _publishedLease.Current, now);

    public void Step(ReplicaInput input, Instant now, ICollection<ReplicaEffect> effects)
    {
        _context.BeginStep(now, effects);
        Primary?.ApplyAnsweredBatch();
        TakeLease();
        Handle(input);
        // After early replies, the flush that they have scheduled finishes the work.
        if (Primary is { HasUnappliedBatch: false } primary)
            FinishStep(primary);

        // A write is only queued.
        if (input is not ReplicaInput.Write)
            Memory.Report(Primary?.Replicator.SnapshotBytes ?? default, _roles.Standby?.SnapshotBytes ?? 0);

        Invariant.Holds(Commit <= Last.Sequence);
        Invariant.Holds(Commit >= _data.Log.Start.Sequence);
        Invariant.Holds(_data.Persisted.Sequence <= Last.Sequence);
        Invariant.Holds(IsLeading == (Role is ReplicaRole.Promoting or ReplicaRole.Primary or ReplicaRole.Draining));
        Invariant.Holds(!IsLeading || _context.View.Primary == Self);
    }

    private void Handle(ReplicaInput input)
    {
        switch (input)
        {
            case ReplicaInput.Write or ReplicaInput.Read or ReplicaInput.ReadAll:
                OnRequest(input);
                break;
            case ReplicaInput.Flush:
                OnFlush();
                break;
            case ReplicaInput.Received received:
                _roles.OnReceived(received);
                break;
            case ReplicaInput.Persisted persisted:
                OnPersisted(persisted.Through);
                break;
            case ReplicaInput.FormationRead read:
                _roles.OnFormationRead(read);
                break;
            case ReplicaInput.ViewCommitted committed:
                _roles.OnViewCommitted(committed);
                break;
            case ReplicaInput.DetachedEnded ended:
                OnDetachedEnded(ended.Request);
                break;
            case ReplicaInput.Retire retire:
                _roles.OnRetire(retire.View);
                break;
            case ReplicaInput.StorageFailed failed:
                _roles.OnStorageFailed(failed.Reason);
                break;
            case ReplicaInput.LeaseRenewed or ReplicaInput.ApplyAnswered:
                break; // Both are handled at the start of every step.
            case ReplicaInput.ProposalEnded ended:
                OnProposalEnded(ended);
                break;
            case ReplicaInput.ProcessGone gone:
                Primary?.OnProcessGone(gone);
                break;
            case ReplicaInput.LinksChecked result:
                _roles.OnLinksChecked(result);
                break;
            case ReplicaInput.Switchover switchover:
                OnSwitchover(switchover);
                break;
            case ReplicaInput.DeadlineReached:
                OnDeadline();
                break;
            case ReplicaInput.SiteRequest between:
                _sites.OnRequest(between, Primary);
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }
    }

    /// <summary>The work that any input may have made possible.</summary>
    private void FinishStep(PrimaryState primary)
    {
        if (!_switchover.IsInProgress)
            _sites.EndEpochIfNeeded(primary);
        primary.Followers.EvictSlow();
        primary.SendLargeWrites();
        primary.Reads.ResumeStamped();

        // Only a replica that waits for its lease is woken for a renewal. One that arrived during this step is taken here.
        while (primary.WaitsForLease && !_publishedLease.Await(_lease))
        {
            TakeLease();
            // Large writes were already processed in this step, and nothing else would resume them.
            if (!primary.Chunks.IsIdle)
                _context.ScheduleFlush();
        }

        primary.TrackStall();
    }

    /// <summary>A step must not rely on a lease that was lost since the last one.</summary>
    private void TakeLease()
    {
        var lease = _publishedLease.Current;
        if (ReferenceEquals(lease, _lease))
            return;
        _lease = lease;
        if (lease.Epoch == Epoch && !_switchover.HasReleasedLease)
            Primary?.OnLease(lease.HeldUntil);
    }

    private void OnRequest(ReplicaInput request)
    {
        if (Primary is { } primary)
            primary.Submit(request);
        else
            _context.Answer(PendingRequests.TokenOf(request), RequestOutcome.NotPrimary.Instance);
    }

    /// <summary>Runs deferred work: a primary batches the queued writes, and a standby applies committed entries.</summary>
    private void OnFlush()
    {
        _context.IsFlushScheduled = false;
        if (Primary is { } primary)
        {
            primary.Flush();
            _switchover.Advance(primary);
        }
        else
        {
            _roles.Standby?.ApplyCommitted();
        }
    }

    private void OnDetachedEnded(DetachedRequest ended)
    {
        if (ended.Request.Command.IsRead)
        {
            var isCurrent = ended.Outcome is RequestOutcome.Written done && done.Epoch == Epoch;
            var outcome = isCurrent && Primary is { HoldsLease: true } ? ended.Outcome : null;
            _context.Answer(ended.Request.Token, outcome ?? RequestOutcome.NotPrimary.Instance);
        }

        var isAwaited = !ended.Request.Command.IsRead && Primary?.Writes.OnDetachedEnded(ended) == true;
        ended.Unpin();
        if (isAwaited)
            OnFlush();
    }

    private void OnPersisted(Position through)
    {
        if (Role == ReplicaRole.Failed || !_data.OnPersisted(through))
            return;
        if (Primary is { } primary)
        {
            primary.OnPersisted();
            _switchover.Advance(primary);
        }
        else
        {
            _roles.Standby?.AcknowledgeStored();
        }
    }

    private void OnProposalEnded(ReplicaInput.ProposalEnded ended)
    {
        // The in-sync set follows the register's versions, never the order in which proposals end. 1. A removal is chosen, but
        // its proposer does not learn that. 2. The view arrives from elsewhere; the replica returns and is proposed again.
        // 3. The removal ends successfully. Removing the replica now would be wrong.
        if (IsLeading && ended.Outcome is ProposalOutcome.Done { State: { } state })
            _roles.OnViewCommitted(ReplicaInput.ViewCommitted.Of(state, state.Views[_context.Options.Partition]));

        if (Primary is not { } primary)
            return;
        if (ended.Change is Change.Promote promote && promote.Epoch == Epoch)
            _switchover.OnProposalEnded(ended.Outcome, primary);
        else if (ended.Change is Change.BeginEpoch begin && begin.Epoch == Epoch)
            _sites.OnEpochNotEnded(primary);
        else if (primary.Followers.OnProposalEnded(ended))
            primary.TryCommit();
    }

    private void OnSwitchover(ReplicaInput.Switchover switchover)
    {
        // A replica that is about to serve can hand over as soon as it does, so a retry is better than a refusal.
        if (Primary is not { } primary || Role == ReplicaRole.Promoting)
        {
            _context.Answer(switchover.Token, RequestOutcome.NotPrimary.Instance);
        }
        else if (_switchover.ChooseTarget(switchover, primary) is { } target)
        {
            OnFlush();
            _switchover.Start(switchover, target, primary);
        }
    }

    private void OnDeadline()
    {
        Memory.TrimIdle(Primary?.Followers.UnneededThrough() ?? long.MaxValue);
        if (Primary is { } primary)
        {
            primary.OnDeadline();
            _switchover.OnDeadline(primary);
        }
        else
        {
            _roles.Standby?.OnDeadline();
        }
    }
}
