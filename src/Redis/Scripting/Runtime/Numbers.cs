namespace Failover.Redis.Scripting.Runtime;

/// <summary>Converts between numbers and text.</summary>
internal static class Numbers
{
    public static string Format(double number, string format = "g14") =>
        number switch
        {
            double.NaN => "nan",
            double.PositiveInfinity => "inf",
            double.NegativeInfinity => "-inf",
            _ => number.ToString(format, CultureInfo.InvariantCulture),
        };

    /// <summary>Formats with full precision.</summary>
    /// <param name="maxPlain">Integers up to this magnitude have no exponent.</param>
    public static Bytes ToBytes(double number, double maxPlain)
    {
        if (!double.IsInteger(number) || Math.Abs(number) > maxPlain)
            return Format(number, "r");
        Span<byte> digits = stackalloc byte[20];
        ((long)number).TryFormat(digits, out var length, default, CultureInfo.InvariantCulture);
        return new(digits[..length].ToArray());
    }

    /// <returns>Null unless the text is a number.</returns>
    public static double? Parse(ReadOnlySpan<byte> text, Budget budget, int radix = 10)
    {
        budget.Spend(4L * text.Length);
        text = text[Ascii.Trim(text)];
        if (radix == 10 && double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number))
            return number;
        var sign = text.StartsWith((byte)'-') ? -1 : 1;
        if (text is [(byte)'-' or (byte)'+', .. var unsigned])
            text = unsigned;
        if (radix is 10 or 16 && text is [(byte)'0', (byte)'x' or (byte)'X', .. var hex])
            return sign * ParseDigits(hex, 16);
        return sign
            * (
                radix == 10 && Ascii.EqualsIgnoreCase(text, "inf"u8)
                    ? double.PositiveInfinity
                    : ParseDigits(text, radix)
            );
    }

    private static double? ParseDigits(ReadOnlySpan<byte> digits, int radix)
    {
        var number = 0.0;
        foreach (var c in digits)
        {
            var digit =
                char.IsAsciiDigit((char)c) ? c - '0'
                : char.IsAsciiLetter((char)c) ? (c | ' ') - 'a' + 10
                : radix;
            if (digit >= radix)
                return null;
            number = number * radix + digit;
        }

        return digits.IsEmpty ? null : number;
    }
}
