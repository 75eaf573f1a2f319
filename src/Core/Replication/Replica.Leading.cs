using Failover.Core.Store;
using Failover.Core.Views;

namespace Failover.Core.Replication;

/// <summary>The primary's part: it replicates and commits.</summary>
public sealed partial class Replica
{
    private readonly Dictionary<ReplicaId, Follower> _followers = [];
    private Instant _promotedAt;
    private long _barrier;

    private void Lead(Instant now, ICollection<ReplicaEffect> effects)
    {
        _promotedAt = now;
        IsUnconfirmed = false;
        _leaseUntil = null;
        Become(ReplicaRole.Promoting, effects);
        AdoptCopy(effects);

        // The tail an older primary left behind is kept: some of it may have been acknowledged. The barrier makes it count.
        var barrier = new LogEntry(new Position(Epoch, _log.Last.Sequence + 1), Command.Barrier.Instance);
        _barrier = barrier.Sequence;
        foreach (var replica in _view!.InSync)
        {
            if (replica != _options.Self)
                _followers.Add(replica, NewFollower(replica, barrier.Sequence));
        }

        if (_view.Follows)
        {
            LeadCopy(now, effects);
            return;
        }

        Append(barrier);
        Store([barrier], effects);
        if (Mutant.NoBarrier)
            StartServing(now, effects);
        SendToAll(now, effects);
        TryCommit(now, effects);
    }

    private Follower NewFollower(ReplicaId replica, long next = 0) =>
        new(replica, _options.LinkBytesPerSecond) { InSync = _view!.Contains(replica), Next = next };

    private void OnInSyncChanged(Instant now, ICollection<ReplicaEffect> effects)
    {
        foreach (var follower in _followers.Values)
        {
            follower.InSync = _view!.Contains(follower.Id);
            if (!follower.InSync)
                follower.Removing = false;
            if (follower.Admission == Admission.Awaited && !IsPlaced(follower))
                follower.Admission = Admission.None;
            // A retried proposal to add it can commit after its removal, and no timeout applies to a replica whose data is gone.
            if (follower is { InSync: true, Progress: Progress.Superseded })
                Remove(follower, $"{follower.Id.Node} lost its data", effects);
        }

        foreach (var gone in _followers.Values.Where(IsObsolete).ToArray())
            _followers.Remove(gone.Id);
        TryCommit(now, effects);
        AnswerWithheld(now, effects);
        TryHandOver(now, effects);
    }

    private void SendToAll(Instant now, ICollection<ReplicaEffect> effects)
    {
        foreach (var follower in _followers.Values)
            SendNext(follower, now, effects);
    }

    /// <summary>Sends what the follower lacks, if nothing is under way to it.</summary>
    private void SendNext(Follower follower, Instant now, ICollection<ReplicaEffect> effects, bool confirm = false)
    {
        if (follower.Progress != Progress.Idle)
            return;
        if (follower.Snapshot is not null || !CanStream(follower))
        {
            SendSnapshot(follower, now, effects);
            return;
        }

        var behind = follower.Next <= _log.Last.Sequence;
        if (!behind && !confirm && follower.CommitTold == _commit)
            return;
        var previous = _log.PositionAt(follower.Next - 1);
        if (SendPlace(follower, previous, now, effects))
            return;

        // A follower catches up only if a message holds more than the primary executes in one round trip.
        var batches = Executes ? 4 : 1;
        var most = Math.Min(batches * _options.BatchEntries, EntriesBeforeParcel(follower));
        var entries = behind ? _log.Slice(follower.Next, most, batches * _options.BatchBytes) : [];
        effects.Add(
            new ReplicaEffect.Send(
                follower.Id.Node,
                new ReplicaMessage.Replicate(Epoch, previous, entries, _commit, confirm)
                {
                    For = follower.Run,
                    Clock = ClockReading,
                }
            )
        );
        follower.CommitTold = _commit;
        follower.SentAt = now;
        follower.Owe(previous.Sequence + entries.Length, entries.Sum(e => (long)e.Size), now);
        if (behind || confirm)
            Await(follower, Progress.Replicating, previous.Sequence + entries.Length, now);
    }

    private bool CanStream(Follower follower) => follower.Next - 1 >= _log.Start.Sequence;

    private static void Await(Follower follower, Progress progress, long through, Instant now)
    {
        follower.Progress = progress;
        follower.Asked = false;
        follower.AwaitedThrough = through;
        follower.SentAt = now;
        follower.SilentSince = now;
    }

    private void SendSnapshot(Follower follower, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (follower.Snapshot is null)
        {
            follower.Snapshot = new OutgoingSnapshot(Epoch, TakeSnapshot(), _options.BatchBytes);
            follower.Snapshot.Advance();
        }

        effects.Add(new ReplicaEffect.Send(follower.Id.Node, follower.Snapshot.Current));
        follower.UnderWay = follower.Snapshot.CurrentBytes;
        Await(follower, Progress.Snapshot, follower.Snapshot.At.Sequence, now);
    }

