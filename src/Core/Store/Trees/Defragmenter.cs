using Failover.Core.Store.Pages;

namespace Failover.Core.Store.Trees;

/// <summary>Moves the leaves of a map's trees out of memory that is mostly free, a few at a time, while the pool is fragmented.</summary>
/// <remarks>
/// Leaves change their size class as they grow, split and shrink. Without this, the few that stay would keep the memory of a class
/// that nothing needs any more. Like a write, it invalidates borrowed values.
/// </remarks>
internal sealed class Defragmenter(PageSpace space)
{
    /// <summary>It examines this many bytes for each one that writes allocate, so that it frees memory faster than they take it.</summary>
    private const int Pace = 4;

    /// <summary>A few milliseconds of work.</summary>
    private const long MaxStepBytes = 4 << 20;

    /// <summary>The cost of looking at a value or at a small leaf.</summary>
    private const int MinCostBytes = 64;

    private long _paidThrough;

    /// <summary>Continues with a tree that has just been edited. The watch history pins the newest large tree at all other times.</summary>
    /// <param name="allocatedBefore"><see cref="PageSpace.AllocatedBytes"/> before the edit.</param>
    public void OnEdited(RecordTree tree, long allocatedBefore)
    {
        var allocated = space.AllocatedBytes;
        var budget = Math.Min(MaxStepBytes, Pace * (allocated - allocatedBefore));
        if (!space.Pool.IsFragmented || space.Pinned > 0)
            return;
        Continue(tree, ref budget);
        space.AllocatedBytes = allocated;
    }

    /// <summary>Continues with the map's next trees.</summary>
    /// <param name="extraBytes">How much to examine beyond what the writes since the last step have paid for.</param>
    public void Step(StoredMap map, long extraBytes = 0)
    {
        var allocated = space.AllocatedBytes;
        var perTable = Math.Min(MaxStepBytes, extraBytes + (Pace * (allocated - _paidThrough)));
        _paidThrough = allocated;
        if (perTable == 0 || !space.Pool.IsFragmented || space.Pinned > 0)
            return;
        foreach (var table in map.Tables)
        {
            var (heap, budget) = (table.Heap, perTable);
            for (var left = heap.Segments; left > 0 && budget > 0; left--)
            {
                budget -= MinCostBytes;
                if (heap.TreeAt(heap.NextToMove) is not { } tree || Continue(tree, ref budget))
                    heap.NextToMove = (heap.NextToMove + 1) % heap.Segments;
            }
        }

        // Its own copies pay for nothing.
        space.AllocatedBytes = allocated;
    }

    /// <returns>Whether it has finished with the tree.</returns>
    private bool Continue(RecordTree tree, ref long budget)
    {
        if (tree.Pages is not { Pinned: 0 } pages || pages.Current != tree.Generation)
            return true;
        var root = tree.Root;
        Visit(pages, ref root, first: 0, ref budget);
        if (root.IsLeaf)
            tree.Replace(root);
        if (pages.NextToMove < tree.Count)
            return false;
        pages.NextToMove = 0;
        return true;
    }

    private void Visit(TreePages pages, ref TreeNode node, int first, ref long budget)
    {
        if (first + node.Count <= pages.NextToMove || budget <= 0)
            return;
        if (!node.IsLeaf)
        {
            foreach (ref var child in node.Children)
            {
                Visit(pages, ref child, first, ref budget);
                first += child.Count;
            }

            return;
        }

        var page = node.Leaf;
        (pages.NextToMove, budget) = (first + node.Count, budget - Math.Max(MinCostBytes, page.Length));
        if (page.Generation <= 0 || !space.Pool.ShouldMove(new(page.Array, page.Offset, page.Length)))
            return;
        node = RecordTree.Copy(node, space);
        pages.Retire(page);
    }
}
