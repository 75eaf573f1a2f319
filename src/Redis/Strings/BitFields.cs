using Failover.Redis.Commands;

namespace Failover.Redis.Strings;

/// <summary><c>BITFIELD</c>: integers of any width at any bit of a string.</summary>
internal static class BitFields
{
    private enum Verb
    {
        Get,
        Set,
        Increment,
    }

    private enum Overflow
    {
        Wrap,
        Saturate,
        Fail,
    }

    private readonly record struct Step(
        Verb Verb,
        bool IsSigned,
        int Bits,
        long Offset,
        long Operand,
        Overflow Overflow
    )
    {
        private Int128 Min => IsSigned ? -(Int128.One << (Bits - 1)) : 0;
        private Int128 Max => Min + (Int128.One << Bits) - 1;

        public long Read(in Value text)
        {
            var bytes = BitCommands.BytesAt(text, Offset, Bits);
            var number = 0L;
            for (var i = 0; i < Bits; i++)
                number = (number << 1) + BitCommands.BitAt(bytes, (Offset & 7) + i);
            return Wrapped(number);
        }

        /// <returns>Null if it overflows, and must not be written.</returns>
        public long? Result(long before)
        {
            // Redis takes a negative number that is stored in an unsigned field for a very large one.
            var exact =
                Verb == Verb.Increment ? (Int128)before + Operand
                : IsSigned ? Operand
                : (Int128)(ulong)Operand;
            return (exact >= Min && exact <= Max) || Overflow == Overflow.Wrap ? Wrapped((long)exact)
                : Overflow == Overflow.Saturate ? (long)Int128.Clamp(exact, Min, Max)
                : null;
        }

        private long Wrapped(long number) =>
            IsSigned ? number << (64 - Bits) >> (64 - Bits) : number << (64 - Bits) >>> (64 - Bits);
    }

    public static Reply Run(Context context, ReadOnlySpan<Bytes> args, bool mayWrite)
    {
        var steps = Parse(args[1..]);
        if (!mayWrite && steps.Exists(step => step.Verb != Verb.Get))
            throw new ErrorReplyException("ERR BITFIELD_RO only supports the GET subcommand");
        StringCommands.Get(context, args[0]);

        var (replies, written) = (new Reply[steps.Count], default(HashSet<Bytes>));
        foreach (var (i, step) in steps.Index())
        {
            var (start, before) = (context.Keys.Save(), step.Read(StringCommands.Get(context, args[0])));
            var after = step.Verb == Verb.Get ? before : step.Result(before);
            // As in Redis, a write that fails still extends the string.
            if (step.Verb != Verb.Get)
                BitCommands.Write(context, args[0], step.Offset, step.Bits, after ?? before);
            context.Keys.Release(start, ref written);
            replies[i] = after is { } result ? Reply.Integer(step.Verb == Verb.Set ? before : result) : Reply.Null;
        }

        return Reply.Array(replies);
    }

    private static List<Step> Parse(ReadOnlySpan<Bytes> words)
    {
        var (steps, overflow) = (new List<Step>(), Overflow.Wrap);
        while (!words.IsEmpty)
        {
            if (words.Length > 1 && words[0].Is("OVERFLOW"u8))
            {
                overflow =
                    words[1].Is("WRAP"u8) ? Overflow.Wrap
                    : words[1].Is("SAT"u8) ? Overflow.Saturate
                    : words[1].Is("FAIL"u8) ? Overflow.Fail
                    : throw new ErrorReplyException("ERR Invalid OVERFLOW type specified");
                words = words[2..];
                continue;
            }

            var verb =
                words.Length > 2 && words[0].Is("GET"u8) ? Verb.Get
                : words.Length <= 3 ? throw Errors.Syntax
                : words[0].Choose("SET"u8, "INCRBY"u8) ? Verb.Set
                : Verb.Increment;
            var (isSigned, bits) = TypeOf(words[1].Span);
            var offset = words[2].Span is [(byte)'#', .. var index]
                ? BitCommands.ToOffset(index, bits)
                : BitCommands.ToOffset(words[2].Span);
            steps.Add(new(verb, isSigned, bits, offset, verb == Verb.Get ? 0 : words[3].ToNumber(), overflow));
            words = words[(verb == Verb.Get ? 3 : 4)..];
        }

        return steps;
    }

    private static (bool IsSigned, int Bits) TypeOf(ReadOnlySpan<byte> text) =>
        text is [(byte)'i' or (byte)'u', .. var width]
        && ArgumentParser.TryNumber(width) is >= 1 and var bits
        && bits <= (text[0] == 'i' ? 64 : 63)
            ? (text[0] == 'i', (int)bits)
            : throw new ErrorReplyException(
                "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is."
            );
}
