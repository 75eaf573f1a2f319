namespace Failover.Core.Store.Hashes;

/// <summary>The fields of a large hash, as a hash trie whose leaves pack several <see cref="FieldEntry"/> into one array.</summary>
/// <remarks>Only a new instance or a fresh <see cref="Fork"/> is changed, and only until it becomes part of a value.</remarks>
internal sealed class FieldTrie : Collection
{
    /// <summary>Hash bits per level. <see cref="Replace"/> copies exactly the four children that they select.</summary>
    private const int Bits = 2;
    private const int TopShift = 32 - Bits;

    /// <summary>A larger leaf has one record, or several with the same hash.</summary>
    private const int MaxLeafBytes = 512;

    /// <summary>An array's header, and its padding on average.</summary>
    private const int LeafOverhead = 28;
    private const int BranchBytes = 24 + (8 << Bits);

    /// <summary>A leaf is a <c>byte[]</c>, a branch an <c>object[]</c>. A change copies the path to its leaf.</summary>
    private object _root = Array.Empty<byte>();
    private long _next;
    private long _size;

    public int Count { get; private set; }

    public override long Size => _size;

    public override int Records => Count;

    public FieldTrie Fork() =>
        new()
        {
            _root = _root,
            _next = _next,
            _size = _size,
            Count = Count,
        };

    public Field? Find(Bytes name) => EntryOf(name) is { Record.Length: > 0 } entry ? entry.Field : null;

    public void Set(Field field)
    {
        var number = EntryOf(field.Name) is { Record.Length: > 0 } old ? old.Number : _next;
        var record = new byte[field.Size + PackedWriter.SizeOf(number)];
        var writer = new PackedWriter(record);
        field.WriteTo(ref writer);
        writer.Write(number);
        Load(new Bytes(record));
    }

    /// <param name="record">As in <see cref="FieldEntry.Record"/>. It is copied.</param>
    public void Load(Bytes record)
    {
        var reader = new PackedReader(record.Memory);
        var name = Field.Read(ref reader).Name;
        _next = Math.Max(_next, reader.ReadNumber() + 1);
        _root = Replace(_root, TopShift, Bytes.HashOf(name.Span), name, record);
    }

    public void Remove(Bytes name) => _root = Replace(_root, TopShift, Bytes.HashOf(name.Span), name, default);

    /// <summary>In insertion order. A large hash takes up to 16 passes, because sorting it in one would double its memory.</summary>
    public IEnumerable<Field> InOrder()
    {
        var window = Math.Max(1 << 15, (Count / 16) + 1);
        var oldest = new List<(long Number, byte[] Leaf, int Start)>(Math.Min(Count, 2 * window));
        for (var (from, left) = (0L, Count); left > 0; (from, left) = (oldest[^1].Number + 1, left - oldest.Count))
        {
            FindOldest(from, window, oldest);
            foreach (var (_, leaf, start) in oldest)
                yield return FieldEntry.At(leaf, start).Field;
        }
    }

    /// <returns>The cursor of the next page; 0 after the last one.</returns>
    public uint Scan(uint cursor, int count, List<Field> page)
    {
        foreach (var (_, entry) in From(cursor))
        {
            if (page.Count >= count && entry.Hash != cursor)
                return entry.Hash;
            cursor = entry.Hash;
            page.Add(entry.Field);
        }

        return 0;
    }

    public override IEnumerable<(byte Operation, Bytes[] Arguments)> Rebuild()
    {
        const int sliceBytes = 16 * 1024;
        var (records, bytes) = (new List<Bytes>(), 0);
        foreach (var (_, entry) in From(0))
        {
            if (bytes >= sliceBytes)
            {
                yield return (HashType.Load, [.. records]);
                (records, bytes) = ([], 0);
            }

            records.Add(entry.Record);
            bytes += entry.Record.Length;
        }

        yield return (HashType.Load, [.. records]);
    }

    private void FindOldest(long from, int count, List<(long Number, byte[] Leaf, int Start)> oldest)
    {
        oldest.Clear();
        var below = long.MaxValue;
        foreach (var (leaf, entry) in From(0))
        {
            if (entry.Number is var number && (number < from || number > below))
                continue;
            oldest.Add((number, leaf, entry.Start));
            if (oldest.Count == 2 * count)
                below = KeepOldest();
        }

        KeepOldest();

        long KeepOldest()
        {
            oldest.Sort(static (a, b) => a.Number.CompareTo(b.Number));
            oldest.RemoveRange(Math.Min(count, oldest.Count), Math.Max(0, oldest.Count - count));
            return oldest[^1].Number;
        }
    }

