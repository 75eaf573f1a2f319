using System.Buffers.Binary;
using Failover.Core.Store.Pages;

namespace Failover.Core.Store.Trees;

/// <summary>A leaf or a branch of a <see cref="RecordTree"/>, with the totals below it. It is stored in its parent's array.</summary>
internal readonly record struct TreeNode
{
    private const int Branch = -1;

    /// <summary>A leaf's array, or a branch's children.</summary>
    private readonly object _content;
    private readonly int _offset;

    /// <param name="prefix">See <see cref="Prefix"/>.</param>
    public TreeNode(in Page leaf, int count, ulong prefix) =>
        (_content, _offset, Count, Bytes, Generation, Prefix) = (
            leaf.Array,
            leaf.Offset,
            count,
            leaf.Length,
            leaf.Generation,
            prefix
        );

    /// <summary>A branch whose totals are known.</summary>
    public TreeNode(TreeNode[] children, long generation, int count, long bytes) =>
        (_content, _offset, Count, Bytes, Generation, Prefix) = (
            children,
            Branch,
            count,
            bytes,
            generation,
            children[0].Prefix
        );

    public TreeNode(TreeNode[] children, long generation)
    {
        (_content, _offset, Generation, Prefix) = (children, Branch, generation, children[0].Prefix);
        foreach (ref readonly var child in children.AsSpan())
            (Count, Bytes) = (Count + child.Count, Bytes + child.Bytes);
    }

    /// <summary>The number of records.</summary>
    public int Count { get; }

    /// <summary>The total length of the leaves.</summary>
    public long Bytes { get; }

    /// <inheritdoc cref="Page.Generation"/>
    public long Generation { get; }

    /// <summary>The start of the first record, so that most comparisons load no leaf. See <see cref="PrefixOf"/>.</summary>
    public ulong Prefix { get; }

    public bool IsLeaf => _offset != Branch;

    public TreeNode[] Children => (TreeNode[])_content;

    public Page Leaf => new((byte[])_content, _offset, (int)Bytes, Generation);

    public ReadOnlySpan<byte> Span => new((byte[])_content, _offset, (int)Bytes);

    public ReadOnlyMemory<byte> Memory => new((byte[])_content, _offset, (int)Bytes);

    /// <summary>The first eight bytes, padded with zeros. Records whose prefixes differ compare like their prefixes.</summary>
    public static ulong PrefixOf(ReadOnlySpan<byte> record)
    {
        if (record.Length >= sizeof(ulong))
            return BinaryPrimitives.ReadUInt64BigEndian(record);
        var prefix = 0UL;
        for (var i = 0; i < record.Length; i++)
            prefix |= (ulong)record[i] << (56 - (8 * i));
        return prefix;
    }
}
