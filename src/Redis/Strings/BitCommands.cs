using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using Failover.Redis.Commands;

namespace Failover.Redis.Strings;

/// <summary>Strings as bitmaps. Bit 0 is the most significant bit of the first byte.</summary>
internal static class BitCommands
{
    public static readonly CommandSpec[] All =
    [
        new("GETBIT", 3, Traits.Key, GetBit),
        new("SETBIT", 4, Traits.WritesKey, SetBit),
        new("BITCOUNT", -2, Traits.Key, Count),
        new("BITPOS", -3, Traits.Key, Position),
        new("BITOP", -4, Traits.WritesKey, Combine) { KeyAt = 2 },
        new("BITFIELD", -2, Traits.WritesKey, (c, a) => BitFields.Run(c, a, mayWrite: true)),
        new("BITFIELD_RO", -2, Traits.Key, (c, a) => BitFields.Run(c, a, mayWrite: false)),
    ];

    public static ErrorReplyException BadOffset => new("ERR bit offset is not an integer or out of range");

    /// <summary>Bits beyond the end are 0.</summary>
    public static int BitAt(ReadOnlySpan<byte> bytes, long bit) =>
        bit >> 3 < bytes.Length ? (bytes[(int)(bit >> 3)] >> (7 - (int)(bit & 7))) & 1 : 0;

    /// <summary>The bytes of a string that hold these bits. Those beyond its end are left out.</summary>
    public static ReadOnlySpan<byte> BytesAt(in Value text, long offset, int bits)
    {
        var (first, end) = (offset >> 3, Math.Min(((offset + bits - 1) >> 3) + 1, text.Size));
        return first < end ? text.Slice((int)first, (int)(end - first)).Span : [];
    }

    /// <param name="unit">The bits that one step of the offset stands for.</param>
    public static long ToOffset(ReadOnlySpan<byte> text, int unit = 1) =>
        ArgumentParser.TryNumber(text) is >= 0 and var steps && steps <= uint.MaxValue / unit
            ? steps * unit
            : throw BadOffset;

    /// <summary>Writes the low bits of a number, and extends the string if necessary.</summary>
    public static void Write(Context context, Bytes key, long offset, int bits, long number)
    {
        var (first, last) = (offset >> 3, (offset + bits - 1) >> 3);
        if (last >= context.Limits.ValueBytes)
            throw new ErrorReplyException("ERR string exceeds maximum allowed size (failover.limits.value)");
        var current = BytesAt(StringCommands.Get(context, key), offset, bits);
        var part = new byte[last - first + 1];
        for (var i = 0; i < part.Length * 8; i++)
        {
            var index = (first << 3) + i - offset;
            var bit = index >= 0 && index < bits ? (int)(number >> (bits - 1 - (int)index)) & 1 : BitAt(current, i);
            part[i >> 3] |= (byte)(bit << (7 - (i & 7)));
        }

        if (!current.SequenceEqual(part))
            StringCommands.Overwrite(context, key, (int)first, new Bytes(part), "setbit");
    }

    private static Reply GetBit(Context context, ReadOnlySpan<Bytes> args)
    {
        var offset = ToOffset(args[1].Span);
        return Reply.Integer(BitAt(BytesAt(StringCommands.Get(context, args[0]), offset, 1), offset & 7));
    }

    private static Reply SetBit(Context context, ReadOnlySpan<Bytes> args)
    {
        var offset = ToOffset(args[1].Span);
        if (ArgumentParser.TryNumber(args[2].Span) is not ((0 or 1) and var bit))
            throw new ErrorReplyException("ERR bit is not an integer or out of range");
        var before = GetBit(context, args);
        Write(context, args[0], offset, 1, bit);
        return before;
    }

    private static Reply Count(Context context, ReadOnlySpan<Bytes> args)
    {
        if (StringCommands.Get(context, args[0]) is not { Exists: true } value)
            return Reply.Integer(0);
        if (args.Length is 2 or > 4)
            throw Errors.Syntax;
        if (args.Length > 2 && (args[1].ToNumber(), args[2].ToNumber()) is (< 0, < 0) and var (from, to) && from > to)
            return Reply.Integer(0);
        var (start, end) = Range(args[1..], (int)value.Size);
        if (start == end)
            return Reply.Integer(0);
        var (first, last) = ((int)(start >> 3), (int)((end - 1) >> 3));
        context.Spend((last - first) >> 11);
        var count = value.Chunks(first, last + 1).Sum(chunk => PopCount(chunk.Span));
        var before = value.Slice(first, 1).Span[0] >> (8 - (int)(start & 7));
        var after = value.Slice(last, 1).Span[0] & (0x7F >> (int)((end - 1) & 7));
        return Reply.Integer(count - int.PopCount(before) - int.PopCount(after));
    }

