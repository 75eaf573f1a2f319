using Failover.Core.Leases;
using Failover.Core.Store;
using Failover.Core.Views;
using Failover.Core.Voting;

namespace Failover.Core.Replication;

/// <summary>Clients' requests, from their arrival to their answers.</summary>
public sealed partial class Replica
{
    private readonly EntryWriter _writer = new();
    private readonly List<ReplicaInput.Write> _unflushed = [];
    private readonly Queue<(long Sequence, RequestToken Token)> _inLog = new();

    /// <summary>Requests that wait until this primary serves: it is being promoted, or hands over.</summary>
    private readonly List<ReplicaInput> _parked = [];

    /// <summary>Answers that wait for the lease, or for enough replicas in sync, and reads that wait for the lease.</summary>
    private readonly Queue<(RequestToken Token, RequestOutcome Outcome)> _withheld = new();
    private readonly List<ReplicaInput> _readsWithoutLease = [];

    private readonly LeaseSlot _leaseSlot;
    private Lease _lease = Lease.None;
    private bool _flushScheduled;
    private Instant? _leaseUntil;

    private int WaitingRequests =>
        _unflushed.Count + _large.Count + _inLog.Count + _parked.Count + _withheld.Count + _readsWithoutLease.Count;

    /// <summary>Whether something waits for nothing but the lease: then this replica must be told of the next one.</summary>
    private bool WaitsForLease => _readsWithoutLease.Count > 0 || (_withheld.Count > 0 && EnoughHold);

    private bool HoldsLease(Instant now) => _leaseUntil is { } until && now < until;

    /// <summary>
    /// The set may have shrunk since a write was admitted. It is committed then, but by fewer than the operator demands
    /// for an acknowledgement.
    /// </summary>
    private bool EnoughHold => _view!.InSync.Length >= _options.MinInSync;

    private Obstacle Obstacle =>
        Role != ReplicaRole.Primary || _view!.Follows ? Obstacle.None
        : !EnoughHold ? Obstacle.TooFewInSync
        : _map.Size >= _options.MaxMapBytes ? Obstacle.Full
        : Obstacle.None;

    private void OnWrite(ReplicaInput.Write write, ICollection<ReplicaEffect> effects)
    {
        if (!IsLeading)
        {
            effects.Add(new ReplicaEffect.Answer(write.Token, RequestOutcome.NotPrimary.Instance));
        }
        else if (_site is { IsActive: false })
        {
            effects.Add(AtOtherSite(write.Token));
        }
        else if (write.Term < Epoch)
        {
            var reason = $"the service's term in epoch {write.Term} is over: epoch {Epoch} has begun";
            effects.Add(
                new ReplicaEffect.Answer(write.Token, new RequestOutcome.Refused(RefusalKind.Conflict, reason))
            );
        }
        else if (WaitingRequests >= _options.MaxWaiting)
        {
            effects.Add(Overloaded(write.Token));
        }
        else if (Role != ReplicaRole.Primary)
        {
            _parked.Add(write);
        }
        else if (!EnoughHold)
        {
            var reason = $"{_view!.InSync.Length} replicas are in sync, min-in-sync is {_options.MinInSync}";
            effects.Add(
                new ReplicaEffect.Answer(write.Token, new RequestOutcome.Refused(RefusalKind.NotEnoughReplicas, reason))
            );
        }
        else if (write.Command.AddsData && _map.Size >= _options.MaxMapBytes)
        {
            var reason =
                $"the data takes {_map.Size >> 20} MiB of memory, and may take {_options.MaxMapBytes >> 20} MiB";
            effects.Add(new ReplicaEffect.Answer(write.Token, new RequestOutcome.Refused(RefusalKind.Full, reason)));
        }
        else
        {
            if (IsLarge(write))
                _large.Enqueue(write);
            else
                _unflushed.Add(write);
            ScheduleFlush(effects);
        }
    }

    private void OnRead(ReplicaInput input, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (!IsLeading)
            effects.Add(new ReplicaEffect.Answer(TokenOf(input), RequestOutcome.NotPrimary.Instance));
        else if (_site is { IsActive: false })
            effects.Add(AtOtherSite(TokenOf(input)));
        else if (Role == ReplicaRole.Primary && (HoldsLease(now) || Mutant.StaleRead))
            effects.Add(new ReplicaEffect.Answer(TokenOf(input), Look(input)));
        else if (WaitingRequests >= _options.MaxWaiting)
            effects.Add(Overloaded(TokenOf(input)));
        else if (Role == ReplicaRole.Primary)
            _readsWithoutLease.Add(input);
        else
            _parked.Add(input);
    }

    private ReplicaEffect.Answer Overloaded(RequestToken token) =>
        new(token, new RequestOutcome.Refused(RefusalKind.Overloaded, $"{WaitingRequests} requests wait already"));

    private RequestOutcome Look(ReplicaInput input) =>
        input is ReplicaInput.Read read
            ? new RequestOutcome.ReadOne(_map.Find(read.Key))
            : new RequestOutcome.ReadMany(_map.Snapshot());

    private static RequestToken TokenOf(ReplicaInput input) =>
        input switch
        {
            ReplicaInput.Write write => write.Token,
            ReplicaInput.Read read => read.Token,
            ReplicaInput.ReadAll all => all.Token,
            _ => throw new System.Diagnostics.UnreachableException($"Not a request: {input}"),
        };

