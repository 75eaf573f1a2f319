namespace Failover.Core.Store.Streams;

/// <summary>The first byte of a stream's records. The numbers are part of format 6.</summary>
internal enum StreamSection : byte
{
    Entries = 0,
    Header = 1,
    Groups = 2,
    Consumers = 3,
    Pending = 4,

    /// <summary>An index of <see cref="Pending"/> by consumer.</summary>
    Owned = 5,
}

/// <summary>A record of a stream: its section, a unique key by which the section is sorted, and further fields.</summary>
internal interface IStreamRecord
{
    Bytes Key { get; }

    void WriteFields(PackedBuffer record) { }
}

internal static class StreamRecords
{
    /// <summary>A key, or a prefix of keys: the section, then packed names, then an ID.</summary>
    public static Bytes Key(StreamSection section, ReadOnlySpan<Bytes> names, StreamId? id = null)
    {
        var key = new PackedBuffer();
        key.Write((byte)section);
        foreach (var name in names)
            key.Write(name);
        key.Add(id?.Encoded);
        return new Bytes(key.Written);
    }

    public static Bytes Encode(this IStreamRecord record)
    {
        var buffer = new PackedBuffer();
        buffer.Add(record.Key.Span);
        record.WriteFields(buffer);
        return new Bytes(buffer.Written);
    }

    /// <summary>Reads from the byte after the section.</summary>
    public static PackedReader Open(Bytes record) => new(record.Memory[1..]);

    public static StreamId ReadId(this ref PackedReader reader) => StreamId.Decode(reader.Read(StreamId.Size));

    public static IStreamRecord Read(Bytes record) =>
        (StreamSection)record.Span[0] switch
        {
            StreamSection.Entries => StreamEntry.Read(record),
            StreamSection.Header => StreamHeader.Read(record),
            StreamSection.Groups => ConsumerGroup.Read(record),
            StreamSection.Consumers => Consumer.Read(record),
            StreamSection.Pending => PendingEntry.Read(record),
            _ => throw new InvalidDataException("unknown stream record"),
        };
}

/// <param name="Fields">Alternating names and values.</param>
internal sealed record StreamEntry(StreamId Id, IReadOnlyList<Bytes> Fields) : IStreamRecord
{
    public Bytes Key => StreamRecords.Key(StreamSection.Entries, [], Id);

    /// <returns>The packed fields of an entry's record.</returns>
    public static ReadOnlySpan<byte> Split(ReadOnlySpan<byte> record, out StreamId id)
    {
        id = StreamId.Decode(record[1..]);
        return record[(1 + StreamId.Size)..];
    }

    public static StreamEntry Read(Bytes record)
    {
        var reader = StreamRecords.Open(record);
        var (id, fields) = (reader.ReadId(), new List<Bytes>());
        while (!reader.IsAtEnd)
            fields.Add(reader.ReadText());
        return new(id, fields);
    }

    public void WriteFields(PackedBuffer record)
    {
        foreach (var field in Fields)
            record.Write(field);
    }
}

/// <summary>Every stream has one, so an empty stream still exists.</summary>
internal sealed record StreamHeader(StreamId LastId = default, StreamId MaxDeletedId = default, long EntriesAdded = 0)
    : IStreamRecord
{
    public Bytes Key => StreamRecords.Key(StreamSection.Header, []);

    public static StreamHeader Read(Bytes record)
    {
        var reader = StreamRecords.Open(record);
        return new(reader.ReadId(), reader.ReadId(), reader.ReadNumber());
    }

    public void WriteFields(PackedBuffer record)
    {
        record.Add([.. LastId.Encoded, .. MaxDeletedId.Encoded]);
        record.Write(EntriesAdded);
    }
}

/// <param name="EntriesRead">-1 if it is unknown.</param>
internal sealed record ConsumerGroup(Bytes Name, StreamId LastDeliveredId, long EntriesRead) : IStreamRecord
{
    public Bytes Key => StreamRecords.Key(StreamSection.Groups, [Name]);

    public static ConsumerGroup Read(Bytes record)
    {
        var reader = StreamRecords.Open(record);
        return new(reader.ReadText(), reader.ReadId(), reader.ReadNumber());
    }

    public void WriteFields(PackedBuffer record)
    {
        record.Add(LastDeliveredId.Encoded);
        record.Write(EntriesRead);
    }
}

/// <param name="SeenTime">Its last attempt to read or claim, in Unix milliseconds.</param>
/// <param name="ActiveTime">Its last successful one; -1 if there was none.</param>
internal sealed record Consumer(Bytes Group, Bytes Name, long SeenTime, long ActiveTime) : IStreamRecord
{
    public Bytes Key => StreamRecords.Key(StreamSection.Consumers, [Group, Name]);

    public static Consumer Read(Bytes record)
    {
        var reader = StreamRecords.Open(record);
        return new(reader.ReadText(), reader.ReadText(), reader.ReadNumber(), reader.ReadNumber());
    }

    public void WriteFields(PackedBuffer record)
    {
        record.Write(SeenTime);
        record.Write(ActiveTime);
    }
}

/// <summary>An entry that was delivered and is not acknowledged yet.</summary>
/// <param name="DeliveryTime">In Unix milliseconds.</param>
internal sealed record PendingEntry(Bytes Group, StreamId Id, Bytes Consumer, long DeliveryTime, long Deliveries)
    : IStreamRecord
{
    public Bytes Key => StreamRecords.Key(StreamSection.Pending, [Group], Id);

    /// <summary>Its record in <see cref="StreamSection.Owned"/>.</summary>
    public Bytes Ownership => StreamRecords.Key(StreamSection.Owned, [Group, Consumer], Id);

    public static PendingEntry Read(Bytes record)
    {
        var reader = StreamRecords.Open(record);
        return new(reader.ReadText(), reader.ReadId(), reader.ReadText(), reader.ReadNumber(), reader.ReadNumber());
    }

    public void WriteFields(PackedBuffer record)
    {
        record.Write(Consumer);
        record.Write(DeliveryTime);
        record.Write(Deliveries);
    }
}
