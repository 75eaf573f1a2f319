using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>Linearizable reads. They see the committed map under the lease, and do not wait for the batch in flight.</summary>
/// <remarks>
/// A read that finds a key expired since the last committed stamp waits for the next stamp. Otherwise the key could come
/// back: the batch in flight may have renewed it in time, and the next primary's clock may be slightly behind.
/// </remarks>
public sealed partial class Replica
{
    private const int MaxRenderedBytes = 256 * 1024;
    private const int MaxRenderedRecords = 4096;

    private readonly List<ReplicaInput> _readsWithoutLease = [];
    private readonly Queue<(ReplicaInput Read, long Time)> _readsAwaitingStamp = new();

    /// <summary>Executes a read without a step, if it needs no waiting.</summary>
    /// <returns>Null if it must be submitted as an input.</returns>
    internal RequestOutcome? TryRead(Command read, Instant now)
    {
        var lease = _leaseSlot.Current;
        if (
            Role != ReplicaRole.Primary
            || _site is { IsActive: false }
            || !Executes
            || lease.Epoch != Epoch
            || !(now < lease.HeldUntil || Mutant.ShortcutWithoutLease)
        )
            return null;
        Now = now;
        var outcome = Execute(read, Time);
        return _batch.Keys.DependsOnTime ? null : outcome;
    }

    /// <param name="isStamped">A time after the read's arrival is committed, so the read can use that time.</param>
    private void OnRead(ReplicaInput input, Instant now, ICollection<ReplicaEffect> effects, bool isStamped = false)
    {
        if (!IsLeading || (input is ReplicaInput.Write && !Executes))
            effects.Add(new ReplicaEffect.Answer(TokenOf(input), RequestOutcome.NotPrimary.Instance));
        else if (_site is { IsActive: false })
            effects.Add(AtOtherSite(TokenOf(input)));
        else if (Role == ReplicaRole.Primary && (HoldsLease(now) || Mutant.StaleRead))
            Serve(input, isStamped || Mutant.ReadExpired ? _map.Entries.Time : Time, effects);
        else if (WaitingRequests >= _options.MaxWaiting)
            effects.Add(Overloaded(TokenOf(input)));
        else if (Role == ReplicaRole.Primary)
            _readsWithoutLease.Add(input);
        else
            _parked.Add(input);
    }

    private void Serve(ReplicaInput input, long time, ICollection<ReplicaEffect> effects)
    {
        var map = _map.Entries;
        var outcome = input switch
        {
            ReplicaInput.Write request => Execute(request.Command, time),
            ReplicaInput.Read read => ReadKey(read.Key, time),
            _ => new RequestOutcome.ReadMany(map.At(time)),
        };
        var dependsOnTime = input switch
        {
            ReplicaInput.Write when outcome is not null => _batch.Keys.DependsOnTime,
            ReplicaInput.Read read => map.ItemOf(read.Key) is var item
                && item.IsExpiredAt(time)
                && !item.IsExpiredAt(map.Time),
            _ => time > map.Time && map.EarliestDeadline < time,
        };

        if (dependsOnTime && !MayStamp)
        {
            // This primary is giving up its epoch, and appends nothing more.
            _parked.Add(input);
        }
        else if (dependsOnTime && !Mutant.ExpireUnstamped)
        {
            _readsAwaitingStamp.Enqueue((input, time));
            ScheduleFlush(effects);
        }
        else if (outcome is null)
        {
            Detach((ReplicaInput.Write)input, time, effects);
        }
        else
        {
            effects.Add(new ReplicaEffect.Answer(TokenOf(input), outcome));
        }
    }

    private RequestOutcome? Execute(Command read, long time)
    {
        Open(_batch, _map.Entries, time);
        Executor?.BeginTurn();
        return _batch.Run(read, session: null, Executor);
    }

    /// <summary>
    /// A large collection is returned as a map with one key, which travels in parts and is rendered as JSON by the caller,
    /// off the event loop. The empty key is exempt, because health probes read it.
    /// </summary>
    internal RequestOutcome ReadKey(Bytes key, long time)
    {
        if (
            time == 0
            || key.Length == 0
            || _map.Entries.ItemOf(key)
                is not { Value.Collection: { Size: > MaxRenderedBytes } or { Records: > MaxRenderedRecords } } item
        )
            return new RequestOutcome.ReadOne(Find(key, time));
        var single = new StoredMap { Time = time };
        single.Set(item);
        return new RequestOutcome.ReadMany(single);
    }

    private StoredValue? Find(Bytes key, long time) =>
        time == 0 ? _map.Find(key) : _map.Entries.Find(key, time) ?? KeyList.Answer(key, _map.Entries);

    private void OnDetachedRead(DetachedRequest read, ICollection<ReplicaEffect> effects) =>
        effects.Add(
            new ReplicaEffect.Answer(
                read.Request.Token,
                read.Outcome is RequestOutcome.Written done && done.Epoch == Epoch && HoldsLease(Now)
                    ? done
                    : RequestOutcome.NotPrimary.Instance
            )
        );

    private void ResumeReads(Instant now, ICollection<ReplicaEffect> effects)
    {
        while (_readsAwaitingStamp.TryPeek(out var next) && (next.Time <= _map.Entries.Time || !MayStamp))
            OnRead(_readsAwaitingStamp.Dequeue().Read, now, effects, isStamped: next.Time <= _map.Entries.Time);
    }
}
