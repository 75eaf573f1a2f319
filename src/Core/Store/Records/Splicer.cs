using System.Runtime.InteropServices;
using static Failover.Core.Store.Records.RecordTree;

namespace Failover.Core.Store.Records;

/// <summary>Applies splices to a sequence in one pass, and copies only the nodes that they touch.</summary>
/// <remarks>
/// A splice is an index, the number of records to remove there, and the packed records to insert. Indexes ascend and refer to
/// the sequence before the edit, so the result does not depend on the shape of the tree, which differs between replicas.
/// </remarks>
internal ref struct Splicer
{
    [ThreadStatic]
    private static (List<Node> Nodes, PackedBuffer Records)? _scratch;

    /// <summary>A stack: the finished children of each branch on the current path.</summary>
    private readonly List<Node> _nodes;

    /// <summary>The new content of the current leaf.</summary>
    private readonly PackedBuffer _records;
    private readonly int _count;
    private PackedReader _splices;
    private long _start;
    private long _end;
    private Bytes _inserted;

    private Splicer(Bytes splices, int count)
    {
        (_nodes, _records) = _scratch ??= ([], new PackedBuffer());
        _splices = new PackedReader(splices.Memory);
        _count = count;
        Next();
    }

    public static void Write(PackedBuffer splices, int index, int removed, Bytes inserted)
    {
        splices.Write((long)index);
        splices.Write((long)removed);
        splices.Write(inserted);
    }

    /// <returns>The default if no record is left.</returns>
    /// <exception cref="InvalidDataException">The splices are malformed, or do not fit the value.</exception>
    public static Value Apply(DataType type, in Value before, Bytes splices)
    {
        var splicer = new Splicer(splices, new RecordSequence(before).Count);
        try
        {
            if (before.Collection is RecordTree tree)
                splicer.Visit(tree.Root, 0);
            else
                splicer.Rewrite(before.Bytes.Memory, 0, splicer._count, oversized: null);
            return splicer.Finish(type);
        }
        finally
        {
            splicer._nodes.Clear();
            splicer._records.Clear();
        }
    }

    private readonly Value Finish(DataType type)
    {
        while (_nodes.Count > 1)
            Group(0);
        if (_nodes is not [var root])
            return default;
        while (root.Children is [var only])
            root = only;
        return root is { Children: null, Bytes: <= MaxLeafBytes }
            ? new Value(type, new Bytes(root.Leaf))
            : new Value(type, default, new RecordTree(root));
    }

    private void Next()
    {
        if (_splices.IsAtEnd)
        {
            _start = long.MaxValue;
            return;
        }

        var (start, removed) = (_splices.ReadNumber(), _splices.ReadNumber());
        if (start < _end || start > _count || removed < 0 || removed > _count - start)
            throw new InvalidDataException("splice is out of range");
        (_start, _end, _inserted) = (start, start + removed, _splices.ReadText());
    }

    /// <summary>A splice between two nodes belongs to the second one.</summary>
    private readonly bool StartsBefore(int end) => _start < end || (_start == end && end == _count);

    private void Visit(in Node node, int offset)
    {
        var end = offset + node.Count;
        if (!StartsBefore(end))
        {
            _nodes.Add(node);
        }
        else if (_start <= offset && _end > end && _inserted.Length == 0)
        {
            // The whole subtree is removed.
        }
        else if (node.Children is not { } children)
        {
            Rewrite(node.Leaf, offset, end, node.Bytes > MaxLeafBytes ? node.Leaf : null);
        }
        else
        {
            var first = _nodes.Count;
            foreach (ref readonly var child in children.AsSpan())
            {
                Visit(child, offset);
                offset += child.Count;
            }

            Group(first);
        }
    }

    /// <param name="oversized">The leaf, if it is one large record. That is kept or dropped, but never copied.</param>
    private void Rewrite(ReadOnlyMemory<byte> leaf, int at, int end, byte[]? oversized)
    {
        var reader = new PackedReader(leaf);
        while (StartsBefore(end))
        {
            var kept = reader.At;
            for (; at < _start; at++)
                reader.ReadText();
            Keep(leaf.Span[kept..reader.At], oversized);
            _records.Add(_inserted.Span);
            _inserted = default;
            for (; at < Math.Min(_end, end); at++)
                reader.ReadText();
            if (_end > end)
                break;
            Next();
        }

        Keep(leaf.Span[reader.At..], oversized);
        AddLeaves();
    }

    private readonly void Keep(ReadOnlySpan<byte> records, byte[]? oversized)
    {
        if (oversized is null || records.IsEmpty)
        {
            _records.Add(records);
            return;
        }

        AddLeaves();
        _nodes.Add(Node.Of(oversized, 1));
    }

    /// <summary>Cuts the collected records into leaves of about equal size.</summary>
    private readonly void AddLeaves()
    {
        var records = _records.Written;
        var target = records.Length / ((records.Length / (MaxLeafBytes + 1)) + 1);
        var (start, end, count) = (0, 0, 0);
        for (var reader = new PackedReader(records); !reader.IsAtEnd; (end, count) = (reader.At, count + 1))
        {
            reader.ReadText();
            if (count == 0 || (end - start < target && reader.At - start <= MaxLeafBytes))
                continue;
            _nodes.Add(Node.Of(records[start..end].ToArray(), count));
            (start, count) = (end, 0);
        }

        if (count > 0)
            _nodes.Add(Node.Of(records[start..].ToArray(), count));
        _records.Length = 0;
    }

    /// <summary>Replaces the siblings from <paramref name="first"/> on by their parents.</summary>
    private readonly void Group(int first)
    {
        var siblings = CollectionsMarshal.AsSpan(_nodes)[first..];
        siblings = siblings[..MergeSmall(siblings)];
        var parents = (siblings.Length + MaxChildren - 1) / MaxChildren;
        for (var i = 0L; i < parents; i++)
        {
            var (from, to) = ((int)(i * siblings.Length / parents), (int)((i + 1) * siblings.Length / parents));
            siblings[(int)i] = Node.Of(siblings[from..to].ToArray());
        }

        CollectionsMarshal.SetCount(_nodes, first + parents);
    }

    /// <summary>The threshold is below the maximum, so that a merged node is not split again by the next insertion.</summary>
    /// <returns>The number of nodes that are left.</returns>
    private static int MergeSmall(Span<Node> siblings)
    {
        var last = 0;
        for (var i = 1; i < siblings.Length; i++)
        {
            ref var left = ref siblings[last];
            ref var right = ref siblings[i];
            if (left.Width == 0 && left.Bytes + right.Bytes <= MaxLeafBytes / 4 * 3)
                left = Node.Of([.. left.Leaf, .. right.Leaf], left.Count + right.Count);
            else if (left.Width > 0 && left.Width + right.Width <= MaxChildren / 4 * 3)
                left = Parent([.. left.Children.AsSpan(), .. right.Children.AsSpan()]);
            else if (++last != i)
                siblings[last] = right;
        }

        return Math.Min(last + 1, siblings.Length);

        static Node Parent(Node[] children) => Node.Of(children[..MergeSmall(children)]);
    }
}
