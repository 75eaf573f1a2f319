using Failover.Core.Leases;
using Failover.Core.Store;
using Failover.Core.Views;
using Failover.Core.Voting;

namespace Failover.Core.Replication;

/// <summary>Clients' requests, from their arrival to their answers.</summary>
public sealed partial class Replica
{
    private readonly Queue<ReplicaInput.Write> _unflushed = new();

    /// <summary>Replies that wait for a commit. A logged command has none until it is applied.</summary>
    private readonly Queue<(long Sequence, RequestToken Token, RequestOutcome? Outcome)> _inLog = new();

    /// <summary>Requests that wait until this primary serves: it is being promoted, or hands over.</summary>
    private readonly List<ReplicaInput> _parked = [];

    /// <summary>Answers that wait for the lease, or for enough replicas in sync.</summary>
    private readonly Queue<(RequestToken Token, RequestOutcome Outcome)> _withheld = new();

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
        // The sender may learn of the protocol level first, and will retry.
        if (!IsLeading || (write.Command is Command.Execute or Command.Import && !Executes))
        {
            effects.Add(new ReplicaEffect.Answer(write.Token, RequestOutcome.NotPrimary.Instance));
        }
        else if (_site is { IsActive: false })
        {
            effects.Add(AtOtherSite(write.Token));
        }
        else if (write.Term < Epoch)
        {
            var reason = $"the service's term in epoch {write.Term} is over: the current epoch is {Epoch}";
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
        else if (!Executes && write.Command.AddsData && _map.Size >= _options.MaxMapBytes)
        {
            var reason =
                $"the data uses {_map.Size >> 20} MiB of memory; the limit is {_options.MaxMapBytes >> 20} MiB";
            effects.Add(new ReplicaEffect.Answer(write.Token, new RequestOutcome.Refused(RefusalKind.Full, reason)));
        }
        else
        {
            if (IsLarge(write))
                _large.Enqueue(write);
            else
                _unflushed.Enqueue(write);

            // The commit of the batch in flight starts the next one.
            if (!Executes || _commit == _log.Last.Sequence || IsLarge(write))
                ScheduleFlush(effects);
        }
    }

    private ReplicaEffect.Answer Overloaded(RequestToken token) =>
        new(
            token,
            new RequestOutcome.Refused(RefusalKind.Overloaded, $"{WaitingRequests} requests are already queued")
        );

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
        {
            ApplySome(_toApply, releasesReplies: false, effects);
            RecordHandOver(now, effects);
        }
        if (!IsLeading)
            return;
        AppendUnflushed(now, effects);
        TryCommit(now, effects);
        TryHandOver(now, effects);
    }

    /// <param name="applied">The result of the entry that has just been applied.</param>
    private void ReleaseReplies(Instant now, ICollection<ReplicaEffect> effects, CommandResult? applied = null)
    {
        while (_inLog.TryPeek(out var waiting) && waiting.Sequence <= _commit)
        {
            _inLog.Dequeue();
            var outcome = waiting.Outcome ?? new RequestOutcome.Written(applied ?? CommandResult.None.Instance, Epoch);
            if (_view!.Follows || (HoldsLease(now) && EnoughHold))
                effects.Add(new ReplicaEffect.Answer(waiting.Token, outcome));
            else
                _withheld.Enqueue((waiting.Token, outcome));
        }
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
            Serve(read, Time, effects);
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
        if (_unflushed.Count > 0)
            ScheduleFlush(effects);
        foreach (var request in parked)
        {
            if (request is ReplicaInput.Write { Command.IsRead: false } write)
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
            .Concat(_readsAwaitingStamp.Select(waiting => TokenOf(waiting.Read)))
            .Concat(_parked.Select(TokenOf));
        foreach (var token in waiting)
            effects.Add(new ReplicaEffect.Answer(token, RequestOutcome.NotPrimary.Instance));
        _inLog.Clear();
        _withheld.Clear();
        _unflushed.Clear();
        _large.Clear();
        _parcel = null;
        if (!Mutant.KeepDeposedScript)
            _detached = null;
        _readsAwaitingStamp.Clear();
        _readsWithoutLease.Clear();
        _parked.Clear();
        _followers.Clear();
        _leaseUntil = null;
    }
}
