namespace Failover.Core.Replication;

/// <summary>
/// Transfers large writes before they are logged. Entries commit in order, so a large one would block all later writes during its
/// transfer. Instead it is sent in chunks, one write at a time, and enters the log when the followers have it.
/// </summary>
internal sealed class ChunkSender(ReplicaContext context, PendingRequests requests, FollowerSet followers)
{
    /// <summary>How long a write may hold up later ones. It is the time that two chunks take at 100 Mbit/s.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>Kept until it is committed.</summary>
    private ChunkedEntry? _entry;
    private long _lastId;

    public bool IsIdle => _entry is null && requests.LargeWrites.Count == 0;

    public bool AwaitsCommit => _entry is not null && !(_entry.At?.Sequence <= context.Data.Commit);

    /// <summary>The entry that the followers have, and that needs only its position; null if there is none.</summary>
    private ChunkedEntry? Transferred =>
        _entry is { At: null } entry && !followers.All.Any(follower => IsAwaited(entry, follower)) ? entry : null;

    public bool IsLarge(ReplicaInput.Write write) =>
        write.Command.Size > 2 * context.Options.PartBytes && !IsQuickToSend(write.Command.Size) && !IsAnswered(write);

    /// <summary>Starts the next transfer, or extends the current one to further followers.</summary>
    /// <returns>Whether an entry is ready for the log.</returns>
    public bool SendNext()
    {
        if (!AwaitsCommit)
            _entry = null;
        while (requests.LargeWrites.TryPeek(out var retry) && IsAnswered(retry))
        {
            requests.Writes.Enqueue(requests.LargeWrites.Dequeue());
            context.ScheduleFlush();
        }

        if (_entry is null && requests.LargeWrites.Count > 0)
        {
            _entry = new ChunkedEntry(++_lastId, requests.LargeWrites.Dequeue());
            requests.InTransfer.Enqueue(_entry.Write);
        }

        if (_entry is not { At: null } entry)
            return false;
        foreach (var follower in followers)
        {
            if (IsAwaited(entry, follower) && ProgressOf(entry, follower) is null)
                SendChunk(entry, follower, follower.Chunks = new ChunkProgress(entry.Id, context.Now));
        }

        return Transferred is not null;
    }

    /// <summary>Queues the transferred write for execution.</summary>
    public void QueueTransferred()
    {
        if (_entry is not { IsQueued: false } || Transferred is not { } entry)
            return;
        entry.IsQueued = true;
        requests.Writes.Enqueue(requests.InTransfer.Dequeue());
    }

    /// <param name="first">The index of the write's first entry in the batch, if it has any.</param>
    public void OnExecuted(ReplicaInput.Write write, List<LogEntry> batch, int first)
    {
        if (first == batch.Count)
            OnDropped(write);
        else if (ReferenceEquals(write, _entry?.Write))
            _entry.PlaceAs(batch.Skip(first).MaxBy(entry => entry.Size));
    }

    /// <summary>The write will not enter the log.</summary>
    public void OnDropped(ReplicaInput.Write write)
    {
        if (ReferenceEquals(write, _entry?.Write))
            _entry = null;
    }

    /// <summary>A draining primary admits nothing new, including writes that are not queued for execution yet.</summary>
    public void ParkWrites()
    {
        if (requests.InTransfer.Count > 0)
            _entry = null;
        foreach (var write in requests.InTransfer.TakeAll().Concat(requests.LargeWrites.TakeAll()))
            requests.Parked.Enqueue(write);
    }

    public void OnChunkAck(ReplicaMessage.PartTaken ack)
    {
        if (
            _entry is not { At: null } entry
            || entry.Id != ack.TransferId
            || followers.Find(ack.From) is not { } follower
            || ProgressOf(entry, follower) is not { } progress
        )
            return;
        if (ack.Held > progress.Received)
        {
            if (!progress.IsProbed)
                follower.MeasureBandwidth(ack.Held - progress.Received, context.Now - progress.SentAt);
            progress.AdvancedAt = context.Now;
        }
        else if (!progress.IsProbed)
        {
            return; // The reply to a duplicate.
        }

        (progress.Received, progress.InFlight) = (ack.Held, 0);
        if (!HasAll(entry, follower))
            SendChunk(entry, follower, progress);
    }

