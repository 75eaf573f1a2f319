using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>
/// A write that is so large that it is sent ahead, in parts, and gets its place in the log when the followers have it: smaller ones
/// pass between the parts.
/// </summary>
/// <param name="id">Tells it from others of the same epoch, whose one primary counts them.</param>
/// <param name="write">The request.</param>
internal sealed class Parcel(long id, ReplicaInput.Write write)
{
    private readonly (byte[] Record, int Length) _draft = EntryWriter.Draft(write.Command, write.Session);

    public long Id => id;

    public ReplicaInput.Write Write => write;

    /// <summary>The part that the followers get ahead: the command, which is the same wherever it stands.</summary>
    public ReadOnlyMemory<byte> Content => _draft.Record.AsMemory(0, _draft.Length);

    /// <summary>Its place; null while it is on its way.</summary>
    public Position? At { get; private set; }

    /// <summary>The part that the followers lack then.</summary>
    public ReadOnlyMemory<byte> Rest { get; private set; }

    /// <summary>It has arrived, and is queued for execution. <see cref="Rest"/> will be a <see cref="Delta"/>.</summary>
    public bool IsQueued { get; set; }

    public void PlaceAs(LogEntry executed) =>
        (At, Rest) = (executed.Position, Delta.Encode(Content.Span, executed.Record));

    public LogEntry PlaceAt(Position position)
    {
        var rest = EntryWriter.Place(_draft.Record.AsMemory(_draft.Length), position, write.Session);
        (At, Rest) = (position, rest);
        return new LogEntry(position, _draft.Record.AsMemory(0, _draft.Length + rest.Length));
    }
}

/// <summary>How much of a parcel a follower has.</summary>
internal sealed class Delivery(long parcel, Instant now)
{
    public long Parcel => parcel;

    /// <summary>So many of its bytes have arrived.</summary>
    public int Held { get; set; }

    /// <summary>So many more are on their way.</summary>
    public int UnderWay { get; set; }

    public Instant SentAt { get; set; } = now;

    /// <summary>When it last held more than before.</summary>
    public Instant MovedAt { get; set; } = now;

    /// <summary>It was asked how much it holds, since nothing had come: what its answer leaves out was lost.</summary>
    public bool Asked { get; set; }

    /// <summary>It has taken nothing for too long. The others do not wait for it: it gets the whole entry.</summary>
    public bool GivenUp { get; set; }
}

/// <summary>A follower's side.</summary>
internal sealed class IncomingParcel(long id, int length)
{
    // Room for the rest, so that the entry is put together where it lies.
    private readonly byte[] _record = new byte[length + EntryCodec.MostBesides];

    public long Id => id;

    public int Held { get; private set; }

    private bool IsWhole => Held == length;

    /// <summary>Takes what comes next; anything else was sent twice, or too early.</summary>
    public void Add(int offset, ReadOnlyMemory<byte> bytes)
    {
        if (offset != Held || bytes.Length > length - Held)
            return;
        bytes.CopyTo(_record.AsMemory(Held));
        Held += bytes.Length;
    }

    /// <returns>Null while a part is missing.</returns>
    public LogEntry? Complete(ReadOnlyMemory<byte> rest, bool isDelta)
    {
        if (!IsWhole)
            return null;
        if (isDelta)
            return EntryCodec.TakeAll(Delta.Decode(_record, rest))[0];
        var record = _record;
        if (rest.Length > record.Length - length)
            Array.Resize(ref record, length + rest.Length);
        rest.CopyTo(record.AsMemory(length));
        ReadOnlyMemory<byte> whole = record.AsMemory(0, length + rest.Length);
        return EntryCodec.Take(ref whole);
    }
}
