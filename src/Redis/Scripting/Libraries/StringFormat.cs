using System.Text.RegularExpressions;
using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>Implements <c>string.format</c>, which follows C's <c>printf</c>.</summary>
internal static partial class StringFormat
{
    private const int MaxDirectiveLength = 12;

    [GeneratedRegex(@"^%([-+ #0]{0,5})([0-9]{0,2})(?:\.([0-9]{0,2}))?(.?)", RegexOptions.Singleline)]
    private static partial Regex Syntax { get; }

    public static LuaValue Format(Arguments args)
    {
        var rest = args.String(0).Span;
        var (output, index) = (new StringBuffer(args.Budget), 0);
        while (rest.IndexOf((byte)'%') is >= 0 and var at)
        {
            args.Budget.Spend(50 * Budget.Step);
            output.Append(rest[..at]);
            var directive = Parse(rest[at..]);
            rest = rest[(at + directive.Length)..];
            if (directive.Kind == '%')
                output.Append('%');
            else if (directive.Kind == 'q')
                Quote(args.String(++index).Span, output);
            else
                Pad(Convert(directive, args, ++index), directive, output);
        }

        output.Append(rest);
        return output.Build();
    }

    private static Directive Parse(ReadOnlySpan<byte> text)
    {
        if (text is [_, var kind, ..] && char.IsAsciiLetter((char)kind))
            return new("", 0, null, (char)kind, 2);
        var parts = Syntax.Match(Encoding.Latin1.GetString(text[..Math.Min(text.Length, MaxDirectiveLength)])).Groups;
        return new(
            parts[1].Value,
            Number(parts[2]),
            parts[3].Success ? Number(parts[3]) : null,
            parts[4].Value.FirstOrDefault(' '),
            parts[0].Length
        );

        static int Number(Group digits) =>
            digits.Length == 0 ? 0 : int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);
    }

    private static ReadOnlySpan<byte> Convert(Directive directive, Arguments args, int index)
    {
        if (directive.Kind == 'c')
            return new[] { (byte)args.Integer(index) };
        if (directive.Kind != 's')
            return Encoding.Latin1.GetBytes(FormatNumber(directive, args.Number(index)));
        var text = BaseLibrary.Display(args.Machine, args.Any(index)).ToText() ?? throw args.Expected(index, "string");
        return text.Span[..Math.Min(text.Length, directive.Precision ?? int.MaxValue)];
    }

    private static string FormatNumber(Directive directive, double number)
    {
        var (kind, precision) = (directive.Kind, directive.Precision);
        var bits = number < 0 ? (ulong)(long)number : (ulong)number;
        var isAlternate = directive.Has('#') && bits != 0;
        var sign =
            directive.Has('+') ? "+"
            : directive.Has(' ') ? " "
            : "";
        var (prefix, digits) = kind switch
        {
            'd' or 'i' => (sign, ((long)number).ToString($"d{precision}", CultureInfo.InvariantCulture)),
            'u' => ("", bits.ToString($"d{precision}", CultureInfo.InvariantCulture)),
            'o' => (isAlternate ? "0" : "", System.Convert.ToString((long)bits, 8).PadLeft(precision ?? 0, '0')),
            'x' or 'X' => (isAlternate ? "0x" : "", bits.ToString($"x{precision}", CultureInfo.InvariantCulture)),
            'f' => (sign, Numbers.Format(number, $"f{precision ?? 6}")),
            'g' or 'G' => (sign, Numbers.Format(number, $"g{Math.Max(1, precision ?? 6)}")),
            // .NET writes three digits of the exponent, and C at least two.
            'e' or 'E' => (
                sign,
                Numbers.Format(number, $"e{precision ?? 6}").Replace("e+0", "e+").Replace("e-0", "e-")
            ),
            _ => throw new LuaException($"invalid option '%{kind}' to 'format'"),
        };
        if (digits.StartsWith('-'))
            (prefix, digits) = ("-", digits[1..]);
        var allowsZeros = "feEgG".Contains(kind) ? double.IsFinite(number) : precision is null;
        if (directive.Has('0') && !directive.Has('-') && allowsZeros)
            digits = digits.PadLeft(Math.Max(0, directive.Width - prefix.Length), '0');
        return char.IsUpper(kind) ? (prefix + digits).ToUpperInvariant() : prefix + digits;
    }

    private static void Pad(ReadOnlySpan<byte> text, Directive directive, StringBuffer output)
    {
        var padding = new string(' ', Math.Max(0, directive.Width - text.Length));
        output.Append(directive.Has('-') ? "" : padding);
        output.Append(text);
        output.Append(directive.Has('-') ? padding : "");
    }

    private static void Quote(ReadOnlySpan<byte> text, StringBuffer output)
    {
        output.Append('"');
        foreach (char c in text)
        {
            if (c is '"' or '\\' or '\n')
                output.Append('\\');
            if (c is '\r' or '\0')
                output.Append(c == '\r' ? "\\r" : "\\000");
            else
                output.Append(c);
        }

        output.Append('"');
    }

    private readonly record struct Directive(string Flags, int Width, int? Precision, char Kind, int Length)
    {
        public bool Has(char flag) => Flags.Contains(flag);
    }
}
