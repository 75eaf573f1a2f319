namespace Failover.Core.Store.Hashes;

/// <summary>The fields of a large hash, as a hash trie. Each record is a packed field followed by its insertion number.</summary>
/// <remarks>Only a new instance or a fresh <see cref="Fork"/> is changed, and only until it becomes part of a value.</remarks>
internal sealed class FieldTrie : Collection
{
    private const int Bits = 4;
    private const int TopShift = 32 - Bits;
    private const int MaxLeaf = 16;

    /// <summary>An array header, the insertion number and a share of the leaf.</summary>
    private const int Overhead = 56;

    /// <summary>A leaf is an <c>Entry[]</c>, a branch an <c>object[]</c>. A change copies the path to its leaf.</summary>
    private object _root = Array.Empty<Entry>();
    private long _next;
    private long _size;

    private readonly record struct Entry(uint Hash, byte[] Record);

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

    public Field? Find(Bytes name) => RecordOf(name) is { } record ? Read(record).Field : null;

    public void Set(Field field)
    {
        var number = RecordOf(field.Name) is { } old ? Read(old).Number : _next;
        var record = new byte[field.Size + PackedWriter.SizeOf(number)];
        var writer = new PackedWriter(record);
        field.WriteTo(ref writer);
        writer.Write(number);
        Load(record);
    }

    public void Load(byte[] record)
    {
        var (field, number) = Read(record);
        (_next, _size, Count) = (Math.Max(_next, number + 1), _size + field.Size + Overhead, Count + 1);
        _root = Replace(_root, TopShift, Bytes.HashOf(field.Name.Span), field.Name, record);
    }

    public void Remove(Bytes name) => _root = Replace(_root, TopShift, Bytes.HashOf(name.Span), name, null);

    public IEnumerable<Field> InOrder() =>
        From(0).Select(entry => Read(entry.Record)).OrderBy(r => r.Number).Select(r => r.Field);

    /// <returns>The cursor of the next page; 0 after the last one.</returns>
    public uint Scan(uint cursor, int count, List<Field> page)
    {
        foreach (var entry in From(cursor))
        {
            if (page.Count >= count && entry.Hash != cursor)
                return entry.Hash;
            cursor = entry.Hash;
            page.Add(Read(entry.Record).Field);
        }

        return 0;
    }

    public override IEnumerable<(byte Operation, Bytes[] Arguments)> Rebuild()
    {
        const int sliceBytes = 16 * 1024;
        var (records, bytes) = (new List<Bytes>(), 0);
        foreach (var entry in From(0))
        {
            if (bytes >= sliceBytes)
            {
                yield return (HashType.Load, [.. records]);
                (records, bytes) = ([], 0);
            }

            records.Add(new Bytes(entry.Record));
            bytes += entry.Record.Length;
        }

        yield return (HashType.Load, [.. records]);
    }

    private IEnumerable<Entry> From(uint cursor)
    {
        for (ulong at = cursor; at <= uint.MaxValue; )
        {
            var (leaf, shift) = LeafOf((uint)at);
            foreach (var entry in leaf)
            {
                if (entry.Hash >= cursor)
                    yield return entry;
            }

            at = ((at >> (shift + Bits)) + 1) << (shift + Bits);
        }
    }

    private byte[]? RecordOf(Bytes name)
    {
        var hash = Bytes.HashOf(name.Span);
        var (leaf, _) = LeafOf(hash);
        return IndexOf(leaf, hash, name) is >= 0 and var at ? leaf[at].Record : null;
    }

    private (Entry[] Leaf, int Shift) LeafOf(uint hash)
    {
        var (node, shift) = (_root, TopShift);
        for (; node.GetType() != typeof(Entry[]); shift -= Bits)
            node = ((object[])node)[ChildOf(hash, shift)];
        return ((Entry[])node, shift);
    }

    private object Replace(object node, int shift, uint hash, Bytes name, byte[]? record)
    {
        if (node is not Entry[] leaf)
        {
            var branch = new ReadOnlySpan<object>((object[])node).ToArray();
            var child = ChildOf(hash, shift);
            branch[child] = Replace(branch[child], shift - Bits, hash, name, record);
            return branch;
        }

        var at = IndexOf(leaf, hash, name);
        if (at >= 0)
            (_size, Count) = (_size - Read(leaf[at].Record).Field.Size - Overhead, Count - 1);
        var (start, end) = at >= 0 ? (at, at + 1) : (~at, ~at);
        leaf = record is null
            ? [.. leaf.AsSpan(..start), .. leaf.AsSpan(end..)]
            : [.. leaf.AsSpan(..start), new(hash, record), .. leaf.AsSpan(end..)];
        return leaf.Length > MaxLeaf && shift >= 0 ? Split(leaf, shift) : leaf;
    }

    private static object[] Split(Entry[] leaf, int shift) =>
        [
            .. Enumerable
                .Range(0, 1 << Bits)
                .Select(child => Array.FindAll(leaf, entry => ChildOf(entry.Hash, shift) == child)),
        ];

    /// <returns>If it is missing, the complement of the index that keeps the leaf sorted by hash.</returns>
    private static int IndexOf(Entry[] leaf, uint hash, Bytes name)
    {
        var at = 0;
        for (; at < leaf.Length && leaf[at].Hash <= hash; at++)
        {
            if (leaf[at].Hash == hash && new PackedReader(leaf[at].Record).ReadText() == name)
                return at;
        }

        return ~at;
    }

    private static int ChildOf(uint hash, int shift) => (int)(hash >> shift) & ((1 << Bits) - 1);

    private static (Field Field, long Number) Read(byte[] record)
    {
        var reader = new PackedReader(record);
        return (Field.Read(ref reader), reader.ReadNumber());
    }
}
