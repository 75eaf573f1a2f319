using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Failover.Core.Store.Trees;

/// <summary>Reads the records of a leaf, each of which follows its length.</summary>
internal static class Leaves
{
    /// <param name="at">The offset of a record's length. It advances to the next one.</param>
    /// <exception cref="InvalidDataException">The record is truncated.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> Read(ReadOnlySpan<byte> leaf, scoped ref int at)
    {
        int length = leaf[at++];
        if (length > 0x7F)
            (length, at) = ReadLongLength(leaf, at - 1);
        if (length > leaf.Length - at)
            ThrowTruncated();
        at += length;
        return leaf.Slice(at - length, length);
    }

    /// <returns>The offset after this many records.</returns>
    public static int Skip(ReadOnlySpan<byte> leaf, int at, int records)
    {
        for (; records > 0; records--)
            Read(leaf, ref at);
        return at;
    }

    /// <summary>In a sorted leaf, skips quickly over records that are certainly below a key. It may stop early.</summary>
    /// <param name="prefix">The key's <see cref="TreeNode.PrefixOf"/>.</param>
    /// <returns>The offset at which it has stopped, and the number of records before that.</returns>
    public static (int At, int Count) SkipBelow(ReadOnlySpan<byte> leaf, ulong prefix)
    {
        // The bytes after a short record can only make it look larger.
        var (at, count) = (0, 0);
        while (
            at < leaf.Length - sizeof(ulong)
            && leaf[at] is var length and <= 0x7F
            && BinaryPrimitives.ReadUInt64BigEndian(leaf.Slice(at + 1, sizeof(ulong))) < prefix
        )
            (at, count) = (at + 1 + length, count + 1);
        return (at, count);
    }

    /// <inheritdoc cref="SkipBelow" path="/param"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool IsBelow(ReadOnlySpan<byte> record, ReadOnlySpan<byte> key, ulong prefix) =>
        TreeNode.PrefixOf(record) is var start
        && (start < prefix || (start == prefix && record.SequenceCompareTo(key) < 0));

    public static int Count(ReadOnlySpan<byte> leaf)
    {
        var count = 0;
        for (var at = 0; at < leaf.Length; count++)
            Read(leaf, ref at);
        return count;
    }

    public static ReadOnlySpan<byte> First(ReadOnlySpan<byte> leaf)
    {
        var at = 0;
        return Read(leaf, ref at);
    }

    private static (int Length, int At) ReadLongLength(ReadOnlySpan<byte> leaf, int at)
    {
        for (var (length, shift) = (0L, 0); at < leaf.Length && length <= int.MaxValue && shift < 35; shift += 7)
        {
            length |= (leaf[at] & 0x7FL) << shift;
            if (leaf[at++] <= 0x7F && length <= int.MaxValue)
                return ((int)length, at);
        }

        throw new InvalidDataException("truncated record");
    }

    private static void ThrowTruncated() => throw new InvalidDataException("truncated record");
}
