using System.Text;
using System.Text.RegularExpressions;

namespace Failover.Core.Store;

/// <summary>JSON can escape half of a surrogate pair, as JavaScript does for a truncated emoji, but UTF-8 cannot encode it.</summary>
internal static partial class JsonSurrogates
{
    /// <summary>Replaces each unpaired surrogate with U+FFFD.</summary>
    public static Bytes Repair(Bytes json) =>
        json.Span.IndexOf("\\ud"u8) < 0 && json.Span.IndexOf("\\uD"u8) < 0
            ? json
            : new Bytes(
                Encoding.UTF8.GetBytes(
                    Escape()
                        .Replace(Encoding.UTF8.GetString(json.Span), escape =>
                            escape.Groups[1].Success ? @"\uFFFD" : escape.Value
                        )
                )
            );

    /// <summary>A pair, an unpaired surrogate, or an escaped backslash, which must not be mistaken for the start of either.</summary>
    [GeneratedRegex(@"\\(?:u[dD][89abAB]..\\u[dD][c-fC-F]..|(u[dD][89a-fA-F]..)|\\)")]
    private static partial Regex Escape();
}
