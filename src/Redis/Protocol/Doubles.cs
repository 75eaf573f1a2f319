namespace Failover.Redis.Protocol;

/// <summary>Scores and timeouts, as Redis reads and writes them.</summary>
internal static class Doubles
{
    /// <summary>No formatted number is longer.</summary>
    public const int MaxLength = 32;

    private const NumberStyles Style =
        NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    public static double ToDouble(this Bytes text, string error = "ERR value is not a valid float") =>
        TryParse(text.Span) ?? throw new ErrorReplyException(error);

    /// <returns>Null for NaN, and for a number that is too large.</returns>
    public static double? TryParse(ReadOnlySpan<byte> text)
    {
        var unsigned = text is [(byte)'+' or (byte)'-', .. var rest] ? rest : text;
        if (Ascii.EqualsIgnoreCase(unsigned, "inf"u8) || Ascii.EqualsIgnoreCase(unsigned, "infinity"u8))
            return text[0] == '-' ? double.NegativeInfinity : double.PositiveInfinity;
        return
            double.TryParse(text, Style, CultureInfo.InvariantCulture, out var number)
            && double.IsFinite(number)
            && text[^1] != 0
            ? number
            : null;
    }

    /// <summary>The shortest text that reads back as the same number. It has an exponent in the same cases as in Redis 7.2.</summary>
    public static Bytes Format(double number)
    {
        Span<byte> text = stackalloc byte[MaxLength];
        return new Bytes(text[..Format(number, text)].ToArray());
    }

    /// <inheritdoc cref="Format(double)"/>
    /// <returns>Its length.</returns>
    public static int Format(double number, Span<byte> to)
    {
        int length;
        if (
            Math.Abs(number) <= long.MaxValue / 2
            && double.IsInteger(number)
            && !(number == 0 && double.IsNegative(number))
        )
            ((long)number).TryFormat(to, out length, default, CultureInfo.InvariantCulture);
        // In this range, neither Redis nor .NET uses an exponent.
        else if (Math.Abs(number) is >= 0.001 and < 10_000)
            number.TryFormat(to, out length, "R", CultureInfo.InvariantCulture);
        else
            length = Encoding.ASCII.GetBytes(FormatRare(number), to);
        return length;
    }

    private static string FormatRare(double number)
    {
        if (number == 0)
            return "-0";
        if (double.IsInfinity(number))
            return number > 0 ? "inf" : "-inf";

        var parts = Math.Abs(number).ToString("R", CultureInfo.InvariantCulture).Split('E');
        var all = parts[0].Replace(".", "", StringComparison.Ordinal);
        var digits = all.Trim('0');

        // The number of digits before the decimal point; not positive below 1.
        var point =
            parts[0].Split('.')[0].Length
            - (all.Length - all.TrimStart('0').Length)
            + (parts is [_, var power] ? int.Parse(power, CultureInfo.InvariantCulture) : 0);
        var (decimals, exponent) = (digits.Length - point, point - 1);
        var text =
            decimals is <= 0 and > -8 ? digits.PadRight(point, '0')
            : decimals <= 0 || (decimals >= 7 && Math.Abs(exponent) >= 4)
                ? FormattableString.Invariant($"{digits.Insert(1, ".").TrimEnd('.')}e{exponent:+0;-0}")
            : point > 0 ? digits.Insert(point, ".")
            : "0." + digits.PadLeft(decimals, '0');
        return number < 0 ? $"-{text}" : text;
    }
}
