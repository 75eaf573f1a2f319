using System.Runtime.InteropServices;
using Failover.Core.Store.Pages;
using static Failover.Core.Store.Trees.RecordTree;

namespace Failover.Core.Store.Trees;

/// <summary>Makes the nodes of a tree's next version. It reuses those of the previous version that no pin can see.</summary>
/// <param name="nodes">A stack: the finished children of each branch on the current path.</param>
/// <param name="pages">Null to leave the previous version intact, and to allocate ordinary arrays.</param>
internal readonly struct TreeBuilder(List<TreeNode> nodes, TreePages? pages, bool isText)
{
    private readonly long _pinned = pages is null ? long.MaxValue : Math.Max(pages.Pinned, pages.Space.Pinned);

    public List<TreeNode> Nodes => nodes;

    public TreePages? Pages => pages;

    public int MaxBytes => isText ? MaxChunkBytes : MaxLeafBytes;

    private long Generation => pages?.Space.Generation ?? 0;

    /// <summary>The children of a branch, in an array that may be changed.</summary>
    public (TreeNode[] Children, long Generation) Own(in TreeNode branch) =>
        branch.Generation > _pinned ? (branch.Children, branch.Generation) : ([.. branch.Children], Generation);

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
            var (length, taken) = isText ? (target, target) : Cut(records, target);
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
    public void Group(int first)
    {
        var siblings = CollectionsMarshal.AsSpan(nodes)[first..];
        siblings = siblings[..MergeSmall(siblings)];
        var parents = (siblings.Length + MaxChildren - 1) / MaxChildren;
        for (var i = 0L; i < parents; i++)
        {
            var (from, to) = ((int)(i * siblings.Length / parents), (int)((i + 1) * siblings.Length / parents));
            siblings[(int)i] = new(siblings[from..to].ToArray(), Generation);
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
        && length > 0
        && PagePool.CapacityFor(length) == PagePool.CapacityFor((int)leaf.Bytes);

    private TreeNode NewLeaf(ReadOnlySpan<byte> records, int count) =>
        Fill(Page.Allocate(pages?.Space, records.Length), records, count);

    private TreeNode Fill(in Page page, ReadOnlySpan<byte> records, int count)
    {
        records.CopyTo(page.Span);
        return new(page, count, isText ? 0 : TreeNode.PrefixOf(Leaves.First(records)));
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
            return new(children[..MergeSmall(children)], Generation);
        }

        var page = Page.Allocate(pages?.Space, (int)(left.Bytes + right.Bytes));
        left.Span.CopyTo(page.Span);
        right.Span.CopyTo(page.Span[(int)left.Bytes..]);
        pages?.Retire(left.Leaf);
        pages?.Retire(right.Leaf);
        return new(page, left.Count + right.Count, left.Prefix);
    }
}
