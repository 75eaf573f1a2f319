using Failover.Core.Sites;
using Failover.Core.Store;
using Failover.Core.Views;

namespace Failover.Core.Replication;

/// <summary>
/// The log as one of two copies. The primary of a site that follows appends what the active site has committed, at the
/// same positions, and replicates it as any primary does. It appends nothing of its own, not even a barrier.
/// </summary>
public sealed partial class Replica
{
    private SiteState? _site;

    /// <summary>This epoch is coming to its end, and this primary will begin the next one.</summary>
    private bool _turning;

    /// <summary>The copy that takes the place of the whole log when the next epoch begins.</summary>
    private ReplicaInput.Adopt? _adopting;

    /// <summary>Whether this epoch must end, because the site has another part to play, the log is to be replaced, or a restore asks for it.</summary>
    private bool MustTurn =>
        _turning || _adopting is not null || (_site is { } site ? !site.Suits(_view!) : _view!.IsBelowFloor);

    private void OnOtherSite(ReplicaInput.BetweenSites input, Instant now, ICollection<ReplicaEffect> effects)
    {
        var outcome = input switch
        {
            _ when Role is not (ReplicaRole.Primary or ReplicaRole.Draining) => RequestOutcome.NotPrimary.Instance,
            ReplicaInput.ReadLog read => Read(read.After, now),
            ReplicaInput.ReadSnapshot when IsOriginal(now) => new RequestOutcome.SnapshotRead(TakeSnapshot()),
            ReplicaInput.Copy copy when Role == ReplicaRole.Primary && Continues(copy) => Append(copy, now, effects),
            ReplicaInput.Adopt adopt when _view!.Follows && _adopting is null && !MustTurn => Await(adopt),
            _ => RequestOutcome.NotPrimary.Instance,
        };
        if (outcome is not null)
            effects.Add(new ReplicaEffect.Answer(input.Token, outcome));
    }

    /// <summary>Whether nobody can know better what the log contains.</summary>
    private bool IsOriginal(Instant now) => !_view!.Follows && SiteState.TermOf(Epoch) > 0 && HoldsLease(now);

    private RequestOutcome Read(Position after, Instant now)
    {
        // Entries that either site wrote before they were a pair may have the same positions and other contents.
        if (SiteState.TermOf(after.Epoch) == 0 || !_log.Agrees(after) || after.Sequence < _log.Start.Sequence)
            return IsOriginal(now) ? RequestOutcome.Parted.Instance : RequestOutcome.NotPrimary.Instance;
        if (after.Sequence >= _commit)
            return new RequestOutcome.LogRead([], _commit);
        var atMost = (int)Math.Min(_options.BatchEntries, _commit - after.Sequence);
        return new RequestOutcome.LogRead(_log.Slice(after.Sequence + 1, atMost, _options.BatchBytes), _commit);
    }

    private bool Continues(ReplicaInput.Copy copy)
    {
        if (!_view!.Follows || MustTurn || copy.Previous != _log.Last || copy.Entries.IsEmpty)
            return false;
        var last = copy.Previous;
        foreach (var entry in copy.Entries)
        {
            if (entry.Sequence != last.Sequence + 1 || entry.Position.Epoch < last.Epoch)
                return false;
            last = entry.Position;
        }

        return true;
    }

    /// <summary>Answered once it is committed here.</summary>
    private RequestOutcome? Append(ReplicaInput.Copy copy, Instant now, ICollection<ReplicaEffect> effects)
    {
        foreach (var entry in copy.Entries)
            Append(entry);
        _inLog.Enqueue((_log.Last.Sequence, copy.Token, new RequestOutcome.Copied(_log.Last)));
        Store(copy.Entries, effects);
        SendToAll(now, effects);
        TryCommit(now, effects);
        return null;
    }

    private RequestOutcome? Await(ReplicaInput.Adopt adopt)
    {
        _adopting = adopt;
        return null;
    }

    /// <summary>Ends what was begun, gives the lease back, and asks for the next epoch: as in a switchover, to itself.</summary>
    private void Turn(Instant now, ICollection<ReplicaEffect> effects)
    {
        if (Role == ReplicaRole.Promoting || _handOver is not null || Released)
            return;
        if (!_turning)
        {
            _turning = true;
            AppendUnflushed(now, effects);
            ParkParcels();
            Become(ReplicaRole.Draining, effects);
        }

        if (_unflushed.Count > 0 || _commit != _log.Last.Sequence)
            return;
        _leaseUntil = null;
        Release(effects);
        effects.Add(
            new ReplicaEffect.Propose(
                new Change.BeginEpoch(_options.Partition, Epoch, Alone: _adopting is not null) { Run = _options.Run }
            )
        );
    }

    /// <summary>It may have happened: then the view that says so is on its way. Otherwise it is asked for again.</summary>
    private void OnTurnFailed(Instant now, ICollection<ReplicaEffect> effects)
    {
        _turning = false;
        Become(ReplicaRole.Primary, effects);
        AdmitParked(now, effects);
    }

    /// <summary>The replicas in sync need not hold the same entries: the active site sends again what the one that leads lacks.</summary>
    private void LeadCopy(Instant now, ICollection<ReplicaEffect> effects)
    {
        _barrier = _log.Last.Sequence;
        foreach (var follower in _followers.Values)
            SendNext(follower, now, effects, confirm: true);
        TryCommit(now, effects);
    }

    /// <summary>The whole copy takes the log's place, now that no other replica is in sync with it.</summary>
    private void AdoptCopy(ICollection<ReplicaEffect> effects)
    {
        if (_adopting is not { } adopt)
            return;
        _adopting = null;
        if (!_view!.Follows || _view.InSync.Length > 1)
        {
            effects.Add(new ReplicaEffect.Answer(adopt.Token, RequestOutcome.NotPrimary.Instance));
            return;
        }

        KeepTail(adopt.Snapshot, effects);
        Restore(adopt.Snapshot, effects);
        effects.Add(new ReplicaEffect.Answer(adopt.Token, new RequestOutcome.Copied(adopt.Snapshot.At)));
    }

    private ReplicaEffect.Answer AtOtherSite(RequestToken token) =>
        new(token, new RequestOutcome.Refused(RefusalKind.StandbySite, $"site {_site!.Active} is active"));
}
