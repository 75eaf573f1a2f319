using System.Numerics;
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
        var current = StringCommands.Get(context, key).GetValueOrDefault().Span;
        var part = new byte[last - first + 1];
        for (var i = 0; i < part.Length * 8; i++)
        {
            var index = (first << 3) + i - offset;
            var bit =
                index >= 0 && index < bits
                    ? (int)(number >> (bits - 1 - (int)index)) & 1
                    : BitAt(current, offset + index);
            part[i >> 3] |= (byte)(bit << (7 - (i & 7)));
        }

        if (last >= current.Length || !current.Slice((int)first, part.Length).SequenceEqual(part))
            StringCommands.Overwrite(context, key, (int)first, new Bytes(part), "setbit");
    }

    private static Reply GetBit(Context context, ReadOnlySpan<Bytes> args)
    {
        var offset = ToOffset(args[1].Span);
        return Reply.Integer(BitAt(StringCommands.Get(context, args[0]).GetValueOrDefault().Span, offset));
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
        if (StringCommands.Get(context, args[0]) is not { } value)
            return Reply.Integer(0);
        if (args.Length is 2 or > 4)
            throw Errors.Syntax;
        if (args.Length > 2 && (args[1].ToNumber(), args[2].ToNumber()) is (< 0, < 0) and var (from, to) && from > to)
            return Reply.Integer(0);
        var (bit, end) = Range(args[1..], value.Length);
        var bytes = value.Span;
        var count = 0L;
        while (bit < end)
        {
            var isWholeByte = (bit & 7) == 0 && end - bit >= 8;
            count += isWholeByte ? BitOperations.PopCount(bytes[(int)(bit >> 3)]) : BitAt(bytes, bit);
            bit += isWholeByte ? 8 : 1;
        }

        return Reply.Integer(count);
    }

    private static Reply Position(Context context, ReadOnlySpan<Bytes> args)
    {
        if (args[1].ToNumber() is not ((0 or 1) and var wanted))
            throw new ErrorReplyException("ERR The bit argument must be 1 or 0.");
        if (StringCommands.Get(context, args[0]) is not { } value)
            return Reply.Integer(-wanted);
        var (start, end) = args.Length <= 5 ? Range(args[2..], value.Length) : throw Errors.Syntax;
        var bytes = value.Span;
        for (var bit = start; bit < end; bit++)
        {
            if ((bit & 7) == 0 && bytes[(int)(bit >> 3)] == (wanted == 0 ? 0xFF : 0))
                bit += 7;
            else if (BitAt(bytes, bit) == wanted)
                return Reply.Integer(bit);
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
        Func<byte, byte, int> combine =
            args[0].Is("AND"u8) ? (a, b) => a & b
            : args[0].Is("OR"u8) ? (a, b) => a | b
            : args[0].Is("XOR"u8) ? (a, b) => a ^ b
            : isNot ? (_, b) => ~b
            : throw Errors.Syntax;
        if (isNot && args.Length != 3)
            throw new ErrorReplyException("ERR BITOP NOT must be called with a single source key.");

        var sources = Array.ConvertAll(args[2..].ToArray(), key =>
            StringCommands.Get(context, key).GetValueOrDefault()
        );
        var result = new byte[sources.Max(source => source.Length)];
        context.Spend((long)result.Length * sources.Length >> 7);
        sources[0].Span.CopyTo(result);
        foreach (var source in sources.Skip(isNot ? 0 : 1))
        {
            var bytes = source.Span;
            for (var i = 0; i < result.Length; i++)
                result[i] = (byte)combine(result[i], i < bytes.Length ? bytes[i] : default);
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
