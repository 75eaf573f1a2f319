using System.Buffers.Binary;
using Failover.Core.Store.Pages;

namespace Failover.Core.Store.Trees;

/// <summary>A leaf or a branch of a <see cref="RecordTree"/>, with the totals below it. It is stored in its parent's array.</summary>
internal readonly record struct TreeNode
{
    private const int Compressed = 1 << 30;

    /// <summary>A leaf's array, or a branch's children.</summary>
    private readonly object _content;

    /// <summary>A leaf's offset, which may have the flag <see cref="Compressed"/>, or the negated number of a branch's children.</summary>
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

    /// <summary>A leaf in the layout of <see cref="CompressedLeaves"/>.</summary>
    /// <param name="bytes">The length of its records.</param>
    public TreeNode(in Page leaf, int count, ulong prefix, long bytes)
        : this(leaf, count, prefix) => (_offset, Bytes) = (leaf.Offset | Compressed, bytes);

    /// <summary>A branch whose children have been changed in place, and whose totals are known.</summary>
    public TreeNode(in TreeNode branch, int count, long bytes) =>
        (_content, _offset, Count, Bytes, Generation, Prefix) = (
            branch._content,
            branch._offset,
            count,
            bytes,
            branch.Generation,
            branch.Children[0].Prefix
        );

    /// <param name="length">The number of slots that hold children.</param>
    public TreeNode(TreeNode[] slots, int length, long generation)
    {
        (_content, _offset, Generation, Prefix) = (slots, -length, generation, slots[0].Prefix);
        foreach (ref readonly var child in slots.AsSpan(0, length))
            (Count, Bytes) = (Count + child.Count, Bytes + child.Bytes);
    }

    /// <summary>The same branch in another array.</summary>
    private TreeNode(in TreeNode branch, long generation)
    {
        this = branch;
        (_content, Generation) = (branch.Children.ToArray(), generation);
    }

    /// <summary>The number of records.</summary>
    public int Count { get; }

    /// <summary>The total length of the records, before any compression.</summary>
    public long Bytes { get; }

    /// <inheritdoc cref="Page.Generation"/>
    public long Generation { get; }

    /// <summary>The start of the first record, so that most comparisons load no leaf. See <see cref="PrefixOf"/>.</summary>
    public ulong Prefix { get; }

    public LeafMarks Marks { get; init; }

    public bool IsLeaf => _offset >= 0;

    public bool IsCompressed => _offset >= Compressed;

    public Span<TreeNode> Children => Slots.AsSpan(0, -_offset);

    /// <summary>The array of <see cref="Children"/>, which may have room for more.</summary>
    public TreeNode[] Slots => (TreeNode[])_content;

    public Page Leaf
    {
        get
        {
            var (array, offset) = ((byte[])_content, _offset & ~Compressed);
            return new(
                array,
                offset,
                IsCompressed ? CompressedLeaves.LengthOf(array.AsSpan(offset)) : (int)Bytes,
                Generation
            );
        }
    }

    /// <summary>Bytes that begin with the leaf's first record, even if it is compressed.</summary>
    public ReadOnlyMemory<byte> Start =>
        IsCompressed && Leaf is var page
            ? page.Array.AsMemory(page.Offset, page.Length)[CompressedLeaves.HeaderBytes..]
            : Memory;

    /// <summary>The records of a leaf that is not compressed.</summary>
    public ReadOnlySpan<byte> Span => new((byte[])_content, _offset, (int)Bytes);

    /// <inheritdoc cref="Span"/>
    public ReadOnlyMemory<byte> Memory => new((byte[])_content, _offset, (int)Bytes);

    public TreeNode CopyBranch(long generation) => new(this, generation);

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
