using System.Diagnostics;
using Failover.Core.Leases;
using Failover.Core.Store;
using Failover.Core.Views;
using Failover.Core.Voting;

namespace Failover.Core.Replication;

/// <summary>
/// One replica of one partition: primary, standby, or on its way to either. Replicates in PacificA's way (Lin et al.
/// 2008: all in-sync replicas acknowledge, a register decides who is in sync) over a log that is matched in Raft's
/// way (Ongaro and Ousterhout 2014, §5.3, §5.4.2).
/// </summary>
/// <remarks>
/// Reads no clock and does no I/O: the owner passes the current instant in and carries out the effects in the order
/// they were added. Exactly one owner drives an instance. A primary acknowledges only while it holds its lease, so
/// that not even a forced promotion elsewhere lets two epochs acknowledge at once.
/// </remarks>
public sealed partial class Replica
{
    private ReplicaOptions _options;
    private readonly ReplicatedLog _log;
    private ReplicatedMap _map;
    private SessionTable _sessions;

    private View? _view;
    private long _version;

    /// <summary>The newest epoch from before this process: its primary may have been this node, but not this process.</summary>
    private Epoch _bootEpoch;

    /// <summary>Sequence up to which entries are committed and applied.</summary>
    private long _commit;

    /// <summary>The last position that the storage holds for certain.</summary>
    private Position _persisted;

    /// <summary>A message of an epoch whose view has not arrived yet; the two race each other on different connections.</summary>
    private ReplicaInput.Received? _early;

    /// <param name="options">Its identity and its limits.</param>
    /// <param name="recovered">The snapshot from the storage.</param>
    /// <param name="entries">The newest entries without gaps. Which of those behind the snapshot are committed only a primary can tell.</param>
    /// <param name="lease">Where this node's voter publishes the lease.</param>
    /// <param name="now">When this process has started, or later.</param>
    public Replica(
        ReplicaOptions options,
        Snapshot recovered,
        ImmutableArray<LogEntry> entries,
        LeaseSlot? lease = null,
        Instant now = default
    )
    {
        _options = options;
        _leaseSlot = lease ?? new LeaseSlot();
        _log = ReplicatedLog.Behind(recovered, entries);
        _map = new ReplicatedMap(recovered.Entries, now);
        _sessions = new SessionTable(options.SessionCapacity, recovered.Sessions);
        _commit = recovered.At.Sequence;
        _persisted = _log.Last;
        IsUnconfirmed = options.Durable && !Mutant.TrustRestartedDisk;
    }

    public ReplicaRole Role { get; private set; } = ReplicaRole.Starting;

    /// <summary>The newest epoch this replica has heard of.</summary>
    public Epoch Epoch => _view?.Epoch ?? default;

    /// <summary>The view this replica acts on; null before it heard of one.</summary>
    public View? View => _view;

    /// <summary>The last entry held, committed or not.</summary>
    public Position Last => _log.Last;

    /// <summary>Sequence up to which entries are committed and applied here.</summary>
    public long Commit => _commit;

    /// <summary>The lease was given back: this replica serves no more in its epoch, unless it claims anew.</summary>
    public bool Released { get; private set; }

    public string? Trouble { get; private set; }

    /// <summary>The replica's part of the node's heartbeats.</summary>
    public ReplicaStatus Status(Instant now) =>
        new(_options.Partition, _options.Self, Role, Epoch, Last, Commit, Released, Trouble, now)
        {
            IsUnconfirmed = IsUnconfirmed,
            Obstacle = Obstacle,
            StallsAt = StallsAt,
        };

    /// <summary>Whether this replica is the primary and may acknowledge, but for its lease.</summary>
    public bool Serves => Role is ReplicaRole.Primary;

    /// <summary>How many keys the committed map has here.</summary>
    public int Count => _map.Count;

    /// <summary>How much memory the committed map takes here, roughly.</summary>
    public long Size => _map.Size;

    /// <summary>One key as this replica has it. It may be behind the primary's.</summary>
    public StoredValue? Find(Bytes key) => Find(key, Time);

    /// <summary>The committed map as this replica has it. It may be behind the primary's.</summary>
    public StoredMap Committed => _map.Entries.At(Time);

    /// <summary>The sum of the entries committed here.</summary>
    public Snapshot TakeSnapshot()
    {
        var at = _log.PositionAt(_commit);
        return new Snapshot(at, _log.EpochsThrough(_commit), _map.Snapshot(), _sessions.Snapshot());
    }