    public Instant? DeadlineOf(Follower follower) =>
        _entry is { At: null } entry
        && !follower.Removing
        && ProgressOf(entry, follower) is { GivenUp: false, InFlight: > 0 } progress
            ? progress.SentAt + context.Timeouts.Reply + follower.TimeFor(progress.InFlight)
            : null;

    /// <summary>A late chunk may still be in flight, so it is not sent again. The follower is asked how much it has.</summary>
    public void OnDeadline(Follower follower)
    {
        if (!(DeadlineOf(follower) <= context.Now) || _entry is not { } entry || follower.Chunks is not { } progress)
            return;
        if (context.Now - progress.AdvancedAt >= context.Timeouts.For(follower))
        {
            progress.GivenUp = true;
            return;
        }

        (progress.SentAt, progress.IsProbed) = (context.Now, true);
        Send(entry, follower, progress.Received, chunk: default);
    }

    /// <summary>Sends only the position of the chunked entry, if the follower has its content and needs it next.</summary>
    public bool TrySendPosition(Follower follower, Position previous)
    {
        if (_entry is not { At: { } at } entry || at.Sequence != follower.Next || !HasAll(entry, follower))
            return false;
        var commit = context.Data.Commit;
        context.Send(
            follower.Id.Node,
            new ReplicaMessage.Placed(context.Epoch, previous, at, entry.Id, new(entry.Rest), commit)
        );
        follower.CommitSent = commit;
        follower.Sent(at.Sequence, entry.Rest.Length, context.Now);
        follower.Await(Progress.Replicating, at.Sequence, context.Now);
        return true;
    }

    /// <summary>How many entries the follower can be sent without receiving the chunked one a second time.</summary>
    public int EntriesBefore(Follower follower) =>
        _entry is { At: { } at } entry && at.Sequence > follower.Next && HasAll(entry, follower)
            ? (int)(at.Sequence - follower.Next)
            : int.MaxValue;

    /// <returns>Null if the follower was sent nothing of this entry.</returns>
    private static ChunkProgress? ProgressOf(ChunkedEntry entry, Follower follower) =>
        follower.Chunks is { } progress && progress.Entry == entry.Id ? progress : null;

    private static bool HasAll(ChunkedEntry entry, Follower follower) =>
        ProgressOf(entry, follower)?.Received == entry.Content.Length;

    /// <summary>Whether the entry enters the log only when this follower has it. Other followers get it like any entry.</summary>
    private static bool IsAwaited(ChunkedEntry entry, Follower follower) =>
        follower is { Counts: true, Removing: false, Progress: Progress.Idle or Progress.Replicating }
        && ProgressOf(entry, follower) is not { GivenUp: true }
        && !HasAll(entry, follower);

    /// <summary>On fast links, chunks would only add round trips.</summary>
    private bool IsQuickToSend(int bytes) =>
        bytes <= 2 * context.Options.BatchBytes
        && followers.All.Where(follower => follower.Counts).Min(follower => (double?)follower.MeasuredBytesPerSecond)
            * MaxDelay.TotalSeconds
            >= bytes;

    /// <summary>A retry whose result is known logs nothing. Transferring it again would delay other writes until they retry too.</summary>
    private bool IsAnswered(ReplicaInput.Write write) =>
        write.Session is { } session && context.Data.Sessions.MayHaveExecuted(session);

    private void SendChunk(ChunkedEntry entry, Follower follower, ChunkProgress progress)
    {
        var rest = entry.Content[progress.Received..];
        var chunk = rest[..Math.Min(rest.Length, context.Options.PartBytes)];
        (progress.InFlight, progress.SentAt, progress.IsProbed) = (chunk.Length, context.Now, false);
        Send(entry, follower, progress.Received, chunk);
    }

    private void Send(ChunkedEntry entry, Follower follower, int offset, ReadOnlyMemory<byte> chunk) =>
        context.Send(
            follower.Id.Node,
            new ReplicaMessage.Part(context.Epoch, entry.Id, entry.Content.Length, offset, new(chunk))
        );
}
