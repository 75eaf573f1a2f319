using Failover.Core.Store.Pages;

namespace Failover.Core.Store.Trees;

/// <summary>Applies splices to a value in one pass, and changes only the nodes that they touch.</summary>
/// <remarks>
/// A splice is an index, the number of records to remove there, and the packed records to insert. Indexes ascend and refer to
/// the sequence before the edit, so the result does not depend on the shape of the tree, which differs between replicas.
/// </remarks>
internal ref struct Splicer
{
    [ThreadStatic]
    private static (List<TreeNode> Nodes, PackedBuffer Records)? _scratch;

    private readonly bool _isText;
    private readonly int _count;

    /// <summary>The new content of the current leaf.</summary>
    private readonly PackedBuffer _records;
    private readonly RecordTree? _tree;
    private int _recordCount;
    private bool _hasInserted;
    private TreeBuilder _builder;
    private PackedReader _splices;
    private long _start;
    private long _end;
    private ReadOnlySpan<byte> _inserted;

    private Splicer(in Value before, Bytes splices)
    {
        (var nodes, _records) = _scratch ??= ([], new PackedBuffer());
        (_isText, _tree) = (before.Type.IsText, before.Tree);
        _builder = new(nodes, pages: null, before.Type);
        _count = before.Tree?.Count ?? CountOf(before.Bytes.Span);
        _splices = new PackedReader(splices.Memory);
        Next();
    }

    public static void Write(PackedBuffer splices, int index, int removed, Bytes inserted)
    {
        splices.Write((long)index);
        splices.Write((long)removed);
        splices.Write(inserted);
    }

    /// <param name="before">It needs a type, even if it is empty.</param>
    /// <param name="space">See <see cref="DataType.Edit"/>.</param>
    /// <param name="maxInlineBytes">A result up to this size is not a tree.</param>
    /// <returns>The default if no record is left.</returns>
    /// <exception cref="InvalidDataException">The splices are malformed, or do not fit the value.</exception>
    public static Value Apply(in Value before, Bytes splices, PageSpace? space, int maxInlineBytes)
    {
        var splicer = new Splicer(before, splices);
        try
        {
            return before.Tree is { } tree
                ? splicer.EditTree(before.Type, tree, space, maxInlineBytes)
                : splicer.EditInline(before, space, maxInlineBytes);
        }
        finally
        {
            splicer._builder.Nodes.Clear();
            splicer._records.Clear();
        }
    }

    /// <summary>Cuts a string into a tree.</summary>
    public static RecordTree Chunk(ReadOnlySpan<byte> text, PageSpace? space)
    {
        var builder = new TreeBuilder([], space is null ? null : new TreePages(space), DataType.String);
        builder.AddLeaves(text, text.Length, replaced: null, fills: true);
        return builder.Complete(builder.Root()!.Value);
    }

    private Value EditInline(in Value before, PageSpace? space, int maxInlineBytes)
    {
        var appends = _start == _count;
        Rewrite(before.Bytes.Span, 0, _count);
        if (_recordCount == 0)
            return default;
        if (_records.Length <= maxInlineBytes)
            return new Value(before.Type, new Bytes(_records.Written.ToArray()));
        _builder = _builder.For(space is null ? null : new TreePages(space));
        AddLeaves(replaced: null, appends);
        return new Value(before.Type, default, _builder.Complete(_builder.Root()!.Value));
    }

    private Value EditTree(DataType type, RecordTree tree, PageSpace? space, int maxInlineBytes)
    {
        if (space is not null)
        {
            tree = tree.Pages is { IsShared: false } own && own.Space == space ? tree : tree.CopyTo(space);
            _builder = _builder.For(tree.Pages);
            tree.Pages!.Current = 0;
        }

        Visit(tree.Root, 0);
        var result =
            _builder.Root() is not { } root ? default
            : root.IsLeaf && root.Bytes <= maxInlineBytes ? new Value(type, Unpage(root))
            : new Value(type, default, _builder.Complete(root, tree));
        tree.Pin?.ThrowIfDisposed();
        return result;
    }

    private readonly Bytes Unpage(in TreeNode leaf)
    {
        var bytes = new Bytes(leaf.Span.ToArray());
        _builder.Pages?.Retire(leaf.Leaf);
        return bytes;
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
        (_start, _end) = (start, start + removed);
        _inserted = _splices.ReadText().Span;
    }

    /// <summary>A splice between two nodes belongs to the second one.</summary>
    private readonly bool StartsBefore(int end) => _start < end || (_start == end && end == _count);

    /// <summary>Pushes the nodes that replace this one.</summary>
    private void Visit(in TreeNode node, int offset)
    {
        var end = offset + node.Count;
        if (!StartsBefore(end))
            _builder.Nodes.Add(node);
        else if (_start <= offset && _end > end && _inserted.IsEmpty)
            _builder.Pages?.RetireAll(node);
        else if (!node.IsLeaf)
            VisitBranch(node, offset, end);
        else if (node.Bytes > _builder.MaxBytes && !node.IsCompressed)
            VisitLargeRecord(node, offset);
        else
        {
            var appends = _start == _count;
            Rewrite(node.IsCompressed ? _tree!.RecordsOf(node).Span : node.Span, offset, end, node.Marks);
            AddLeaves(node, appends);
        }
    }

    /// <summary>Most edits replace each child that they touch by one other, and then the branch keeps its shape.</summary>
    private void VisitBranch(in TreeNode branch, int offset, int end)
    {
        var (nodes, first) = (_builder.Nodes, _builder.Nodes.Count);
        var owned = _builder.Own(branch);
        var children = owned.Children;
        var (count, bytes) = (branch.Count, branch.Bytes);
        for (var i = 0; i < children.Length && StartsBefore(end); i++)
        {
            var next = offset + children[i].Count;
            if (StartsBefore(next))
            {
                Visit(children[i], offset);
                if (nodes.Count != first + 1 || MustMerge(children, i, nodes[first]))
                {
                    nodes.InsertRange(first, children[..i]);
                    for (offset = next; ++i < children.Length; offset += children[i].Count)
                        Visit(children[i], offset);
                    _builder.Group(first, compresses: _hasInserted, owned.Slots);
                    return;
                }

                (count, bytes) = (count - children[i].Count, bytes - children[i].Bytes);
                children[i] = nodes[first];
                (count, bytes) = (count + children[i].Count, bytes + children[i].Bytes);
                nodes.RemoveAt(first);
            }

            offset = next;
        }

        nodes.Add(new(owned, count, bytes));
    }

    private readonly bool MustMerge(ReadOnlySpan<TreeNode> children, int index, in TreeNode replacement) =>
        replacement.Bytes < children[index].Bytes
        && (
            (index > 0 && _builder.CanMerge(children[index - 1], replacement))
            || (index + 1 < children.Length && _builder.CanMerge(replacement, children[index + 1]))
        );

    /// <summary>A leaf that is one large record is kept or dropped, but never copied.</summary>
    private void VisitLargeRecord(in TreeNode leaf, int index)
    {
        while (_start <= index && _end <= index)
        {
            Insert();
            Next();
        }

        var isRemoved = _start <= index;
        if (isRemoved)
            Insert();
        AddLeaves(replaced: null, fills: false);
        if (isRemoved)
            _builder.Pages?.Retire(leaf.Leaf);
        else
            _builder.Nodes.Add(leaf);
        if (isRemoved && _end == index + 1)
            Next();
        if (_end <= index + 1)
            Rewrite([], index + 1, index + 1);
        AddLeaves(replaced: null, fills: true);
    }

    /// <summary>Collects the records of a leaf, with the splices that start in it.</summary>
    private void Rewrite(ReadOnlySpan<byte> leaf, int index, int end, LeafMarks marks = default)
    {
        var at = 0;
        while (StartsBefore(end))
        {
            var kept = (int)Math.Max(0, _start - index);
            var keptEnd = at == 0 && !_isText ? marks.OffsetOf(leaf, kept) : Skip(leaf, at, kept);
            Add(leaf[at..keptEnd], kept);
            Insert();
            var removed = (int)Math.Min(_end, end) - (index + kept);
            (at, index) = (Skip(leaf, keptEnd, removed), index + kept + removed);
            if (_end > end)
                break;
            Next();
        }

        Add(leaf[at..], end - index);
    }

    private void Insert()
    {
        Add(_inserted, CountOf(_inserted));
        _hasInserted |= !_inserted.IsEmpty;
        _inserted = default;
    }

    private void Add(ReadOnlySpan<byte> records, int count)
    {
        _records.Add(records);
        _recordCount += count;
    }

    private void AddLeaves(in TreeNode? replaced, bool fills)
    {
        _builder.AddLeaves(_records.Written.Span, _recordCount, replaced, fills);
        (_records.Length, _recordCount) = (0, 0);
    }

    private readonly int CountOf(ReadOnlySpan<byte> records) => _isText ? records.Length : Leaves.Count(records);

    private readonly int Skip(ReadOnlySpan<byte> leaf, int at, int records) =>
        _isText ? at + records : Leaves.Skip(leaf, at, records);
}
