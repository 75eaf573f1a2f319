using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using Failover.Core.Store.Trees;

namespace Failover.Core.Store.Sets;

/// <summary>
/// A small set of integers, in a third of the memory of its records: a zero, a width, then the members in that many bytes each. They are in
/// the order of their records, which are computed on demand.
/// </summary>
/// <remarks>The layout exists only in memory: the log and snapshots have the records.</remarks>
internal readonly struct IntegerSet(ReadOnlyMemory<byte> packed)
{
    /// <summary>Redis lists a set of integers up to this size in numeric order, and applications rely on that.</summary>
    public const int MaxMembers = 512;
    public const int MaxDigits = 20;

    private const int HeaderBytes = 2;
    private const int MaxRecordBytes = sizeof(uint) + MaxDigits;

    public int Count => (packed.Length - HeaderBytes) / packed.Span[1];

    /// <summary>An upper bound of the length of <see cref="ToLeaf"/>.</summary>
    public int LeafBytes => Count * (1 + MaxRecordBytes);

    /// <summary>No record of a set is empty, so no leaf starts with a zero.</summary>
    public static bool IsPacked(in Value value) => value.Type is SetType && value.Bytes.Span is [0, ..];

    public static Span<byte> Format(long member, Span<byte> buffer)
    {
        member.TryFormat(buffer, out var length, default, CultureInfo.InvariantCulture);
        return buffer[..length];
    }

    /// <summary>Applies splices to a set that is not a tree.</summary>
    /// <returns>Null if the result cannot be packed, or the splices are malformed. Empty if no member is left.</returns>
    public static Bytes? TryEdit(in Value before, Bytes splices)
    {
        var old = IsPacked(before) ? new IntegerSet(before.Bytes.Memory).ToArray() : TryParse(before.Bytes.Span);
        if (old is null)
            return default(Bytes?);
        var (members, kept) = (new List<long>(old.Length + 4), 0);
        for (var reader = new PackedReader(splices.Memory); !reader.IsAtEnd; )
        {
            var (start, removed, records) = (reader.ReadNumber(), reader.ReadNumber(), reader.ReadText());
            if (start < kept || removed < 0 || removed > old.Length - start || TryParse(records.Span) is not { } added)
                return default(Bytes?);
            members.AddRange(old.AsSpan(kept..(int)start));
            members.AddRange(added);
            kept = (int)(start + removed);
            if (members.Count > MaxMembers)
                return default(Bytes?);
        }

        members.AddRange(old.AsSpan(kept));
        return TryPack(CollectionsMarshal.AsSpan(members));
    }

    public long[] ToArray()
    {
        var members = new long[Count];
        var bytes = packed.Span;
        for (var i = 0; i < members.Length; i++)
            members[i] = MemberAt(bytes, i);
        return members;
    }

    public Bytes RecordAt(int index) =>
        new(RecordOf(MemberAt(packed.Span, index), stackalloc byte[MaxRecordBytes]).ToArray());

    /// <summary>The number of records that are smaller than the key.</summary>
    public int LowerBound(ReadOnlySpan<byte> key)
    {
        Span<byte> record = stackalloc byte[MaxRecordBytes];
        var bytes = packed.Span;
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) =
                RecordOf(MemberAt(bytes, middle), record).SequenceCompareTo(key) < 0
                    ? (middle + 1, high)
                    : (low, middle);
        }

        return low;
    }

    /// <summary>All records, each after its length.</summary>
    public ReadOnlyMemory<byte> ToLeaf()
    {
        var (leaf, length) = (GC.AllocateUninitializedArray<byte>(LeafBytes), 0);
        foreach (var member in ToArray())
        {
            leaf[length] = (byte)RecordOf(member, leaf.AsSpan(length + 1)).Length;
            length += 1 + leaf[length];
        }

        return leaf.AsMemory(0, length);
    }

    private static long MemberAt(ReadOnlySpan<byte> packed, int index)
    {
        var digits = packed.Slice(HeaderBytes + (index * packed[1]), packed[1]);
        long member = (sbyte)digits[0];
        foreach (var digit in digits[1..])
            member = (member << 8) | digit;
        return member;
    }

    private static Span<byte> RecordOf(long member, Span<byte> buffer)
    {
        var text = Format(member, buffer[sizeof(uint)..]);
        BinaryPrimitives.WriteUInt32BigEndian(buffer, Bytes.HashOf(text));
        return buffer[..(sizeof(uint) + text.Length)];
    }

    /// <returns>Null if there are too many records, or one is not an integer in its shortest form.</returns>
    private static long[]? TryParse(ReadOnlySpan<byte> records)
    {
        List<long>? members = null;
        Span<byte> shortest = stackalloc byte[MaxDigits];
        for (var at = 0; at < records.Length; )
        {
            if (
                Leaves.Read(records, ref at) is not [_, _, _, _, .. var text]
                || !long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var member)
                || !Format(member, shortest).SequenceEqual(text)
                || members?.Count == MaxMembers
            )
                return null;
            (members ??= []).Add(member);
        }

        return members?.ToArray() ?? [];
    }

    private static Bytes? TryPack(ReadOnlySpan<long> members)
    {
        var magnitudes = 0L;
        foreach (var member in members)
            magnitudes |= member ^ (member >> 63);
        var width = ((int)(64 - long.LeadingZeroCount(magnitudes)) / 8) + 1;
        var length = members.IsEmpty ? 0 : HeaderBytes + (members.Length * width);
        if (members.Length > MaxMembers || length > ItemHeap.MaxInlineBytes)
            return default(Bytes?);
        if (length == 0)
            return default(Bytes);

        var (bytes, at) = (new byte[length], HeaderBytes);
        bytes[1] = (byte)width;
        foreach (var member in members)
        {
            for (var digit = width - 1; digit >= 0; digit--)
                bytes[at++] = (byte)(member >> (8 * digit));
        }

        return new Bytes(bytes);
    }
}
