using System.Runtime.InteropServices;
using Failover.Core.Store.Pages;
using static Failover.Core.Store.Trees.RecordTree;

namespace Failover.Core.Store.Trees;

/// <summary>Makes the nodes of a tree's next version. It reuses those of the previous version that no pin can see.</summary>
/// <param name="nodes">A stack: the finished children of each branch on the current path.</param>
/// <param name="pages">Null to leave the previous version intact, and to allocate ordinary arrays.</param>
internal readonly struct TreeBuilder(List<TreeNode> nodes, TreePages? pages, DataType type)
{
    private readonly bool _isText = type.IsText;
    private readonly long _pinned = pages is null ? long.MaxValue : Math.Max(pages.Pinned, pages.Space.Pinned);

    public List<TreeNode> Nodes => nodes;

    public TreePages? Pages => pages;

    public int MaxBytes => _isText ? MaxChunkBytes : MaxLeafBytes;

    private long Generation => pages?.Space.Generation ?? 0;

    /// <summary>The same builder for another owner of the pages.</summary>
    public TreeBuilder For(TreePages? owner) => new(nodes, owner, type);

    /// <summary>The branch, or a copy of it, with children that may be changed.</summary>
    public TreeNode Own(in TreeNode branch) => branch.Generation > _pinned ? branch : branch.CopyBranch(Generation);

    /// <param name="previous">The version that the root replaces, if any.</param>
    public RecordTree Complete(in TreeNode root, RecordTree? previous = null) =>
        pages is null ? new(root, _isText) { Pin = previous?.Pin }
        : previous?.Generation > _pinned ? previous.Replace(root)
        : In(pages, root, _isText);

    /// <summary>Pushes the leaves for a run of records.</summary>
    /// <param name="replaced">The leaf that had them. It is reused or retired.</param>
    /// <param name="fills">Fills each leaf but the last, because more will be appended. Otherwise they are about equal.</param>
    public void AddLeaves(ReadOnlySpan<byte> records, int count, in TreeNode? replaced, bool fills)
    {
        if (replaced is { } leaf)
        {
            if (records.Length <= MaxBytes && IsReusable(leaf, records.Length))
            {
                nodes.Add(Fill(leaf.Leaf with { Length = records.Length }, records, count));
                return;
            }

            pages?.Retire(leaf.Leaf);
        }

        var target = fills ? MaxBytes : records.Length / ((records.Length / (MaxBytes + 1)) + 1);
        while (records.Length > MaxBytes && count > 1)
        {
            var (length, taken) = _isText ? (target, target) : Cut(records, target);
            nodes.Add(NewLeaf(records[..length], taken));
            records = records[length..];
            count -= taken;
        }

        if (count > 0)
            nodes.Add(NewLeaf(records, count));
    }

    /// <summary>The threshold is below the maximum, so that a merged node is not split again by the next insertion.</summary>
    public bool CanMerge(in TreeNode left, in TreeNode right) =>
        left.IsLeaf
            ? left.Bytes + right.Bytes <= MaxBytes / 4 * 3
            : left.Children.Length + right.Children.Length <= MaxChildren / 4 * 3;

    /// <summary>Replaces the siblings from <paramref name="first"/> on by their parents.</summary>
    /// <param name="compresses">False after a removal, which has just expanded a leaf that the next one probably needs too.</param>
    /// <param name="spare">The slots of the owned branch that they come from. The last parent may reuse them.</param>
    public void Group(int first, bool compresses = true, TreeNode[]? spare = null)
    {
        var siblings = CollectionsMarshal.AsSpan(nodes)[first..];
        if (compresses && type.CompressedBelow > 0 && siblings is [{ IsLeaf: true }, ..])
            siblings = siblings[..CompressRuns(siblings)];
        siblings = siblings[..MergeSmall(siblings)];
        var parents = (siblings.Length + MaxChildren - 1) / MaxChildren;
        for (var i = 0L; i < parents; i++)
        {
            var (from, to) = ((int)(i * siblings.Length / parents), (int)((i + 1) * siblings.Length / parents));
            siblings[(int)i] = Branch(siblings[from..to], i == parents - 1 ? spare : null);
        }

        CollectionsMarshal.SetCount(nodes, first + parents);
    }

    /// <returns>Null if the stack is empty.</returns>
    public TreeNode? Root()
    {
        while (nodes.Count > 1)
            Group(0);
        if (nodes is not [var root])
            return null;
        while (root is { IsLeaf: false, Children: [var only] })
            root = only;
        return root;
    }

    /// <summary>The first leaf of a run: at least one record, and more while they stay below the target and fit.</summary>
    private static (int Length, int Count) Cut(ReadOnlySpan<byte> records, int target)
    {
        var (length, count) = (Leaves.Skip(records, 0, 1), 1);
        while (length < target && Leaves.Skip(records, length, 1) is var next && next <= MaxLeafBytes)
            (length, count) = (next, count + 1);
        return (length, count);
    }

    private bool IsReusable(in TreeNode leaf, int length) =>
        leaf.Generation > _pinned
        && !leaf.IsCompressed
        && length > 0
        && PagePool.CapacityFor(length) == PagePool.CapacityFor((int)leaf.Bytes);

    /// <summary>A large branch that grows gets room for all children, because each array that it outgrows is old garbage.</summary>
    private TreeNode Branch(ReadOnlySpan<TreeNode> children, TreeNode[]? spare)
    {
        var length = children.Length;
        var grows = pages is not null && spare?.Length < length && length > MaxChildren / 2;
        var slots =
            spare?.Length >= length && spare.Length <= 2 * length ? spare : new TreeNode[grows ? MaxChildren : length];
        children.CopyTo(slots);
        slots.AsSpan(length).Clear();
        return new(slots, length, Generation);
    }

    private TreeNode NewLeaf(ReadOnlySpan<byte> records, int count) =>
        Fill(Page.Allocate(pages?.Space, records.Length), records, count);

    private TreeNode Fill(in Page page, ReadOnlySpan<byte> records, int count)
    {
        records.CopyTo(page.Span);
        return Marked(page, count, _isText ? 0 : TreeNode.PrefixOf(Leaves.First(records)));
    }

    /// <summary>A leaf outside of a replica's map dies with its batch, so marks would not pay.</summary>
    private TreeNode Marked(in Page page, int count, ulong prefix) =>
        new(page, count, prefix) { Marks = pages is null || _isText ? default : LeafMarks.Of(page.Span) };

    /// <summary>The last leaf that could be compressed is left as it is, because records are appended to it.</summary>
    /// <inheritdoc cref="MergeSmall"/>
    private int CompressRuns(Span<TreeNode> leaves)
    {
        var (count, runStart, runBytes) = (0, 0, 0L);
        for (var i = 0; i < leaves.Length; i++)
        {
            var leaf = leaves[count++] = leaves[i];
            var isCold = i + 1 < leaves.Length && leaves[i + 1].Prefix < type.CompressedBelow;
            if (!isCold || leaf.Bytes > MaxLeafBytes)
            {
                (runStart, runBytes) = (count, 0);
            }
            else if ((runBytes += leaf.Bytes) >= CompressedLeaves.MinRunBytes)
            {
                leaves[runStart] = Compress(leaves[runStart..count]);
                (count, runStart, runBytes) = (runStart + 1, runStart + 1, 0);
            }
        }

        return count;
    }

    private TreeNode Compress(ReadOnlySpan<TreeNode> run)
    {
        Span<byte> records = stackalloc byte[CompressedLeaves.MaxRunBytes];
        Span<byte> compressed = stackalloc byte[CompressedLeaves.MaxBytes];
        var (length, count) = (0, 0);
        foreach (ref readonly var leaf in run)
        {
            leaf.Span.CopyTo(records[length..]);
            (length, count) = (length + (int)leaf.Bytes, count + leaf.Count);
            pages?.Retire(leaf.Leaf);
        }

        var page = Page.Allocate(pages?.Space, CompressedLeaves.Compress(records[..length], compressed));
        compressed[..page.Length].CopyTo(page.Span);
        return new(page, count, run[0].Prefix, length);
    }

    /// <returns>The number of nodes that are left.</returns>
    private int MergeSmall(Span<TreeNode> siblings)
    {
        var last = 0;
        for (var i = 1; i < siblings.Length; i++)
        {
            if (CanMerge(siblings[last], siblings[i]))
                siblings[last] = Merge(siblings[last], siblings[i]);
            else if (++last != i)
                siblings[last] = siblings[i];
        }

        return Math.Min(last + 1, siblings.Length);
    }

    private TreeNode Merge(in TreeNode left, in TreeNode right)
    {
        if (!left.IsLeaf)
        {
            TreeNode[] children = [.. left.Children, .. right.Children];
            return Branch(children.AsSpan(0, MergeSmall(children)), spare: null);
        }

        var page = Page.Allocate(pages?.Space, (int)(left.Bytes + right.Bytes));
        left.Span.CopyTo(page.Span);
        right.Span.CopyTo(page.Span[(int)left.Bytes..]);
        pages?.Retire(left.Leaf);
        pages?.Retire(right.Leaf);
        return Marked(page, left.Count + right.Count, left.Prefix);
    }
}
