namespace Failover.Core.Replication;

/// <summary>What the primary is sending to a follower. One message is in flight at a time.</summary>
internal enum Progress
{
    /// <summary>Nothing is in flight.</summary>
    Idle,

    /// <summary>Entries or a probe are in flight.</summary>
    Replicating,

    /// <summary>A part of a snapshot is in flight.</summary>
    Snapshot,

    /// <summary>It has the whole snapshot, and is writing it to disk.</summary>
    Installing,

    /// <summary>Its node restarted with different data. Nothing is sent to it, and its messages are ignored.</summary>
    Superseded,
}

/// <summary>The steps by which a follower enters the in-sync set.</summary>
internal enum Admission
{
    None,

    /// <summary>Commits wait for it, so that it can catch up with them. Nothing has been proposed yet.</summary>
    Awaited,

    /// <summary>Its addition has been proposed, and commits have waited for it since.</summary>
    Proposed,
}

/// <summary>The primary's record of one other replica.</summary>
/// <param name="id">The replica.</param>
/// <param name="bytesPerSecond">The highest bandwidth that is assumed for its link.</param>
internal sealed class Follower(ReplicaId id, long bytesPerSecond)
{
    /// <summary>Smaller messages measure the round trip, not the bandwidth.</summary>
    private const int MinBandwidthSample = 32 * 1024;

    private double _bytesPerSecond = bytesPerSecond;

    /// <summary>The last entry in flight. A lower acknowledgement belongs to an earlier message.</summary>
    private long _awaitedThrough;
    private Instant _awaitedSince;

    /// <summary>The entries in flight were not all sent before, so the reply to an earlier message cannot acknowledge them.</summary>
    private bool _hasNewEntries;

    public ReplicaId Id => id;

    /// <summary>The incarnation that <see cref="Match"/> applies to; default until the follower has replied.</summary>
    public Incarnation Run { get; private set; }

    /// <summary>The newest placement under which it has acknowledged.</summary>
    public long PlacedAt { get; private set; }

    /// <summary>The view lists it as in sync.</summary>
    public bool InSync { get; set; }

    public Admission Admission { get; set; }

    /// <summary>Its removal from the in-sync set has been proposed.</summary>
    public bool Removing { get; set; }

    /// <summary>It has exited or timed out. Nothing is expected of it until it responds again.</summary>
    public bool GivenUp { get; set; }

    /// <summary>The reason for the last give-up.</summary>
    public string Failure { get; set; } = "";

    /// <summary>The last give-up was due to a timeout, which a broken link at either end can cause.</summary>
    public bool HasTimedOut { get; set; }

    public bool IsUnresponsive => GivenUp || StuckAt is not null;

    /// <summary>It is unresponsive, but stays in the in-sync set. Nothing commits meanwhile, so it remains eligible for promotion.</summary>
    public bool IsRetained => InSync && !Removing && IsUnresponsive;

    /// <summary>Where its log diverged from this one in an unclean epoch; null if it did not.</summary>
    public long? DivergedAt { get; set; }

    /// <summary>It may hold committed entries that the primary lacks. It then responds only once it has left the in-sync set.</summary>
    public bool MayContradict => DivergedAt >= Match;

    public Progress Progress { get; set; }

    /// <summary>The register may list it as in sync, so only a committed removal takes it out.</summary>
    public bool Registered => InSync || Admission == Admission.Proposed;

    /// <summary>Whether commits wait for it.</summary>
    public bool Counts => Registered || Admission == Admission.Awaited;

    /// <summary>Whether a reply is outstanding.</summary>
    public bool IsAwaited => Progress is Progress.Replicating or Progress.Snapshot or Progress.Installing;

    /// <summary>The next entry that it needs.</summary>
    public long Next { get; set; }

    /// <summary>The last entry that it has stored.</summary>
    public long Match { get; private set; }

    /// <summary>The last commit position that was sent to it.</summary>
    public long CommitSent { get; set; }

    /// <summary>The last entry that was sent to it.</summary>
    public long SentThrough { get; private set; }

    /// <summary>When <see cref="Match"/> last advanced, or began to lag behind <see cref="SentThrough"/>.</summary>
    public Instant AdvancedAt { get; private set; }

    public long BytesInFlight { get; set; }

    /// <summary>It was probed after the last entries were sent, so whatever its reply omits was lost.</summary>
    public bool IsProbed { get; set; }

