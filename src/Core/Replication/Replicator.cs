namespace Failover.Core.Replication;

/// <summary>Sends each follower the entries or the snapshot that it lacks, one message at a time, and times its replies.</summary>
internal sealed class Replicator(ReplicaContext context, FollowerSet followers, ChunkSender chunks)
{
    /// <summary>A follower catches up only if a message holds more than the primary executes in one round trip.</summary>
    public const int BatchesPerMessage = 4;

    private readonly ReplicaData _data = context.Data;
    private readonly ReplicatedLog _log = context.Log;
    private readonly ReplicaTimeouts _timeouts = context.Timeouts;

    public Instant? NextDeadline
    {
        get
        {
            Instant? next = null;
            foreach (var follower in followers)
            {
                if (IsTimed(follower))
                    next = Instant.Earliest(next, NextProbe(follower));
                next = Instant.Earliest(next, chunks.DeadlineOf(follower));
            }

            return next;
        }
    }

    /// <summary>The size of the snapshots that are being sent, and of their parts in flight.</summary>
    public (long Map, long Parts) SnapshotBytes
    {
        get
        {
            var (map, parts) = (0L, 0L);
            foreach (var follower in followers)
            {
                if (follower.Snapshot is { } snapshot)
                    (map, parts) = (map + snapshot.Size, parts + snapshot.CurrentBytes);
            }

            return (map, parts);
        }
    }

    private Instant Now => context.Now;

    public void SendToAll(bool confirm = false)
    {
        foreach (var follower in followers)
            SendNext(follower, confirm);
    }

    /// <summary>Sends what the follower lacks, unless a message to it is in flight.</summary>
    /// <param name="confirm">Asks for an acknowledgement even if the follower lacks nothing.</param>
    public void SendNext(Follower follower, bool confirm = false)
    {
        if (follower.Progress != Progress.Idle)
            return;
        if (NeedsSnapshot(follower))
        {
            SendSnapshot(follower);
            return;
        }

        var isBehind = follower.Next <= _log.Last.Sequence;
        if (!isBehind && !confirm && follower.CommitSent == _data.Commit)
            return;
        var previous = _log.PositionAt(follower.Next - 1);
        if (chunks.TrySendPosition(follower, previous))
            return;

        var max = Math.Min(BatchesPerMessage * context.Options.BatchEntries, chunks.EntriesBefore(follower));
        var entries = isBehind ? _log.Slice(follower.Next, max, BatchesPerMessage * context.Options.BatchBytes) : [];
        Send(follower, previous, entries, confirm);
        follower.Sent(previous.Sequence + entries.Length, entries.Sum(e => (long)e.Size), Now);
        if (isBehind || confirm)
            follower.Await(Progress.Replicating, previous.Sequence + entries.Length, Now);
    }

    /// <returns>The follower; null if its acknowledgements do not count.</returns>
    public Follower? OnAck(ReplicaMessage.Ack ack)
    {
        if (followers.Find(ack.From) is not { Progress: not Progress.Superseded } follower)
            return null;
        Invariant.Holds(ack.Through <= _log.Last.Sequence);
        if (follower.DelayOf(ack, Now) is { } delay)
            followers.OnStored(follower, delay);
        follower.OnAck(ack, Now);
        if (follower.Counts)
            context.Memory.Pacer.Pause(ack.Pause, Now);
        return follower;
    }

    public void OnAttach(ReplicaMessage.Attach attach)
    {
        var follower = followers.Attach(attach.From);

        // The chunks that an earlier process received are gone.
        follower.Chunks = null;

        // A delayed message from a replica whose data is gone.
        if (follower.Progress == Progress.Superseded)
            return;

        // A snapshot is in flight, and the timer resends its parts.
        if (follower.Progress == Progress.Snapshot && attach.Last == Position.Zero)
            return;
        var shared = _log.SharedWith(attach.Epochs, attach.Last);
        follower.OnAttach(attach.Run, shared.Sequence, Now);
        var mayContradict = attach.Last != shared && context.View.MayBeUnclean(shared.Epoch, context.Epoch);
        follower.DivergedAt = mayContradict ? shared.Sequence : null;

        // What it lacks may still be in flight.
        if (follower.Progress == Progress.Replicating && attach.Last == shared && follower.Next == shared.Sequence + 1)
        {
            follower.SilentSince = Now;
            Probe(follower);
            return;
        }

        follower.Snapshot = null;
        follower.Progress = Progress.Idle;
        follower.Next = shared.Sequence + 1;
        SendNext(follower, confirm: true);
    }

