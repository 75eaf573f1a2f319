namespace Failover.Redis.Protocol;

/// <summary>Reads arguments as Redis does. A malformed one throws <see cref="ErrorReplyException"/>.</summary>
internal static class ArgumentParser
{
    /// <summary>A command name or an option, in upper case.</summary>
    public static string ToWord(byte[] text) => Encoding.UTF8.GetString(text).ToUpperInvariant();

    public static bool Is(this Bytes word, ReadOnlySpan<byte> name) => Ascii.EqualsIgnoreCase(word.Span, name);

    public static long ToNumber(this Bytes text) => ToNumber(text.Span);

    public static long ToNumber(ReadOnlySpan<byte> text) =>
        TryNumber(text) ?? throw new ErrorReplyException("ERR value is not an integer or out of range");

    /// <param name="error">The error reply, also used when the text is not a number.</param>
    public static long AtLeast(this Bytes text, long minimum, string error) =>
        TryNumber(text.Span) is { } number && number >= minimum ? number : throw new ErrorReplyException(error);

    /// <returns>0 waits forever.</returns>
    public static long ToMilliseconds(this Bytes timeout) =>
        timeout.AtLeast(long.MinValue, "ERR timeout is not an integer or out of range") is >= 0 and var number
            ? number
            : throw new ErrorReplyException("ERR timeout is negative");

    /// <returns>True for the first option, and false for the second.</returns>
    public static bool Choose(this Bytes word, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) =>
        word.Is(first) || (word.Is(second) ? false : throw Errors.Syntax);

    /// <returns>-1 if the option is missing.</returns>
    public static int IndexOf(ReadOnlySpan<Bytes> words, ReadOnlySpan<byte> option)
    {
        var index = 0;
        while (index < words.Length && !words[index].Is(option))
            index++;
        return index < words.Length ? index : -1;
    }

    /// <returns>Null unless it is canonical: no plus sign and no leading zeros.</returns>
    public static long? TryNumber(ReadOnlySpan<byte> text) =>
        text is [>= (byte)'1' and <= (byte)'9', ..] or [(byte)'-', >= (byte)'1' and <= (byte)'9', ..] or [(byte)'0']
        && System.Buffers.Text.Utf8Parser.TryParse(text, out long number, out var length)
        && length == text.Length
            ? number
            : null;

    public static byte[] FromNumber(long number)
    {
        Span<byte> digits = stackalloc byte[20];
        number.TryFormat(digits, out var length, default, CultureInfo.InvariantCulture);
        return digits[..length].ToArray();
    }

    public static long Add(long left, long right) =>
        (Int128)left + right == left + right
            ? left + right
            : throw new ErrorReplyException("ERR increment or decrement would overflow");

    public static decimal ToDecimal(this Bytes text, string error = "ERR value is not a valid float")
    {
        const NumberStyles style =
            NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        return decimal.TryParse(text.Span, style, CultureInfo.InvariantCulture, out var number) && text.Span[^1] != 0
            ? number
            : throw new ErrorReplyException(error);
    }

    /// <returns>Without an exponent or trailing zeros.</returns>
    public static Bytes Add(decimal left, decimal right) =>
        Math.Sign(left) == Math.Sign(right) && Math.Abs(left) > decimal.MaxValue - Math.Abs(right)
            ? throw new ErrorReplyException("ERR increment would produce NaN or Infinity")
            : Format(left + right);

    public static int ToDatabase(this Bytes number) =>
        number.ToNumber() is >= 0 and < Databases.Count and var database
            ? (int)database
            : throw new ErrorReplyException("ERR DB index is out of range");

    public static Bytes[] Wrap(IEnumerable<byte[]> words) => [.. words.Select(word => new Bytes(word))];

    /// <summary>Rounds half to even, so that the rest of adding and then subtracting a longer number is rounded to zero.</summary>
    private static string Format(decimal number) =>
        Math.Round(number, 17, MidpointRounding.ToEven) is not 0 and var rounded
            ? rounded.ToString("0.#################", CultureInfo.InvariantCulture)
            : "0";
}

internal static class Errors
{
    public static ErrorReplyException Syntax => new("ERR syntax error");
    public static ErrorReplyException WrongType =>
        new("WRONGTYPE Operation against a key holding the wrong kind of value");
    public static ErrorReplyException NoSuchKey => new("ERR no such key");
    public static ErrorReplyException TooMuch => new("ERR too much at once (failover.limits.body)");
    public static ErrorReplyException KeyTooLong => new("ERR the key is too long (failover.limits.key)");

    public static ErrorReplyException TooManyKeys(long maxBytes) =>
        new($"ERR the reply is larger than {maxBytes >> 20} MiB: use SCAN");

    public static ErrorReplyException Arity(string command) =>
        new($"ERR wrong number of arguments for '{command.ToLowerInvariant()}' command");
}
