namespace Failover.Core.Store.Records;

/// <summary>
/// Reads the value of a <see cref="RecordType"/>: a sequence of byte strings, by index or, if it is sorted, by content. Both take
/// logarithmic time. A small value is a single leaf, and a large one a <see cref="RecordTree"/>.
/// </summary>
internal readonly struct RecordSequence
{
    private readonly ReadOnlyMemory<byte> _leaf;
    private readonly RecordTree? _tree;

    /// <param name="value">An absent value is an empty sequence.</param>
    public RecordSequence(in Value value)
    {
        (_leaf, _tree) = (value.Bytes.Memory, value.Collection as RecordTree);
        Count = _tree?.Root.Count ?? 0;
        for (var reader = new PackedReader(_leaf); !reader.IsAtEnd; Count++)
            reader.ReadText();
    }

    public int Count { get; }

    public IEnumerable<Bytes> All => Range(0, Count);

    public Bytes this[int index]
    {
        get
        {
            var reader = new PackedReader(LeafAt(index, out var first));
            for (; first < index; first++)
                reader.ReadText();
            return reader.ReadText();
        }
    }

    /// <summary>The records from <paramref name="start"/> (inclusive) to <paramref name="end"/> (exclusive).</summary>
    public IEnumerable<Bytes> Range(int start, int end, bool reverse = false) =>
        reverse ? Backward(this, start, end) : Forward(this, start, end);

    /// <summary>In a sorted sequence, the number of records that are smaller than the key.</summary>
    public int LowerBound(ReadOnlySpan<byte> key) => Seek(key, out _);

    /// <summary>In a sorted sequence, the index after the last record that starts with the prefix.</summary>
    public int UpperBound(ReadOnlySpan<byte> prefix)
    {
        var next = prefix.TrimEnd(byte.MaxValue).ToArray();
        if (next.Length == 0)
            return Count;
        next[^1]++;
        return LowerBound(next);
    }

    /// <summary>In a sorted sequence, the first record that starts with the prefix.</summary>
    public Bytes? Find(ReadOnlySpan<byte> prefix, out int index)
    {
        index = Seek(prefix, out var found);
        found ??= index < Count ? this[index] : default(Bytes?);
        return found is { } record && record.Span.StartsWith(prefix) ? found : null;
    }

    /// <param name="found">The record at the result, unless that is in the next leaf.</param>
    private int Seek(ReadOnlySpan<byte> key, out Bytes? found)
    {
        var index = 0;
        for (var reader = new PackedReader(_tree?.LeafFor(key, out index) ?? _leaf); !reader.IsAtEnd; index++)
        {
            var record = reader.ReadText();
            if (record.Span.SequenceCompareTo(key) < 0)
                continue;
            found = record;
            return index;
        }

        found = null;
        return index;
    }

    private ReadOnlyMemory<byte> LeafAt(int index, out int first)
    {
        first = 0;
        return _tree?.LeafAt(index, out first) ?? _leaf;
    }

    private static IEnumerable<Bytes> Forward(RecordSequence records, int start, int end)
    {
        for (var leaf = new List<Bytes>(); start < end; )
        {
            for (var first = records.Unpack(start, end, leaf); start < first + leaf.Count; start++)
                yield return leaf[start - first];
        }
    }

    private static IEnumerable<Bytes> Backward(RecordSequence records, int start, int end)
    {
        for (var leaf = new List<Bytes>(); start < end; )
        {
            for (var first = records.Unpack(end - 1, end, leaf); end > Math.Max(first, start); end--)
                yield return leaf[end - 1 - first];
        }
    }

    /// <summary>Reads the leaf that has the index, up to <paramref name="end"/>.</summary>
    /// <returns>The index of its first record.</returns>
    private int Unpack(int index, int end, List<Bytes> leaf)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count);
        leaf.Clear();
        var reader = new PackedReader(LeafAt(index, out var first));
        while (!reader.IsAtEnd && first + leaf.Count < end)
            leaf.Add(reader.ReadText());
        return first;
    }
}
