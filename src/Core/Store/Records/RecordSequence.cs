using Failover.Core.Store.Sets;
using Failover.Core.Store.Trees;

namespace Failover.Core.Store.Records;

/// <summary>
/// Reads a collection: a sequence of byte strings, by index or, if it is sorted, by content. Both take logarithmic time. A small value
/// is a single leaf or an <see cref="IntegerSet"/>, and a large one a <see cref="RecordTree"/>.
/// </summary>
internal readonly struct RecordSequence
{
    private readonly ReadOnlyMemory<byte> _leaf;
    private readonly RecordTree? _tree;
    private readonly bool _isPacked;

    /// <param name="value">An absent value is an empty sequence.</param>
    public RecordSequence(in Value value)
    {
        (_leaf, _tree, _isPacked) = (value.Bytes.Memory, value.Tree, IntegerSet.IsPacked(value));
        Count = _tree?.Count ?? Integers?.Count ?? Leaves.Count(_leaf.Span);
    }

    public int Count { get; }

    public IntegerSet? Integers => _isPacked ? new(_leaf) : null;

    public IEnumerable<Bytes> All => Range(0, Count);

    public Bytes this[int index]
    {
        get
        {
            if (Integers is { } integers)
                return integers.RecordAt(index);
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count);
            var (leaf, marks, first) = (_leaf, default(LeafMarks), 0);
            if (_tree is not null)
            {
                ref readonly var node = ref _tree.LeafAt(index, out first);
                (leaf, marks) = (index == first ? node.Start : _tree.RecordsOf(node), node.Marks);
            }

            var at = marks.OffsetOf(leaf.Span, index - first);
            var length = Leaves.Read(leaf.Span, ref at).Length;
            return Lend(leaf.Slice(at - length, length));
        }
    }

    /// <summary>The records from <paramref name="start"/> (inclusive) to <paramref name="end"/> (exclusive).</summary>
    public IEnumerable<Bytes> Range(int start, int end, bool reverse = false) =>
        reverse ? Backward(this, start, end) : Forward(this, start, end);

    /// <summary>Like <see cref="Range"/>, but reads the records in place. Each is valid only during its call.</summary>
    public void ForEach<TState>(
        int start,
        int end,
        bool reverse,
        TState state,
        Action<TState, ReadOnlySpan<byte>> visit
    )
    {
        var offsets = reverse ? new List<int>() : null;
        while (start < end)
        {
            var leaf = LeafAt(reverse ? end - 1 : start, out var first, out var count).Span;
            var (from, to) = (Math.Max(start, first), Math.Min(end, first + count));
            var at = Leaves.Skip(leaf, 0, from - first);
            if (offsets is null)
            {
                for (; start < to; start++)
                    visit(state, Leaves.Read(leaf, ref at));
                continue;
            }

            for (offsets.Clear(); offsets.Count < to - from; at = Leaves.Skip(leaf, at, 1))
                offsets.Add(at);
            for (; end > from; end--)
                visit(state, Leaves.First(leaf[offsets[end - 1 - from]..]));
        }

        _tree?.Pin?.ThrowIfDisposed();
    }

    /// <summary>An upper bound of the packed length of a range, which is off by less than two leaves.</summary>
    public long BytesAround(int start, int end) =>
        start >= end ? 0 : _tree?.BytesAround(start, end) ?? Integers?.LeafBytes ?? _leaf.Length;

    /// <summary>In a sorted sequence, the number of records that are smaller than the key.</summary>
    public int LowerBound(ReadOnlySpan<byte> key)
    {
        var index = Seek(key, out _);
        _tree?.Pin?.ThrowIfDisposed();
        return index;
    }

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
        index = Seek(prefix, out var inLeaf);
        var found =
            inLeaf is { } slice ? Lend(slice)
            : index < Count ? this[index]
            : default(Bytes?);
        _tree?.Pin?.ThrowIfDisposed();
        return found is { } record && record.Span.StartsWith(prefix) ? found : null;
    }

    /// <summary>Splices that build the sequence from an empty one, each of a few leaves.</summary>
    public IEnumerable<Bytes> Slices(int sliceBytes)
    {
        var (records, splice) = (new PackedBuffer(), new PackedBuffer());
        for (var (start, end) = (0, 0); end < Count; )
        {
            records.Add(LeafAt(end, out _, out var count).Span);
            end += count;
            if (records.Length < sliceBytes && end < Count)
                continue;
            _tree?.Pin?.ThrowIfDisposed();
            Splicer.Write(splice, start, removed: 0, new Bytes(records.Written));
            yield return splice.Take();
            (start, records.Length) = (end, 0);
        }
    }

    /// <param name="found">The record at the result, if the search has come across it.</param>
    private int Seek(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte>? found)
    {
        found = default;
        if (Integers is { } integers)
            return integers.LowerBound(key);
        var (leaf, marks, index) = (_leaf, default(LeafMarks), 0);
        if (_tree is not null)
        {
            ref readonly var node = ref _tree.LeafFor(key, out index);
            (leaf, marks) = (_tree.RecordsOf(node), node.Marks);
        }

        var records = leaf.Span;
        var prefix = TreeNode.PrefixOf(key);
        var (from, before) = marks.Before(records, key, prefix);
        var (at, skipped) = Leaves.SkipBelow(records[from..], prefix);
        for (at += from, index += before + skipped; at < records.Length; index++)
        {
            var record = Leaves.Read(records, ref at);
            if (Leaves.IsBelow(record, key, prefix))
                continue;
            found = leaf.Slice(at - record.Length, record.Length);
            return index;
        }

        return index;
    }

    private Bytes Lend(ReadOnlyMemory<byte> part) => _tree?.Lend(part) ?? new(part);

    private ReadOnlyMemory<byte> LeafAt(int index, out int first, out int count)
    {
        if (_tree is null)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count);
            (first, count) = (0, Count);
            return Integers?.ToLeaf() ?? _leaf;
        }

        ref readonly var leaf = ref _tree.LeafAt(index, out first);
        count = leaf.Count;
        return _tree.RecordsOf(leaf);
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
        leaf.Clear();
        var reader = new PackedReader(Lend(LeafAt(index, out var first, out _)).Memory);
        while (!reader.IsAtEnd && first + leaf.Count < end)
            leaf.Add(reader.ReadText());

        // A revoked snapshot may read a reused page, and must not read it again and again.
        return first + leaf.Count > index ? first : throw new InvalidDataException("a leaf has too few records");
    }
}
