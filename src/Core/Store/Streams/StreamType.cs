using System.Buffers;
using System.Text.Json;
using Failover.Core.Store.Records;

namespace Failover.Core.Store.Streams;

/// <summary>
/// See <see cref="StreamView"/>. Its JSON has the header's fields and one flat array for each section, so that any run of records
/// is a valid document.
/// </summary>
internal sealed class StreamType(byte tag) : RecordType(tag, "stream", KeyEvents.Stream)
{
    /// <summary>The entries, which repeat their field names and most of their IDs.</summary>
    public override ulong CompressedBelow => (ulong)StreamSection.Header << 56;

    public override IEnumerable<Bytes> ToJsonPieces(Value value)
    {
        var (records, buffer) = (new RecordSequence(value), new ArrayBufferWriter<byte>());
        using var json = new Utf8JsonWriter(buffer);
        var section = WriteHeader(json, records);
        foreach (var record in Exported(records))
        {
            section = WriteRecord(json, record, section);
            if (buffer.WrittenCount + json.BytesPending < PieceBytes)
                continue;
            json.Flush();
            yield return new Bytes(buffer.WrittenMemory);
            buffer.ResetWrittenCount();
        }

        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        yield return new Bytes(buffer.WrittenMemory);
    }

    protected override IEnumerable<Bytes> Exported(RecordSequence records) =>
        records.Range(0, records.LowerBound([(byte)StreamSection.Owned]));

    protected override void Write(Utf8JsonWriter json, RecordSequence whole, IEnumerable<Bytes> part)
    {
        var section = WriteHeader(json, whole);
        foreach (var record in part)
            section = WriteRecord(json, record, section);
        json.WriteEndArray();
        json.WriteEndObject();
    }

    protected override IEnumerable<Bytes> Parse(JsonElement json)
    {
        var header = new StreamHeader(Id(json, "lastId"), Id(json, "maxDeletedId"), Number(json, "entriesAdded"));
        IEnumerable<IStreamRecord> records =
        [
            header,
            .. Section(StreamSection.Entries).Select(entry => ReadEntry(entry, header)),
            .. from g in Section(StreamSection.Groups)
            select new ConsumerGroup(Text(g, "name"), Id(g, "lastDeliveredId"), Number(g, "entriesRead")),
            .. from c in Section(StreamSection.Consumers)
            select new Consumer(Text(c, "group"), Text(c, "name"), Number(c, "seenTime"), Number(c, "activeTime")),
            .. from p in Section(StreamSection.Pending)
            select new PendingEntry(
                Text(p, "group"),
                Id(p, "id"),
                Text(p, "consumer"),
                Number(p, "deliveryTime"),
                Number(p, "deliveries")
            ),
        ];
        return records.Select(StreamRecords.Encode);

        IEnumerable<JsonElement> Section(StreamSection section) =>
            json.TryGetProperty(NameOf(section), out var array) ? array.EnumerateArray() : [];
    }

    protected override void Merge(RecordEdit edit, Bytes[] records)
    {
        // Clients may add entries while a stream is imported in parts, and its last ID must never fall.
        var lastId = new StreamView(edit.Before).Header.LastId;
        foreach (var record in records.Select(StreamRecords.Read).Reverse().DistinctBy(record => record.Key))
        {
            if (record is not StreamHeader header || header.LastId >= lastId)
                edit.Put(record);
        }
    }

    private static string NameOf(StreamSection section) => $"{section}".ToLowerInvariant();

    /// <returns>The section whose array is open.</returns>
    private static StreamSection WriteHeader(Utf8JsonWriter json, RecordSequence whole)
    {
        var header = new StreamView(whole).Header;
        json.WriteStartObject();
        json.WriteString("lastId", $"{header.LastId}");
        json.WriteString("maxDeletedId", $"{header.MaxDeletedId}");
        json.WriteNumber("entriesAdded", header.EntriesAdded);
        json.WriteStartArray(NameOf(StreamSection.Entries));
        return StreamSection.Entries;
    }

    /// <inheritdoc cref="WriteHeader"/>
    private static StreamSection WriteRecord(Utf8JsonWriter json, Bytes record, StreamSection open)
    {
        var section = (StreamSection)record.Span[0];
        if (section == StreamSection.Header)
            return open;
        if (section != open)
        {
            json.WriteEndArray();
            json.WriteStartArray(NameOf(section));
        }

        json.WriteStartObject();
        WriteFields(json, StreamRecords.Read(record));
        json.WriteEndObject();
        return section;
    }

    private static void WriteFields(Utf8JsonWriter json, IStreamRecord record)
    {
        switch (record)
        {
            case StreamEntry entry:
                json.WriteString("id", $"{entry.Id}");
                json.WritePropertyName("fields");
                WriteArray(json, entry.Fields);
                break;
            case ConsumerGroup group:
                WriteBytes(json, group.Name, "name");
                json.WriteString("lastDeliveredId", $"{group.LastDeliveredId}");
                json.WriteNumber("entriesRead", group.EntriesRead);
                break;
            case Consumer consumer:
                WriteBytes(json, consumer.Group, "group");
                WriteBytes(json, consumer.Name, "name");
                json.WriteNumber("seenTime", consumer.SeenTime);
                json.WriteNumber("activeTime", consumer.ActiveTime);
                break;
            case PendingEntry pending:
                WriteBytes(json, pending.Group, "group");
                json.WriteString("id", $"{pending.Id}");
                WriteBytes(json, pending.Consumer, "consumer");
                json.WriteNumber("deliveryTime", pending.DeliveryTime);
                json.WriteNumber("deliveries", pending.Deliveries);
                break;
        }
    }

    private static StreamEntry ReadEntry(JsonElement json, StreamHeader header)
    {
        var entry = new StreamEntry(Id(json, "id"), [.. json.GetProperty("fields").EnumerateArray().Select(ReadBytes)]);
        return !entry.Id.IsZero && entry.Id <= header.LastId && entry.Fields.Count > 0 && entry.Fields.Count % 2 == 0
            ? entry
            : throw new FormatException("an entry needs pairs of fields, and an ID up to the stream's last one");
    }

    private static Bytes Text(JsonElement json, string name) => ReadBytes(json.GetProperty(name));

    private static long Number(JsonElement json, string name) => json.GetProperty(name).GetInt64();

    private static StreamId Id(JsonElement json, string name) =>
        StreamId.Parse(Text(json, name).Span) ?? throw new FormatException("an invalid stream ID");
}