    public void OnSnapshotAck(ReplicaMessage.SnapshotAck ack)
    {
        if (followers.Find(ack.From) is not { } follower)
        {
            // The parts are meant for an earlier replica on that node. While they arrive, this one does not attach.
            foreach (var stale in followers.On(ack.From.Node).Where(f => !f.Counts))
                followers.Forget(stale);
            return;
        }

        if (follower.Snapshot is not { } snapshot || snapshot.At != ack.At || snapshot.Current.Index != ack.Index)
            return;
        follower.SilentSince = follower.SentAt = Now;
        if (snapshot.Current.Final)
        {
            // The follower acknowledges the whole snapshot once it is stored.
            follower.Snapshot = null;
            follower.Progress = Progress.Installing;
            follower.Next = snapshot.At.Sequence + 1;
            return;
        }

        if (!snapshot.TryAdvance())
        {
            context.Note($"restarts the snapshot for {ack.From.Node}, because the node needed its memory");
            follower.Snapshot = null;
        }

        SendSnapshot(follower);
    }

    public void OnDeadline()
    {
        foreach (var follower in followers.All.ToArray())
        {
            chunks.OnDeadline(follower);
            if (IsTimed(follower))
                CheckTimeouts(follower);
        }

        followers.EvictRetained();
    }

    private static bool IsTimed(Follower follower) => !follower.Removing && follower.Progress != Progress.Superseded;

    /// <summary>Probing resends a snapshot part, so the part is first given time to arrive.</summary>
    private Instant NextProbe(Follower follower) =>
        follower.SentAt
        + (
            !follower.IsAwaited || follower is { IsRetained: true, GivenUp: true } ? _timeouts.KeepAlive
            : follower.Progress == Progress.Snapshot ? _timeouts.Reply + follower.TransferTime
            : _timeouts.Reply
        );

    private void CheckTimeouts(Follower follower)
    {
        var (node, timeout) = (follower.Id.Node, _timeouts.For(follower));
        if (follower is { IsRetained: true, GivenUp: true })
        {
            ProbeIfDue(follower);
        }
        else if (follower.IsAwaited && Now - follower.SilentSince >= timeout)
        {
            followers.OnTimeout(follower, $"{node} did not respond for {timeout.TotalMilliseconds:0} ms");
        }
        else if (follower.Counts && follower.Match < follower.SentThrough && Now - follower.AdvancedAt >= timeout)
        {
            // It responds, but cannot read the entries or keeps asking for the same ones.
            follower.StuckAt = follower.Match;
            var reason = $"{node} is not accepting entries after {follower.Match}";
            if (followers.MayEvict(follower))
                context.Note($"{reason}: writes continue without it");
            followers.OnTimeout(follower, reason);
        }
        else
        {
            ProbeIfDue(follower);
        }
    }

    private void ProbeIfDue(Follower follower)
    {
        if (Now < NextProbe(follower))
            return;
        if (follower.IsAwaited)
            Probe(follower);
        else
            SendNext(follower, confirm: true);
    }

    /// <summary>
    /// Asks the follower what it has; whatever its reply omits was lost. Resending entries that may still be in flight would
    /// congest a slow link.
    /// </summary>
    private void Probe(Follower follower)
    {
        if (NeedsSnapshot(follower))
        {
            var silentSince = follower.SilentSince;
            SendSnapshot(follower);
            follower.SilentSince = silentSince;
            return;
        }

        Send(follower, _log.PositionAt(follower.Next - 1), [], confirm: true);
        follower.IsProbed = true;
    }

    private bool NeedsSnapshot(Follower follower) =>
        follower.Snapshot is not null || follower.Next - 1 < _log.Start.Sequence;

    private void Send(Follower follower, Position previous, ImmutableArray<LogEntry> entries, bool confirm)
    {
        var hasClock = _data.Clock.IsSynchronized && context.Role != ReplicaRole.Promoting;
        context.Send(
            follower.Id.Node,
            new ReplicaMessage.Replicate(context.Epoch, previous, entries, _data.Commit, confirm)
            {
                For = follower.Run,
                Clock = hasClock ? _data.Clock.Read(_data.Entries, Now) : 0,
            }
        );
        (follower.CommitSent, follower.SentAt) = (_data.Commit, Now);
    }

    private void SendSnapshot(Follower follower)
    {
        // The follower keeps attaching until there is memory for its transfer. Only one that commits do not wait for is deferred.
        if (
            follower is { Snapshot: null, Counts: false, IsAwaited: false }
            && !context.Memory.MayStartTransfer(SnapshotBytes.Map)
        )
        {
            follower.SentAt = Now;
            return;
        }

        var snapshot = follower.Snapshot ??= new(context.Epoch, _data.TakeSnapshot(isRevocable: true), context.Options);
        context.Send(follower.Id.Node, snapshot.Current);
        follower.BytesInFlight = snapshot.CurrentBytes;
        follower.Await(Progress.Snapshot, snapshot.At.Sequence, Now);
    }
}
