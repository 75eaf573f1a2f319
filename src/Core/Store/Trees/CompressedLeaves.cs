using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;

namespace Failover.Core.Store.Trees;

/// <summary>
/// Encodes the records of several leaves in one page: its 16-bit length, the first record as it is, so that a search can compare it, and
/// the others as a Zstandard frame. The layout exists only in memory.
/// </summary>
/// <remarks>A tree's size counts the records in full, as snapshots, exports and replies do.</remarks>
internal static class CompressedLeaves
{
    /// <summary>A longer run compresses better, and makes each read of one of its records slower.</summary>
    public const int MinRunBytes = 3 * RecordTree.MaxLeafBytes;
    public const int MaxRunBytes = MinRunBytes + RecordTree.MaxLeafBytes;

    /// <summary>Incompressible records grow by a few bytes.</summary>
    public const int MaxBytes = MaxRunBytes + 128;
    public const int HeaderBytes = sizeof(ushort);

    /// <summary>The best level without entropy-coded literals, whose tables take longer than a small frame itself.</summary>
    private const int Quality = -1;

    [ThreadStatic]
    private static ZstandardEncoder? _encoder;

    [ThreadStatic]
    private static ZstandardDecoder? _decoder;

    /// <summary>A command reads the same leaf several times. Pages are reused, so the leaf is recognized by its content.</summary>
    [ThreadStatic]
    private static (byte[] Content, byte[] Records)? _latest;

    /// <returns>The length that it has written.</returns>
    public static int Compress(ReadOnlySpan<byte> records, Span<byte> page)
    {
        var first = Leaves.Skip(records, 0, 1);
        records[..first].CopyTo(page[HeaderBytes..]);
        var (encoder, start) = (_encoder ??= new(Quality), HeaderBytes + first);
        encoder.Reset();
        var status = encoder.Compress(records[first..], page[start..], out _, out var written, isFinalBlock: true);
        Invariant.Holds(status == OperationStatus.Done);
        BinaryPrimitives.WriteUInt16LittleEndian(page, (ushort)(start + written));
        return start + written;
    }

    public static int LengthOf(ReadOnlySpan<byte> page) => BinaryPrimitives.ReadUInt16LittleEndian(page);

    /// <returns>Null if the leaf is damaged.</returns>
    public static byte[]? Expand(in TreeNode leaf)
    {
        if (_latest is var (known, expanded) && leaf.Start.Span.SequenceEqual(known))
            return expanded;
        var (content, records) = (leaf.Start.ToArray(), GC.AllocateUninitializedArray<byte>((int)leaf.Bytes));
        var first = Leaves.Skip(content, 0, 1);
        content.AsSpan(0, first).CopyTo(records);
        var decoder = _decoder ??= new();
        decoder.Reset();
        var status = decoder.Decompress(content.AsSpan(first), records.AsSpan(first), out _, out var written);
        if (status != OperationStatus.Done || first + written != records.Length)
            return null;
        _latest = (content, records);
        return records;
    }
}
