using Failover.Core.Store.Pages;

namespace Failover.Core.Store.Trees;

/// <summary>Owns the leaves of one tree in a replica's map, through all of its versions. Its pins keep single versions.</summary>
/// <remarks>No two trees share a leaf: <c>COPY</c> shares the whole tree, and the next edit of either key clones it.</remarks>
internal sealed class TreePages(PageSpace space) : PinChain
{
    /// <summary>The leaves of a larger tree are freed in the background.</summary>
    private const long MaxFreedAtOnce = 256 << 10;

    private int _keys;

    public override PageSpace Space => space;

    /// <summary>The generation of the newest version. It is 0 during an edit, so that a failure cannot free a page twice.</summary>
    public long Current { get; set; }

    /// <summary>The index of the record at which <see cref="Defragmenter"/> continues.</summary>
    public int NextToMove { get; set; }

    public bool IsShared => Volatile.Read(ref _keys) > 1;

    public void AddKey() => Interlocked.Increment(ref _keys);

    /// <summary>Retires the tree with its last key.</summary>
    /// <param name="version">The version that the key had.</param>
    public void RemoveKey(RecordTree version)
    {
        if (Interlocked.Decrement(ref _keys) == 0 && version.Generation == Current)
            RetireAll(version.Root);
    }

    /// <summary>Retires the leaves of a subtree that the live data no longer uses.</summary>
    public void RetireAll(in TreeNode node)
    {
        if (node is { IsLeaf: false, Bytes: > MaxFreedAtOnce })
            RetireLater(node);
        else
            RetireNow(node);
    }

    protected override void Free(in Page page) => space.Retire(page);

    private void RetireLater(TreeNode node) => space.Pool.Defer(() => RetireNow(node));

    private void RetireNow(in TreeNode node)
    {
        if (node.IsLeaf)
        {
            Retire(node.Leaf);
            return;
        }

        foreach (ref readonly var child in node.Children)
            RetireNow(child);
    }
}