    private void ScheduleFlush(ICollection<ReplicaEffect> effects)
    {
        if (_flushScheduled)
            return;
        _flushScheduled = true;
        effects.Add(ReplicaEffect.ScheduleFlush.Instance);
    }

    /// <summary>The work that was put off until the queue is through: writes that form a batch, and entries to be applied.</summary>
    private void OnFlush(Instant now, ICollection<ReplicaEffect> effects)
    {
        _flushScheduled = false;
        if (IsFollowing)
            ApplySome(_toApply, applied: null, effects);
        if (!IsLeading)
            return;
        AppendUnflushed(now, effects);
        TryCommit(now, effects);
        TryHandOver(now, effects);
    }

    /// <summary>
    /// Everything that has gathered goes into the log, and out, as one batch: one write to each disk, one message to each
    /// replica. While a batch is under way the next one gathers.
    /// </summary>
    private void AppendUnflushed(Instant now, ICollection<ReplicaEffect> effects)
    {
        var expires = MustExpire(now);
        var parcel = ArrivedParcel();
        if (_commit < _log.Last.Sequence || (_unflushed.Count == 0 && parcel is null && !expires))
            return;
        var entries = System.Collections.Immutable.ImmutableArray.CreateBuilder<LogEntry>(_unflushed.Count);
        foreach (var write in _unflushed)
        {
            entries.Add(Append(write.Command, write.Session));
            _inLog.Enqueue((_log.Last.Sequence, write.Token));
        }

        _unflushed.Clear();
        if (parcel is not null)
        {
            entries.Add(parcel.PlaceAt(new Position(Epoch, _log.Last.Sequence + 1)));
            Append(entries[^1]);
            _inLog.Enqueue((_log.Last.Sequence, parcel.Write.Token));
        }

        // Behind the writes: a key that one of them keeps alive stays.
        if (expires)
            entries.AddRange(_map.Expire().Take(_options.BatchEntries).Select(delete => Append(delete, null)));
        Store(entries.DrainToImmutable(), effects);
        SendToAll(now, effects);
    }

    private LogEntry Append(Command command, SessionStamp? session)
    {
        var entry = _writer.Write(new Position(Epoch, _log.Last.Sequence + 1), command, session);
        Append(entry);
        return entry;
    }

    /// <summary>When keys are to be deleted whose time is over: by a primary, at the active site, and as soon as nothing else is under way.</summary>
    private Instant? NextExpiry =>
        Role == ReplicaRole.Primary
        && EnoughHold
        && !_view!.Follows
        && _site is not { IsActive: false }
        && _commit == _log.Last.Sequence
            ? _map.NextExpiry
            : null;

    private bool MustExpire(Instant now) => NextExpiry <= now;

    private void AnswerApplied(LogEntry entry, CommandResult result, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (!_inLog.TryPeek(out var waiting) || waiting.Sequence != entry.Sequence)
            return;
        _inLog.Dequeue();
        RequestOutcome outcome = _view!.Follows
            ? new RequestOutcome.Copied(entry.Position)
            : new RequestOutcome.Written(result, Epoch);
        if (_view!.Follows || (HoldsLease(now) && EnoughHold))
            effects.Add(new ReplicaEffect.Answer(waiting.Token, outcome));
        else
            _withheld.Enqueue((waiting.Token, outcome));
    }

    /// <summary>A step must not rely on a lease that was lost since the last one.</summary>
    private void TakeLease(Instant now, ICollection<ReplicaEffect> effects)
    {
        var lease = _leaseSlot.Current;
        if (ReferenceEquals(lease, _lease))
            return;
        _lease = lease;
        if (!IsLeading || lease.Epoch != Epoch || _handOver is { Released: true })
            return;
        _leaseUntil = lease.HeldUntil;
        if (!HoldsLease(now))
            return;
        AnswerWithheld(now, effects);
        foreach (var read in _readsWithoutLease)
            effects.Add(new ReplicaEffect.Answer(TokenOf(read), Look(read)));
        _readsWithoutLease.Clear();
    }

    private void AnswerWithheld(Instant now, ICollection<ReplicaEffect> effects)
    {
        if (!HoldsLease(now) || !EnoughHold)
            return;
        while (_withheld.TryDequeue(out var answer))
            effects.Add(new ReplicaEffect.Answer(answer.Token, answer.Outcome));
    }

    private void AdmitParked(Instant now, ICollection<ReplicaEffect> effects)
    {
        ReplicaInput[] parked = [.. _parked];
        _parked.Clear();
        foreach (var request in parked)
        {
            if (request is ReplicaInput.Write write)
                OnWrite(write, effects);
            else
                OnRead(request, now, effects);
        }
    }

    /// <summary>Lets go of everything that only a primary has. Clients that wait are told to ask the next primary.</summary>
    private void StepDown(ICollection<ReplicaEffect> effects)
    {
        if (!IsLeading)
            return;
        var waiting = _inLog
            .Select(w => w.Token)
            .Concat(_withheld.Select(w => w.Token))
            .Concat(_unflushed.Select(w => w.Token))
            .Concat(WaitingParcels)
            .Concat(_readsWithoutLease.Select(TokenOf))
            .Concat(_parked.Select(TokenOf));
        foreach (var token in waiting)
            effects.Add(new ReplicaEffect.Answer(token, RequestOutcome.NotPrimary.Instance));
        _inLog.Clear();
        _withheld.Clear();
        _unflushed.Clear();
        _large.Clear();
        _parcel = null;
        _readsWithoutLease.Clear();
        _parked.Clear();
        _followers.Clear();
        _leaseUntil = null;
    }
}
