using System.Text.RegularExpressions;

namespace Failover.Node.Configuration;

/// <summary>The tokens of one HOCON text, without its comments.</summary>
/// <param name="origin">The file or option that errors name.</param>
internal sealed partial class HoconTokens(string text, string origin, bool isFile)
{
    private int _at;

    /// <summary>The next token; empty at the end.</summary>
    public string Next => Token.Match(text, _at).Groups["token"].Value;

    public string Take()
    {
        var token = Token.Match(text, _at).Groups["token"];
        _at = token.Index;
        CheckEncoding(token.Value);
        if (token.Value is "\"")
            throw Error("unterminated quoted string");
        if (Quoted.IsMatch(token.Value) && !ValidEscapes.IsMatch(token.Value))
            throw Error(@"unknown escape sequence; within quotes, write \ as \\");
        _at += token.Length;
        return token.Value;
    }

    /// <summary>Skips spaces, line ends and any of the given tokens.</summary>
    public void Skip(params ReadOnlySpan<string> also)
    {
        while (Next is var next && (IsSpace(next) || IsLineEnd(next) || also.Contains(next)))
            Take();
    }

    /// <summary>Makes this text the next to be read.</summary>
    public void Insert(string more) => text = text.Insert(_at, more);

    public SettingsException Error(string problem) =>
        new($"{origin}{(isFile ? $":{LineEnd.Count(text.AsSpan(0, _at)) + 1}" : "")}: {problem}");

    /// <summary>In files, arguments and variables, .NET turns bytes that it cannot decode into U+FFFD.</summary>
    public void CheckEncoding(string value)
    {
        if (value.AsSpan().IndexOfAny('\uFFFD', '\0') is >= 0 and var at)
            throw Error($"invalid UTF-8, probably {(value[at] == 0 ? "UTF-16" : "Windows-1252")}; save it as UTF-8");
    }

    public static bool IsLineEnd(string token) => token is ['\r' or '\n', ..];

    public static bool IsSpace(string token) =>
        token is [var first, ..] && !IsLineEnd(token) && (char.IsWhiteSpace(first) || first == '\uFEFF');

    /// <summary>Whether it is quoted or unquoted text.</summary>
    public static bool IsText(string token) =>
        token is ['"', ..] || token is [var first, ..] and not "+=" && !"${}[]:=,`^?!@*&\\\r\n".Contains(first);

    [GeneratedRegex(
        """"
            \G (?:(?:\#|//)[^\r\n]*)?
            (?<token> "{3}.*?"{3} | "(?:\\.|[^"\\])*" | \$\{[^}\r\n]*\} | \r\n? | \n | (?:[^\S\r\n]|\uFEFF)+ | \+=
              | (?:(?!//|\+=)[^\s\uFEFF$"{}\[\]:=,\#`^?!@*&\\])+ | . | \z )
            """",
        RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline
    )]
    private static partial Regex Token { get; }

    [GeneratedRegex("""\A"(?!"")""")]
    private static partial Regex Quoted { get; }

    [GeneratedRegex("""\A(?:[^\\]|\\["\\/bfnrt]|\\u[0-9A-Fa-f]{4})*\z""")]
    private static partial Regex ValidEscapes { get; }

    [GeneratedRegex(@"\r\n?|\n")]
    private static partial Regex LineEnd { get; }
}
