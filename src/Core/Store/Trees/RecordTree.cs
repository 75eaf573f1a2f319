using System.Buffers;
using Failover.Core.Store.Pages;

namespace Failover.Core.Store.Trees;

/// <summary>
/// One version of a large value of any type: a B+ tree whose branches count the records below them. The leaves are pages, and the
/// branches, a twentieth of their size, are arrays.
/// </summary>
/// <param name="isText">The value is a string. Each byte counts as a record, and has no length before it.</param>
internal sealed class RecordTree(in TreeNode root, bool isText)
{
    /// <summary>A larger leaf has exactly one record, or is compressed.</summary>
    public const int MaxLeafBytes = 1024;

    /// <summary>The size of a string's leaves, which are never searched.</summary>
    public const int MaxChunkBytes = 4096;
    public const int MaxChildren = 16;

    private TreeNode _root = root;

    public ref readonly TreeNode Root => ref _root;

    public bool IsText => isText;

    /// <summary>Null unless this is a version in a replica's map, which the map's next write may change or free.</summary>
    public TreePages? Pages { get; private init; }

    /// <summary>The generation of its <see cref="Pages"/> in which it was created.</summary>
    public long Generation { get; private init; }

    /// <summary>If it is set, any thread may read the tree, and gets copies of the leaves.</summary>
    public PinHandle? Pin { get; init; }

    public int Count => _root.Count;

    /// <summary>Approximate memory use. The size classes and the branches add about an eighth to small leaves.</summary>
    public long Size => _root.Bytes + (isText ? 0 : _root.Bytes / 8);

    /// <summary>The newest version of a tree in a replica's map.</summary>
    public static RecordTree In(TreePages pages, in TreeNode root, bool isText) =>
        new(root, isText) { Pages = pages, Generation = pages.Current = pages.Space.Generation };

    /// <summary>Turns this into the next version. No pin may see it.</summary>
    /// <remarks>A new object for each edit would make every young collection scan the old objects that refer to it.</remarks>
    public RecordTree Replace(in TreeNode next)
    {
        (_root, Pages!.Current) = (next, Generation);
        return this;
    }

    public RecordTree Under(PinHandle pin) => new(_root, isText) { Pin = pin };

    /// <summary>A copy that owns its leaves.</summary>
    public RecordTree CopyTo(PageSpace space)
    {
        var copy = In(new TreePages(space), Copy(_root, space), isText);
        Pin?.ThrowIfDisposed();
        return copy;
    }

    /// <summary>Turns a part of a leaf into something that the reader may keep for as long as it may use this tree.</summary>
    public Bytes Lend(ReadOnlyMemory<byte> part)
    {
        if (Pin is null)
            return new(part);
        var copy = part.ToArray();
        Pin.ThrowIfDisposed();
        return new(copy);
    }

    /// <summary>The packed records of one of its leaves.</summary>
    public ReadOnlyMemory<byte> RecordsOf(in TreeNode leaf) => leaf.IsCompressed ? Expand(leaf) : leaf.Memory;

    /// <param name="first">The index of the leaf's first record.</param>
    public ref readonly TreeNode LeafAt(int index, out int first) => ref LeafAt(index, out first, out _);

    /// <summary>The length of the leaves that hold a range of records.</summary>
    public long BytesAround(int start, int end)
    {
        LeafAt(start, out _, out var from);
        return LeafAt(end - 1, out _, out var to).Bytes + to - from;
    }

    /// <summary>In a sorted tree, the last leaf that does not start above the key.</summary>
    /// <inheritdoc cref="LeafAt(int, out int)"/>
    public ref readonly TreeNode LeafFor(ReadOnlySpan<byte> key, out int first)
    {
        ref readonly var node = ref _root;
        var (prefix, before) = (TreeNode.PrefixOf(key), 0);
        while (!node.IsLeaf)
        {
            var children = node.Children;
            var child = 0;
            for (; child + 1 < children.Length && children[child + 1].Prefix < prefix; child++)
                before += children[child].Count;
            if (child + 1 < children.Length && children[child + 1].Prefix == prefix)
            {
                for (var last = LastNotAbove(children, child, key, prefix); child < last; child++)
                    before += children[child].Count;
            }

            node = ref children[child];
        }

        first = before;
        return ref node;
    }

    /// <summary>Writes a range of a string.</summary>
    public void WriteTo(IBufferWriter<byte> output, int start, int end)
    {
        CopyTo(output.GetSpan(end - start)[..(end - start)], start);
        output.Advance(end - start);
    }

    /// <summary>Fills the destination with the bytes of a string from <paramref name="start"/> on.</summary>
    public void CopyTo(Span<byte> destination, int start)
    {
        while (!destination.IsEmpty)
        {
            var chunk = LeafAt(start, out var first).Span[(start - first)..];
            var length = Math.Min(chunk.Length, destination.Length);
            chunk[..length].CopyTo(destination);
            destination = destination[length..];
            start += length;
        }

        Pin?.ThrowIfDisposed();
    }

    /// <summary>The node in new pages.</summary>
    public static TreeNode Copy(in TreeNode node, PageSpace space)
    {
        if (!node.IsLeaf)
        {
            var branch = node.CopyBranch(space.Generation);
            foreach (ref var child in branch.Children)
                child = Copy(child, space);
            return branch;
        }

        var source = node.Leaf;
        var page = Page.Allocate(space, source.Length);
        source.Span.CopyTo(page.Span);
        return node.IsCompressed
            ? new(page, node.Count, node.Prefix, node.Bytes)
            : new(page, node.Count, node.Prefix) { Marks = node.Marks };
    }

    private static int LastNotAbove(ReadOnlySpan<TreeNode> children, int low, ReadOnlySpan<byte> key, ulong prefix)
    {
        for (var high = children.Length - 1; low < high; )
        {
            var middle = (low + high + 1) / 2;
            (low, high) =
                children[middle].Prefix > prefix || FirstRecord(children[middle]).SequenceCompareTo(key) > 0
                    ? (low, middle - 1)
                    : (middle, high);
        }

        return low;
    }

    private static ReadOnlySpan<byte> FirstRecord(TreeNode node)
    {
        while (!node.IsLeaf)
            node = node.Children[0];
        return Leaves.First(node.Start.Span);
    }

    private byte[] Expand(in TreeNode leaf)
    {
        var records = CompressedLeaves.Expand(leaf);
        Pin?.ThrowIfDisposed();
        return records ?? throw new InvalidDataException("a compressed leaf is damaged");
    }

    private ref readonly TreeNode LeafAt(int index, out int first, out long bytesBefore)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count);
        ref readonly var node = ref _root;
        var (records, bytes) = (0, 0L);
        while (!node.IsLeaf)
        {
            var children = node.Children;
            var child = 0;
            for (; records + children[child].Count <= index; child++)
                (records, bytes) = (records + children[child].Count, bytes + children[child].Bytes);
            node = ref children[child];
        }

        (first, bytesBefore) = (records, bytes);
        return ref node;
    }
}
