namespace Failover.Core.Store.Trees;

/// <summary>The offsets and indexes of three records that cut a leaf into quarters, so that a search reads only one of those.</summary>
/// <remarks>The default has no marks, and starts each search at the first record.</remarks>
internal readonly record struct LeafMarks(ulong Bits)
{
    private const int Parts = 4;

    /// <summary>Enough for an offset or an index below <see cref="RecordTree.MaxLeafBytes"/>.</summary>
    private const int NumberBits = 10;
    private const int NumberMask = (1 << NumberBits) - 1;

    public static LeafMarks Of(ReadOnlySpan<byte> leaf)
    {
        var (bits, at, index) = (0UL, 0, 0);
        for (var part = 1; part < Parts && leaf.Length <= RecordTree.MaxLeafBytes; part++)
        {
            for (var target = leaf.Length * part / Parts; at < target; index++)
                Leaves.Read(leaf, ref at);
            if (at < leaf.Length)
                bits = (bits << (2 * NumberBits)) | (uint)((index << NumberBits) | at);
        }

        return new(bits);
    }

    /// <returns>The offset of the record with this index.</returns>
    public int OffsetOf(ReadOnlySpan<byte> leaf, int index)
    {
        var bits = Bits;
        while (IndexIn(bits) > index)
            bits >>= 2 * NumberBits;
        return Leaves.Skip(leaf, OffsetIn(bits), index - IndexIn(bits));
    }

    /// <summary>In a sorted leaf, a record before which all are smaller than the key.</summary>
    /// <param name="prefix">The key's <see cref="TreeNode.PrefixOf"/>.</param>
    public (int At, int Index) Before(ReadOnlySpan<byte> leaf, ReadOnlySpan<byte> key, ulong prefix)
    {
        var bits = Bits;
        while (bits != 0 && !Leaves.IsBelow(Leaves.First(leaf[OffsetIn(bits)..]), key, prefix))
            bits >>= 2 * NumberBits;
        return (OffsetIn(bits), IndexIn(bits));
    }

    private static int OffsetIn(ulong bits) => (int)bits & NumberMask;

    private static int IndexIn(ulong bits) => (int)(bits >> NumberBits) & NumberMask;
}
