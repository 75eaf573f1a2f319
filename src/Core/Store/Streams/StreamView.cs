using Failover.Core.Store.Records;
using static Failover.Core.Store.Streams.StreamRecords;

namespace Failover.Core.Store.Streams;

/// <summary>Reads a stream's sorted records. Entries come first, so an entry's index is its position in the stream.</summary>
internal readonly struct StreamView(RecordSequence records)
{
    public RecordSequence Records => records;
    public bool Exists => records.Count > 0;
    public int Length => records.LowerBound([(byte)StreamSection.Header]);

    public StreamHeader Header =>
        records.Find([(byte)StreamSection.Header], out _) is { } header ? StreamHeader.Read(header) : new();

    /// <summary>Zero if there is no entry.</summary>
    public StreamId FirstId => Length > 0 ? IdAt(0) : default;

    public IEnumerable<ConsumerGroup> Groups =>
        Within(Key(StreamSection.Groups, [])).Select(ConsumerGroup.Read).OrderBy(group => group.Name);

    public StreamId IdAt(int index) => StreamId.Decode(records[index].Span[1..]);

    /// <summary>The number of entries with a lower ID.</summary>
    public int Before(StreamId id) => records.LowerBound(Key(StreamSection.Entries, [], id).Span);

    /// <summary>The number of entries with this or a lower ID.</summary>
    public int Through(StreamId id) => records.UpperBound(Key(StreamSection.Entries, [], id).Span);

    public IEnumerable<StreamEntry> Entries(int start, int end, bool reverse = false) =>
        records.Range(start, end, reverse).Select(StreamEntry.Read);

    public StreamEntry? Entry(StreamId id) => Find(Key(StreamSection.Entries, [], id), StreamEntry.Read);

    public ConsumerGroup? Group(Bytes name) => Find(Key(StreamSection.Groups, [name]), ConsumerGroup.Read);

    public Consumer? ConsumerOf(Bytes group, Bytes name) =>
        Find(Key(StreamSection.Consumers, [group, name]), Consumer.Read);

    public IEnumerable<Consumer> Consumers(Bytes group) =>
        Within(Key(StreamSection.Consumers, [group])).Select(Consumer.Read).OrderBy(consumer => consumer.Name);

    public PendingEntry? Pending(Bytes group, StreamId id) =>
        Find(Key(StreamSection.Pending, [group], id), PendingEntry.Read);

    /// <summary>The pending entries of a group, or of one of its consumers, in ID order. Both ends are inclusive.</summary>
    public IEnumerable<PendingEntry> Pending(
        Bytes group,
        Bytes? consumer,
        StreamId from,
        StreamId to,
        bool reverse = false
    )
    {
        var (stream, section) = (this, consumer is null ? StreamSection.Pending : StreamSection.Owned);
        Bytes[] names = consumer is { } name ? [group, name] : [group];
        var found = records.Range(
            records.LowerBound(Key(section, names, from).Span),
            records.UpperBound(Key(section, names, to).Span),
            reverse
        );
        return consumer is null
            ? found.Select(PendingEntry.Read)
            : found
                .Select(owned => stream.Pending(group, StreamId.Decode(owned.Span[^StreamId.Size..])))
                .OfType<PendingEntry>();
    }

    /// <summary>The number of records in a section that start with these names.</summary>
    public int Count(StreamSection section, params ReadOnlySpan<Bytes> names)
    {
        var prefix = Key(section, names).Span;
        return records.UpperBound(prefix) - records.LowerBound(prefix);
    }

    private T? Find<T>(Bytes key, Func<Bytes, T> read)
        where T : class => records.Find(key.Span, out _) is { } record ? read(record) : null;

    private IEnumerable<Bytes> Within(Bytes prefix) =>
        records.Range(records.LowerBound(prefix.Span), records.UpperBound(prefix.Span));
}

/// <summary>Changes to a stream, which keep the index of pending entries consistent. An edit may change each record once.</summary>
internal static class StreamEdits
{
    public static void Put(this RecordEdit edit, IStreamRecord record)
    {
        if (record is PendingEntry pending)
        {
            if (new StreamView(edit.Before).Pending(pending.Group, pending.Id) is { } before)
                edit.RemoveAll(before.Ownership.Span);
            edit.Add(pending.Ownership);
        }

        edit.Put(record.Encode(), record.Key.Length);
    }

    public static void Remove(this RecordEdit edit, IStreamRecord record)
    {
        if (record is PendingEntry pending)
            edit.RemoveAll(pending.Ownership.Span);
        edit.RemoveAll(record.Key.Span);
    }
}