    private IEnumerable<(byte[] Leaf, FieldEntry Entry)> From(uint cursor)
    {
        for (ulong at = cursor; at <= uint.MaxValue; )
        {
            var (leaf, shift) = LeafOf((uint)at);
            for (var start = 0; start < leaf.Length; )
            {
                var entry = FieldEntry.At(leaf, start);
                start = entry.End;
                if (entry.Hash >= cursor)
                    yield return (leaf, entry);
            }

            at = ((at >> (shift + Bits)) + 1) << (shift + Bits);
        }
    }

    private FieldEntry EntryOf(Bytes name)
    {
        var hash = Bytes.HashOf(name.Span);
        return FieldEntry.Find(LeafOf(hash).Leaf, hash, name);
    }

    private (byte[] Leaf, int Shift) LeafOf(uint hash)
    {
        var (node, shift) = (_root, TopShift);
        for (; node.GetType() != typeof(byte[]); shift -= Bits)
            node = ((object[])node)[ChildOf(hash, shift)];
        return ((byte[])node, shift);
    }

    /// <param name="record">Empty removes the field.</param>
    private object Replace(object node, int shift, uint hash, Bytes name, Bytes record)
    {
        if (node.GetType() == typeof(byte[]))
        {
            var leaf = (byte[])node;
            var entry = FieldEntry.Find(leaf, hash, name);
            var others = leaf.Length - (entry.End - entry.Start);
            if (others == 0 || record.Length == 0 || shift < 0 || others + FieldEntry.SizeOf(record) <= MaxLeafBytes)
            {
                var changed = entry.ReplaceIn(leaf, record);
                _size += SizeOf(changed) - SizeOf(leaf);
                Count += Math.Sign(record.Length) - Math.Sign(entry.Record.Length);
                return changed;
            }

            node = Split(leaf, shift);
        }

        // A bulk copy of four references costs a call into the runtime.
        var children = (object[])node;
        object[] branch = [children[0], children[1], children[2], children[3]];
        var child = ChildOf(hash, shift);
        branch[child] = Replace(branch[child], shift - Bits, hash, name, record);
        return record.Length == 0 ? MergeIfSmall(branch) : branch;
    }

    private object[] Split(byte[] leaf, int shift)
    {
        var branch = new object[1 << Bits];
        _size += BranchBytes - SizeOf(leaf);
        for (var (child, end) = (0, 0); child < branch.Length; child++)
        {
            var start = end;
            while (end < leaf.Length && FieldEntry.At(leaf, end) is var entry && ChildOf(entry.Hash, shift) == child)
                end = entry.End;
            var part = end - start == leaf.Length ? leaf : leaf[start..end];
            branch[child] = part;
            _size += SizeOf(part);
        }

        return branch;
    }

    /// <summary>The threshold is below the maximum, so that the next insertion does not split the leaf again.</summary>
    private object MergeIfSmall(object[] branch)
    {
        var (bytes, largest) = (0, Array.Empty<byte>());
        foreach (var child in branch)
        {
            if (child.GetType() != typeof(byte[]))
                return branch;
            var leaf = (byte[])child;
            (bytes, largest) = (bytes + leaf.Length, leaf.Length > largest.Length ? leaf : largest);
        }

        if (bytes > Math.Max(largest.Length, MaxLeafBytes / 4 * 3))
            return branch;
        var merged = bytes == largest.Length ? largest : new byte[bytes];
        _size += SizeOf(merged) - BranchBytes;
        var at = 0;
        foreach (byte[] leaf in branch)
        {
            if (merged != largest)
                leaf.CopyTo(merged, at);
            at += leaf.Length;
            _size -= SizeOf(leaf);
        }

        return merged;
    }

    private static long SizeOf(byte[] leaf) => leaf.Length == 0 ? 0 : leaf.Length + LeafOverhead;

    private static int ChildOf(uint hash, int shift) => (int)(hash >> shift) & ((1 << Bits) - 1);
}