    private void OnSnapshotAck(ReplicaMessage.SnapshotAck ack, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (!_followers.TryGetValue(ack.From, out var follower))
        {
            // The parts are meant for an earlier replica on that node. While they arrive, this one does not attach.
            foreach (var stale in _followers.Values.Where(f => f.Id.Node == ack.From.Node && !f.Counts).ToArray())
                _followers.Remove(stale.Id);
            return;
        }

        if (follower.Snapshot is not { } snapshot)
            return;
        if (snapshot.At != ack.At || snapshot.Current.Index != ack.Index)
            return;
        follower.SilentSince = now;
        follower.SentAt = now;
        if (snapshot.Current.Final)
        {
            // The acknowledgement of the whole comes as soon as it is stored; until then the follower is awaited.
            follower.Snapshot = null;
            follower.Progress = Progress.Installing;
            follower.Next = snapshot.At.Sequence + 1;
            return;
        }

        snapshot.Advance();
        SendSnapshot(follower, now, effects);
    }

    private void OnAttach(ReplicaMessage.Attach attach, Instant now, ICollection<ReplicaEffect> effects)
    {
        DropOlderDataOf(attach.From, effects);
        if (!_followers.TryGetValue(attach.From, out var follower))
        {
            follower = NewFollower(attach.From);
            _followers.Add(attach.From, follower);
        }

        // Parts that an earlier run of its process got are gone.
        follower.Delivery = null;
        follower.TakesParts = attach.TakesParts;

        // A late word of a replica whose data is gone.
        if (follower.Progress == Progress.Superseded)
            return;
        // Asked again while a snapshot is under way: the resend timer serves it.
        if (follower.Progress == Progress.Snapshot && attach.Last == Position.Zero)
            return;
        var shared = _log.SharedWith(attach.Epochs, attach.Last);
        follower.RunsAs(attach.Run, now);
        follower.StartsFrom(shared.Sequence, now);
        // Impatient: what it lacks may be under way.
        if (follower.Progress == Progress.Replicating && attach.Last == shared && follower.Next == shared.Sequence + 1)
        {
            follower.SilentSince = now;
            AskAgain(follower, now, effects);
            return;
        }

        follower.Snapshot = null;
        follower.Progress = Progress.Idle;
        follower.Next = shared.Sequence + 1;
        SendNext(follower, now, effects, confirm: true);
    }

    /// <summary>A node that comes with new data has lost the data that its older replica stood for.</summary>
    private void DropOlderDataOf(ReplicaId replica, ICollection<ReplicaEffect> effects)
    {
        foreach (var older in _followers.Values.Where(f => f.Id.Node == replica.Node && f.Id != replica).ToArray())
        {
            older.Snapshot = null;
            older.Progress = Progress.Superseded;
            if (older.Registered)
                Remove(older, $"{replica.Node} lost its data", effects);
            else
                _followers.Remove(older.Id);
        }
    }

    private void OnAck(ReplicaMessage.Ack ack, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (!_followers.TryGetValue(ack.From, out var follower) || follower.Progress == Progress.Superseded)
            return;
        Invariant.Holds(ack.Through <= _log.Last.Sequence);
        if (ack.Through >= follower.AwaitedThrough && follower is { Progress: Progress.Replicating, Asked: false })
            follower.Carried(follower.UnderWay, now - follower.SentAt);
        // It answers, so it is supplied, and will not ask to come back: the answer itself has to bring it back.
        follower.GivenUp = false;
        // The answer to an earlier copy must not start a second conversation: each would go on sending the same again.
        if (ack.Through >= follower.AwaitedThrough || (follower.Asked && follower.Progress == Progress.Replicating))
            follower.Progress = Progress.Idle;
        else if (follower.Progress == Progress.Installing)
            follower.Progress = Progress.Replicating;
        follower.Asked = false;
        follower.SilentSince = now;
        follower.RunsAs(ack.Run, now);
        follower.PlacedAt = Math.Max(follower.PlacedAt, ack.PlacedAt);
        follower.Holds(ack.Through, now);
        follower.Next = Math.Max(follower.Next, ack.Through + 1);
        TryCommit(now, effects);
        TryAdd(follower, effects);
        SendNext(follower, now, effects);
        TryHandOver(now, effects);
    }

    /// <summary>Commits what every replica that counts holds. Older entries commit only behind this epoch's barrier (Raft §5.4.2).</summary>
    private void TryCommit(Instant now, ICollection<ReplicaEffect> effects)
    {
        if (Role == ReplicaRole.Promoting && AwaitsWallTime)
            return;

        var held = Held();

        // A copy begins to lead without a barrier: there may be nothing to commit.
        if (held < _barrier || (held <= _commit && !(Role == ReplicaRole.Promoting && _view!.Follows)))
            return;
        ApplySome(held, releasesReplies: true, effects);
        if (Role == ReplicaRole.Promoting && _commit >= _barrier)
            StartServing(now, effects);
        ResumeReads(now, effects);
        AppendUnflushed(now, effects);
        foreach (var follower in _followers.Values)
        {
            TryAdd(follower, effects);
            SendNext(follower, now, effects);
        }
    }

    /// <summary>The last sequence that this replica and every follower that counts have stored.</summary>
    private long Held()
    {
        var held = _persisted.Sequence;
        foreach (var follower in _followers.Values)
        {
            if (follower.Counts && !Mutant.AckBeforeStandby)
                held = Math.Min(held, follower.Match);
        }

        return held;
    }

    private void StartServing(Instant now, ICollection<ReplicaEffect> effects)
    {
        StartClock(now);
        Become(ReplicaRole.Primary, effects);
        effects.Add(new ReplicaEffect.Serving(Epoch, now - _promotedAt));
        AdmitParked(now, effects);
    }
}