    /// <summary>Where it stopped advancing while still responding. Commits do not wait for it again until it advances.</summary>
    public long? StuckAt { get; set; }

    public Instant SentAt { get; set; }

    /// <summary>Since when a reply has been outstanding.</summary>
    public Instant SilentSince { get; set; }

    /// <summary>How much it has of the last chunked entry; null if it was sent none.</summary>
    public ChunkProgress? Chunks { get; set; }

    /// <summary>The snapshot that it is receiving because the log no longer has the entries that it needs.</summary>
    public OutgoingSnapshot? Snapshot
    {
        get;
        set
        {
            field?.Unpin();
            field = value;
        }
    }

    /// <summary>The last entry that it does not need.</summary>
    public long UnneededThrough => Snapshot?.At.Sequence ?? Next - 1;

    /// <summary>Its link's recent speed, even above the assumed one. It falls at once and rises slowly; 0 until it is measured.</summary>
    public double MeasuredBytesPerSecond { get; private set; }

    /// <summary>How long the bytes in flight may take to arrive.</summary>
    public TimeSpan TransferTime => TimeFor(BytesInFlight + (Chunks?.InFlight ?? 0));

    public TimeSpan TimeFor(long bytes) => TimeSpan.FromMilliseconds((long)(bytes * 1_000 / _bytesPerSecond));

    /// <param name="time">From sending the bytes until their acknowledgement.</param>
    public void MeasureBandwidth(long bytes, TimeSpan time)
    {
        if (bytes < MinBandwidthSample || time <= TimeSpan.Zero)
            return;
        var sample = bytes / time.TotalSeconds;
        // The average keeps one slow reply from counting as a slow link.
        _bytesPerSecond = Math.Min(bytesPerSecond, (_bytesPerSecond + sample) / 2);
        MeasuredBytesPerSecond = Math.Min(sample, 2 * Math.Max(MeasuredBytesPerSecond, bytesPerSecond));
    }

    public void Sent(long through, long bytes, Instant now)
    {
        if (Match >= SentThrough)
            AdvancedAt = now;
        _hasNewEntries = bytes > 0 && through > SentThrough;
        SentThrough = Math.Max(SentThrough, through);
        BytesInFlight = bytes;
    }

    public void Await(Progress progress, long through, Instant now)
    {
        (Progress, IsProbed, _awaitedThrough) = (progress, false, through);
        _awaitedSince = SentAt = SilentSince = now;
    }

    /// <returns>How long it took to store the entries in flight; null if this acknowledges none, or only some.</returns>
    public TimeSpan? DelayOf(ReplicaMessage.Ack ack, Instant now) =>
        Progress == Progress.Replicating && _hasNewEntries && ack.Through >= _awaitedThrough
            ? now - _awaitedSince
            : null;

    public void OnAck(ReplicaMessage.Ack ack, Instant now)
    {
        var isComplete = ack.Through >= _awaitedThrough;
        if (isComplete && Progress == Progress.Replicating && !IsProbed)
            MeasureBandwidth(BytesInFlight, now - SentAt);

        // The reply to a duplicate must not start a second exchange: each would keep sending the same entries.
        if (isComplete || (IsProbed && Progress == Progress.Replicating))
            Progress = Progress.Idle;
        else if (Progress == Progress.Installing)
            Progress = Progress.Replicating;

        // A follower that is receiving messages does not attach again, so its reply must reactivate it.
        (GivenUp, IsProbed, SilentSince) = (false, false, now);
        SetRun(ack.Run, now);
        PlacedAt = Math.Max(PlacedAt, ack.PlacedAt);
        Next = Math.Max(Next, ack.Through + 1);
        if (ack.Through <= Match)
            return;
        (Match, AdvancedAt) = (ack.Through, now);
        if (Match > StuckAt)
            StuckAt = null;
    }

    /// <param name="shared">The sequence at which its log now ends or diverges. It may be lower than before.</param>
    public void OnAttach(Incarnation run, long shared, Instant now)
    {
        SetRun(run, now);

        // Asking for the same entries repeatedly is not progress.
        if (Match > shared || GivenUp)
            AdvancedAt = now;
        Match = Math.Min(Match, shared);
        GivenUp = false;
    }

    /// <summary>A restart voids its acknowledgements: its disk may have lost them.</summary>
    private void SetRun(Incarnation run, Instant now)
    {
        if (run != Run)
            (Run, Match, AdvancedAt) = (run, 0, now);
    }
}
