using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>How far the conversation with a follower is. One message at a time is under way to it.</summary>
internal enum Progress
{
    /// <summary>Nothing is under way.</summary>
    Idle,

    /// <summary>Entries are under way, or a question what it holds.</summary>
    Replicating,

    /// <summary>A part of a snapshot is under way.</summary>
    Snapshot,

    /// <summary>It has the whole snapshot and stores it: longer work than any other.</summary>
    Installing,

    /// <summary>Its node came back with other data: nothing is sent to it any more, and nothing it says counts.</summary>
    Superseded,
}

/// <summary>How far a follower is on its way into the in-sync set.</summary>
internal enum Admission
{
    None,

    /// <summary>Commits wait for it, so that it can catch up with them. The register was not asked yet.</summary>
    Awaited,

    /// <summary>The register was asked to count it; commits have waited for it since.</summary>
    Proposed,
}

/// <summary>One other replica, as a primary knows it.</summary>
/// <param name="id">Which one.</param>
/// <param name="bytesPerSecond">The most that its link is taken to carry.</param>
internal sealed class Follower(ReplicaId id, long bytesPerSecond)
{
    /// <summary>Smaller messages say more of the round trip than of the link.</summary>
    private const int Telling = 32 * 1024;

    private double _bytesPerSecond = bytesPerSecond;

    public ReplicaId Id => id;

    /// <summary>The process that <see cref="Match"/> holds for; default until it has replied.</summary>
    public Incarnation Run { get; private set; }

    /// <summary>The newest placement under which it has acknowledged.</summary>
    public long PlacedAt { get; set; }

    /// <summary>The register counts it as in sync.</summary>
    public bool InSync { get; set; }

    public Admission Admission { get; set; }

    /// <summary>The register was asked to count it no more.</summary>
    public bool Removing { get; set; }

    /// <summary>It is gone, or was silent for too long. Nothing is expected of it until it is heard again.</summary>
    public bool GivenUp { get; set; }

    public Progress Progress { get; set; }

    /// <summary>The register may count it as in sync: only the register can take it out again.</summary>
    public bool Registered => InSync || Admission == Admission.Proposed;

    /// <summary>Whether commits wait for it.</summary>
    public bool Counts => Registered || Admission == Admission.Awaited;

    /// <summary>Whether an answer is awaited.</summary>
    public bool Waiting => Progress is Progress.Replicating or Progress.Snapshot or Progress.Installing;

    /// <summary>The next entry it needs.</summary>
    public long Next { get; set; }

    /// <summary>It holds everything up to here.</summary>
    public long Match { get; private set; }

    /// <summary>The last commit position it was told.</summary>
    public long CommitTold { get; set; }

    /// <summary>The end of what is under way. An answer that says less belongs to an earlier message.</summary>
    public long AwaitedThrough { get; set; }

    /// <summary>It was sent everything up to here.</summary>
    public long OwesThrough { get; private set; }

    /// <summary>When it last held more than before, or began to owe something.</summary>
    public Instant MovedAt { get; private set; }

    /// <summary>How many bytes are under way to it.</summary>
    public long UnderWay { get; set; }

    /// <summary>It was asked what it holds since something was sent to it: what its answer leaves out was lost.</summary>
    public bool Asked { get; set; }

    /// <summary>Where it stood when it was given up although it answered. Commits do not wait for it again before it holds more.</summary>
    public long? StuckAt { get; set; }

    public Instant SentAt { get; set; }

    /// <summary>Its release reads parts of large commands.</summary>
    public bool TakesParts { get; set; }

    /// <summary>How much it has of the large command that was sent ahead last; null if it was asked to take none.</summary>
    public Delivery? Delivery { get; set; }

    /// <summary>Since when an answer is awaited and none has come.</summary>
    public Instant SilentSince { get; set; }

    /// <summary>The snapshot it is being sent, if its log shares too little.</summary>
    public OutgoingSnapshot? Snapshot { get; set; }

    /// <summary>How long that many bytes may be on their way to it.</summary>
    public TimeSpan TimeFor(long bytes) => TimeSpan.FromMilliseconds((long)(bytes * 1_000 / _bytesPerSecond));

    /// <summary>So much has arrived, and was answered, in that time.</summary>
    public void Carried(long bytes, TimeSpan time)
    {
        if (bytes < Telling || time <= TimeSpan.Zero)
            return;
        // One slow answer is no slow link, but several are.
        _bytesPerSecond = Math.Min(bytesPerSecond, (_bytesPerSecond + (bytes / time.TotalSeconds)) / 2);
    }

    /// <summary>A restart voids its acknowledgements: its disk may have lost them.</summary>
    public void RunsAs(Incarnation run, Instant now)
    {
        if (run != Run)
            (Run, Match, MovedAt) = (run, 0, now);
    }

    /// <summary>Entries are sent to it.</summary>
    public void Owe(long through, long bytes, Instant now)
    {
        if (Match >= OwesThrough)
            MovedAt = now;
        OwesThrough = Math.Max(OwesThrough, through);
        UnderWay = bytes;
    }

    /// <summary>It holds everything up to here.</summary>
    public void Holds(long through, Instant now)
    {
        if (through <= Match)
            return;
        Match = through;
        MovedAt = now;
        if (through > StuckAt)
            StuckAt = null;
    }

    /// <summary>Its log ends here now, even if it held more before.</summary>
    public void StartsFrom(long sequence, Instant now)
    {
        // Asking for the same again and again is no progress.
        if (Match > sequence || GivenUp)
            MovedAt = now;
        Match = Math.Min(Match, sequence);
        GivenUp = false;
    }

    /// <summary>Entries up to here are of no use to it any more.</summary>
    public long NeedsNothingThrough => Snapshot?.At.Sequence ?? Next - 1;
}

/// <summary>A snapshot on its way, cut into parts as they are asked for.</summary>
internal sealed class OutgoingSnapshot(Epoch epoch, Snapshot snapshot, int partBytes)
{
    private readonly IEnumerator<KeyValuePair<Bytes, StoredValue>> _rest = snapshot.Entries.GetEnumerator();
    private readonly IEnumerator<ReadOnlyMemory<byte>>? _chunks =
        snapshot.Entries.Time > 0 ? MapCodec.Encode(snapshot.Entries, partBytes).GetEnumerator() : null;
    private bool _more = true;
    private int _index = -1;

    public Position At => snapshot.At;

    /// <summary>The part under way; sent again when its answer is lost.</summary>
    public ReplicaMessage.SnapshotPart Current { get; private set; } = null!;

    public long CurrentBytes { get; private set; }

    public void Advance()
    {
        _index++;
        var entries = ImmutableArray.CreateBuilder<KeyValuePair<Bytes, StoredValue>>();
        var chunk =
            _chunks is not null && (_more = _chunks.MoveNext()) ? new Bytes(_chunks.Current.ToArray()) : default;
        var bytes = chunk.Length;
        while (_chunks is null && bytes < partBytes && (_more = _rest.MoveNext()))
        {
            entries.Add(_rest.Current);
            bytes += _rest.Current.Key.Length + _rest.Current.Value.Json.Length + 16;
        }

        CurrentBytes = bytes;
        Current = new ReplicaMessage.SnapshotPart(
            epoch,
            At,
            _index,
            !_more,
            entries.ToImmutable(),
            _more ? [] : snapshot.Epochs,
            _more ? [] : snapshot.Sessions
        )
        {
            Chunk = chunk,
        };
    }
}