    /// <summary>Counting in words is many times faster than in bytes.</summary>
    private static long PopCount(ReadOnlySpan<byte> bytes) =>
        TensorPrimitives.PopCount(MemoryMarshal.Cast<byte, ulong>(bytes))
        + TensorPrimitives.PopCount(bytes[(bytes.Length & ~7)..]);

    private static Reply Position(Context context, ReadOnlySpan<Bytes> args)
    {
        if (args[1].ToNumber() is not ((0 or 1) and var wanted))
            throw new ErrorReplyException("ERR The bit argument must be 1 or 0.");
        if (StringCommands.Get(context, args[0]) is not { Exists: true } value)
            return Reply.Integer(-wanted);
        var (start, end) = args.Length <= 5 ? Range(args[2..], (int)value.Size) : throw Errors.Syntax;
        context.Spend((end - start) >> 16);
        var (offset, other) = (start & ~7, (byte)(wanted == 0 ? 0xFF : 0));
        foreach (var chunk in value.Chunks((int)(start >> 3), (int)((end + 7) >> 3)))
        {
            var bytes = chunk.Span;
            for (var at = 0; bytes[at..].IndexOfAnyExcept(other) is >= 0 and var skipped; at++)
            {
                at += skipped;
                for (var bit = Math.Max(8L * at, start - offset); bit < Math.Min(8L * (at + 1), end - offset); bit++)
                {
                    if (BitAt(bytes, bit) == wanted)
                        return Reply.Integer(offset + bit);
                }
            }

            offset += 8L * bytes.Length;
        }

        // Without an explicit end, the string counts as padded with zeros.
        return Reply.Integer(wanted == 0 && args.Length < 4 && start < end ? end : -1);
    }

    /// <summary>Converts <c>[START [END [BYTE|BIT]]]</c> to a range of bits whose end is exclusive.</summary>
    private static (long Start, long End) Range(ReadOnlySpan<Bytes> args, int bytes)
    {
        var (first, last) = (args.Length > 0 ? args[0].ToNumber() : 0, args.Length > 1 ? args[1].ToNumber() : -1);
        var unit = args.Length > 2 && args[2].Choose("BIT"u8, "BYTE"u8) ? 1 : 8;
        var length = bytes * 8L / unit;
        first = Math.Max(first < 0 ? first + length : first, 0);
        last = Math.Min(Math.Max(last < 0 ? last + length : last, 0), length - 1);
        return first > last ? (0, 0) : (first * unit, (last + 1) * unit);
    }

    private static Reply Combine(Context context, ReadOnlySpan<Bytes> args)
    {
        var isNot = args[0].Is("NOT"u8);
        Action<ReadOnlySpan<byte>, Span<byte>> combine =
            args[0].Is("AND"u8) ? (source, result) => TensorPrimitives.BitwiseAnd(source, result, result)
            : args[0].Is("OR"u8) ? (source, result) => TensorPrimitives.BitwiseOr(source, result, result)
            : args[0].Is("XOR"u8) ? (source, result) => TensorPrimitives.Xor(source, result, result)
            : isNot ? TensorPrimitives.OnesComplement
            : throw Errors.Syntax;
        if (isNot && args.Length != 3)
            throw new ErrorReplyException("ERR BITOP NOT must be called with a single source key.");

        var sources = Array.ConvertAll(args[2..].ToArray(), key => StringCommands.Get(context, key));
        var length = sources.Max(source => source.Size);
        context.Spend(length * sources.Length >> 11);
        var (result, isAnd) = (new byte[length], args[0].Is("AND"u8));
        if (isAnd)
            result.AsSpan(0, (int)sources.Min(source => source.Size)).Fill(0xFF);
        foreach (var source in sources)
        {
            var at = 0;
            foreach (var chunk in source.Chunks(0, (int)source.Size))
            {
                combine(chunk.Span, result.AsSpan(at, chunk.Length));
                at += chunk.Length;
            }
        }

        var target = context.Key(args[1]);
        if (result.Length == 0)
        {
            context.Keys.Delete(target);
        }
        else
        {
            context.Keys.Set(target, new Value(DataType.String, new Bytes(result)));
            context.Keys.Notify(KeyEvents.String, "set", target);
        }

        return Reply.Integer(result.Length);
    }
}