    /// <summary>When <see cref="Step"/> must next be called with <see cref="ReplicaInput.DeadlineReached"/>.</summary>
    public Instant? NextDeadline => IsLeading ? LeaderDeadline() : _attachAgainAt;

    private bool IsFollowing => Role is ReplicaRole.Joining or ReplicaRole.Standby;

    internal bool IsLeading => Role is ReplicaRole.Promoting or ReplicaRole.Primary or ReplicaRole.Draining;

    public void Step(ReplicaInput input, Instant now, ICollection<ReplicaEffect> effects)
    {
        _map.Now = now;
        TakeLease(now, effects);
        switch (input)
        {
            case ReplicaInput.FormationRead read:
                OnFormationRead(read, now, effects);
                break;
            case ReplicaInput.ViewCommitted committed:
                OnViewCommitted(committed, now, effects);
                break;
            case ReplicaInput.Write { Command.IsRead: false } write:
                OnWrite(write, effects);
                break;
            case ReplicaInput.DetachedEnded ended:
                OnDetachedEnded(ended.Request, now, effects);
                break;
            case ReplicaInput.Write or ReplicaInput.Read or ReplicaInput.ReadAll:
                OnRead(input, now, effects);
                break;
            case ReplicaInput.Retire retire:
                OnRetire(retire.View, effects);
                break;
            case ReplicaInput.Flush:
                OnFlush(now, effects);
                break;
            case ReplicaInput.Received received:
                OnReceived(received, now, effects);
                break;
            case ReplicaInput.Persisted persisted:
                OnPersisted(persisted.Through, now, effects);
                break;
            case ReplicaInput.StorageFailed failed:
                OnStorageFailed(failed.Reason, effects);
                break;
            case ReplicaInput.LeaseRenewed:
                break; // It was taken above.
            case ReplicaInput.ProposalEnded ended:
                OnProposalEnded(ended, now, effects);
                break;
            case ReplicaInput.ProcessGone gone:
                OnProcessGone(gone, now, effects);
                break;
            case ReplicaInput.Switchover switchover:
                OnSwitchover(switchover, now, effects);
                break;
            case ReplicaInput.DeadlineReached:
                OnDeadline(now, effects);
                break;
            case ReplicaInput.BetweenSites between:
                OnOtherSite(between, now, effects);
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        if (IsLeading && MustTurn)
            Turn(now, effects);
        if (Role == ReplicaRole.Primary && (_large.Count > 0 || _parcel is not null) && !_flushScheduled)
            DriveParcels(now, effects);

        ResumeReads(now, effects);

        // Only a replica that waits for its lease is woken for a renewal. One that came during this step is taken here.
        while (WaitsForLease && !_leaseSlot.Await(_lease))
            TakeLease(now, effects);

        TrackProgress(now);
        Invariant.Holds(_commit <= _log.Last.Sequence);
        Invariant.Holds(_commit >= _log.Start.Sequence);
        Invariant.Holds(_persisted.Sequence <= _log.Last.Sequence);
        Invariant.Holds(!IsLeading || _view?.Primary == _options.Self);
    }

    private void OnFormationRead(ReplicaInput.FormationRead read, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (Role != ReplicaRole.Starting)
            return;
        _view = read.View;
        _version = read.Version;
        _site = read.Site;
        _bootEpoch = Epoch;
        IsUnconfirmed &= _view is not null;
        if (_view is null)
            Become(ReplicaRole.Joining, effects);
        else if (_view.Primary == _options.Self)
            Become(ReplicaRole.Candidate, effects);
        else
            Follow(now, effects);
    }

    private void OnViewCommitted(ReplicaInput.ViewCommitted committed, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (Role is ReplicaRole.Starting or ReplicaRole.Failed || committed.Version <= _version)
            return;
        var previous = _view;
        _view = committed.View;
        _version = committed.Version;
        _site = committed.Site;
        _mayExecute = committed.Executes;
        if (previous is null || previous.Epoch < _view.Epoch)
            EnterEpoch(now, effects);
        else if (IsLeading)
            OnInSyncChanged(now, effects);
        else if (IsFollowing)
            OnFollowerViewChanged(now, effects);
    }

    private void EnterEpoch(Instant now, ICollection<ReplicaEffect> effects)
    {
        Invariant.Holds(_view!.Epoch > _bootEpoch);
        MeasureHandOver(now);
        StepDown(effects);
        EndHandOver(_view, effects);
        _turning = false;
        if (_view.Primary != _options.Self)
            Follow(now, effects);
        else if (WasPromotedBeforeRestart)
            Become(ReplicaRole.Candidate, effects);
        else
            Lead(now, effects);
        if (_early is not { } early)
            return;
        _early = null;
        if (early.Message.Epoch == Epoch)
            OnReceived(early, now, effects);
    }

    private void OnReceived(ReplicaInput.Received received, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (Role is ReplicaRole.Starting or ReplicaRole.Failed)
            return;
        if (received.Message.Epoch > Epoch)
        {
            OnNewerEpoch(received, effects);
            return;
        }

        if (received.Message.Epoch < Epoch && !Mutant.NoFencing)
        {
            // The data path fences: a primary of an older epoch learns from the refusal that it is replaced.
            if (
                received.Message
                is ReplicaMessage.Replicate
                    or ReplicaMessage.SnapshotPart
                    or ReplicaMessage.Part
                    or ReplicaMessage.Placed
            )
                effects.Add(new ReplicaEffect.Send(received.From, new ReplicaMessage.Fenced(Epoch, _options.Self)));
            return;
        }

        switch (received.Message)
        {
            case ReplicaMessage.Replicate replicate when IsFollowing:
                OnReplicate(replicate, now, effects);
                break;
            case ReplicaMessage.SnapshotPart part when IsFollowing:
                OnSnapshotPart(part, now, effects);
                break;
            case ReplicaMessage.Part part when IsFollowing:
                OnPart(part, now, effects);
                break;
            case ReplicaMessage.Placed placed when IsFollowing:
                OnPlaced(placed, now, effects);
                break;
            case ReplicaMessage.Ack ack when IsLeading:
                OnAck(ack, now, effects);
                break;
            case ReplicaMessage.PartTaken taken when IsLeading:
                OnPartTaken(taken, now, effects);
                break;
            case ReplicaMessage.Attach attach when IsLeading:
                OnAttach(attach, now, effects);
                break;
            case ReplicaMessage.SnapshotAck ack when IsLeading:
                OnSnapshotAck(ack, now, effects);
                break;
            default:
                break; // Meant for a role this replica had a moment ago.
        }
    }

    private void OnNewerEpoch(ReplicaInput.Received received, ICollection<ReplicaEffect> effects)
    {
        if (received.Message is not ReplicaMessage.Fenced)
            _early = received;
        if (!IsLeading)
            return;
        // Another node acts in a newer epoch: all that this primary would still acknowledge could be lost. One that has handed over
        // knows as much, and waits for the view: the new primary's word may come before it.
        if (_handOver is not { Released: true })
        {
            effects.Add(new ReplicaEffect.Noted($"fenced by epoch {received.Message.Epoch}: no longer primary"));
            AbandonHandOver($"fenced by epoch {received.Message.Epoch}", effects);
        }

        StepDown(effects);
        Become(ReplicaRole.Joining, effects);
    }

    private void OnPersisted(Position through, Instant now, ICollection<ReplicaEffect> effects)
    {
        // An answer about entries that were cut meanwhile says nothing about those that took their places.
        if (Role == ReplicaRole.Failed || through <= _persisted || !_log.Agrees(through))
            return;
        _persisted = through;
        if (IsLeading)
        {
            TryCommit(now, effects);
            TryHandOver(now, effects);
        }
        else
        {
            AckWhatIsHeld(effects);
        }
    }

    private void OnStorageFailed(string reason, ICollection<ReplicaEffect> effects)
    {
        if (Role == ReplicaRole.Failed)
            return;
        var led = IsLeading;
        Trouble = reason;
        StepDown(effects);
        AbandonHandOver(reason, effects);
        if (led)
            Release(effects);
        effects.Add(new ReplicaEffect.Noted($"gives up its role: {reason}"));
        Become(ReplicaRole.Failed, effects);
    }

    private void OnDeadline(Instant now, ICollection<ReplicaEffect> effects)
    {
        if (IsLeading)
            OnLeaderDeadline(now, effects);
        else if (_attachAgainAt <= now)
            Attach(now, effects);
    }

    private void Become(ReplicaRole role, ICollection<ReplicaEffect> effects)
    {
        if (role is not (ReplicaRole.Joining or ReplicaRole.Standby))
            _attachAgainAt = null;
        if (role != ReplicaRole.Failed)
            Released = false;
        Role = role;
        effects.Add(new ReplicaEffect.Became(role, Epoch));
    }

    private void Release(ICollection<ReplicaEffect> effects)
    {
        Released = true;
        effects.Add(new ReplicaEffect.ReleaseLease(Epoch));
    }
}
