namespace Failover.Core.Replication;

/// <summary>A large write that is sent to the followers in chunks before it gets its position in the log.</summary>
/// <param name="id">Unique within the epoch.</param>
/// <param name="write">The request.</param>
internal sealed class ChunkedEntry(long id, ReplicaInput.Write write)
{
    private readonly (byte[] Record, int Length) _draft = EntryWriter.Draft(write.Command);

    public long Id => id;

    public ReplicaInput.Write Write => write;

    /// <summary>The bytes that are sent in chunks: the command, which does not depend on its position.</summary>
    public ReadOnlyMemory<byte> Content => _draft.Record.AsMemory(0, _draft.Length);

    /// <summary>Its position; null until it is in the log.</summary>
    public Position? At { get; private set; }

    /// <summary>The <see cref="Delta"/> that turns <see cref="Content"/> into the entry.</summary>
    public ReadOnlyMemory<byte> Rest { get; private set; }

    /// <summary>It has been transferred, and is queued for execution.</summary>
    public bool IsQueued { get; set; }

    public void PlaceAs(LogEntry executed) =>
        (At, Rest) = (executed.Position, Delta.Encode(Content.Span, executed.Record));
}

/// <summary>How much of a <see cref="ChunkedEntry"/> one follower has.</summary>
internal sealed class ChunkProgress(long entry, Instant now)
{
    public long Entry => entry;

    /// <summary>The number of bytes acknowledged.</summary>
    public int Received { get; set; }

    /// <summary>The number of bytes sent but not acknowledged yet.</summary>
    public int InFlight { get; set; }

    public Instant SentAt { get; set; } = now;

    /// <summary>When <see cref="Received"/> last grew.</summary>
    public Instant AdvancedAt { get; set; } = now;

    /// <summary>It was probed after the last chunk was sent, so whatever its reply omits was lost.</summary>
    public bool IsProbed { get; set; }

    /// <summary>The transfer timed out. The other followers do not wait for it, and this one gets the whole entry.</summary>
    public bool GivenUp { get; set; }
}

/// <summary>A follower's copy of a <see cref="ChunkedEntry"/>.</summary>
internal sealed class IncomingChunks(long id, int length)
{
    private readonly byte[] _record = GC.AllocateUninitializedArray<byte>(length);

    public long Id => id;

    public int Received { get; private set; }

    /// <summary>Ignores a chunk that is a duplicate or out of order.</summary>
    public void Add(int offset, ReadOnlyMemory<byte> bytes)
    {
        if (offset != Received || bytes.Length > length - Received)
            return;
        bytes.CopyTo(_record.AsMemory(Received));
        Received += bytes.Length;
    }

    /// <returns>Null while a chunk is missing.</returns>
    public LogEntry? Complete(ReadOnlyMemory<byte> delta) =>
        Received < length ? null : EntryCodec.TakeAll(Delta.Decode(_record, delta))[0];
}
