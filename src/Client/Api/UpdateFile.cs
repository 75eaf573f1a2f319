using System.Text.RegularExpressions;

namespace Failover.Client.Api;

/// <summary>Parses the <c>key=value</c> entries of an update.</summary>
internal static partial class UpdateFile
{
    /// <param name="input">It is closed afterwards.</param>
    /// <param name="file">The file's name in messages.</param>
    /// <param name="warn">See <see cref="Parse"/>.</param>
    public static async Task<IReadOnlyDictionary<string, string>> ReadAsync(
        Stream input,
        string file,
        Action<string> warn,
        CancellationToken cancel
    )
    {
        await using var closing = input;
        var lines = new List<string>();
        await foreach (var line in TextLines.ReadAsync(input, cancel))
            lines.Add(line.Problem is null ? line.Text : throw Refused(file, line.Number, line.Problem));
        return Parse(lines, file, warn);
    }

    /// <param name="lines">The lines to parse.</param>
    /// <param name="file">
    /// The source file, which may have blank lines, <c>#</c> comments and a shell's <c>export</c>. Null for command-line arguments.
    /// </param>
    /// <param name="warn">Receives the first line of each kind that a .env, INI or properties parser would read differently.</param>
    /// <returns>All entries. One invalid line fails the whole input.</returns>
    public static IReadOnlyDictionary<string, string> Parse(
        IReadOnlyList<string> lines,
        string? file,
        Action<string>? warn = null
    )
    {
        var entries = new OrderedDictionary<string, string>();
        var doubts = new OrderedDictionary<string, int>();
        foreach (var (index, line) in lines.Index())
        {
            // Trailing spaces are part of the value.
            var text = line.TrimStart().TrimEnd('\r');
            // In a file with CR line endings, one value or comment would swallow all other entries.
            if (file is not null && lines.Count == 1 && text.Contains('\r'))
                throw Problem("lines end with a bare CR; save the file with LF or CRLF line endings");
            if (file is not null && text is [] or ['#', ..])
                continue;
            string key,
                value;
            if (file is not null && Export.Match(text) is { Success: true } export)
            {
                key = export.Groups["key"].Value;
                value = ShellValue(text[export.Length..])
                    ?? throw Problem($"only a shell can evaluate the value of {key}; put it in single quotes");
            }
            else if (text.Split('=', 2) is [var name, var rest] && name.Trim().Length > 0)
            {
                (key, value) = (name.Trim(), rest);
                if (Doubt(key, value) is { } doubt)
                    doubts.TryAdd(doubt, index + 1);
            }
            else
            {
                throw Problem($"expected key=value but found '{TextLines.Shorten(text)}'");
            }

            if (!entries.TryAdd(key, value))
                throw Problem($"duplicate key '{key}'");

            CommandException Problem(string problem) =>
                file is null ? new(problem, ExitCode.BadUsage) : Refused(file, index + 1, problem);
        }

        foreach (var (doubt, line) in doubts)
            warn?.Invoke($"{file}:{line}: {doubt}");
        return entries.Count > 0 ? entries : throw new CommandException("no entries to update");
    }

    /// <returns>Null unless it is one word without expansions.</returns>
    private static string? ShellValue(string text) =>
        ShellWord.Match(text) is { Success: true } word
            ? string.Concat(word.Groups["text"].Captures.Select(part => part.Value))
            : null;

    private static string? Doubt(string key, string value) =>
        (key, value.TrimEnd()) switch
        {
            ([';' or '!', ..] or ['/', '/', ..], _) => "this line is stored as a key; only # starts a comment",
            _ when key.Any(char.IsWhiteSpace) => "the key includes every word before '='",
            (['"', .., '"'], _) or (_, ['"', .., '"'] or ['\'', .., '\'']) => "the quotes are stored too",
            (_, [var first, ..]) when char.IsWhiteSpace(first) => "the space after '=' is part of the value",
            _ when value.Contains(" # ", StringComparison.Ordinal) => "the text after '#' is part of the value",
            _ => null,
        };

    private static CommandException Refused(string file, int line, string problem) =>
        new($"{file}:{line}: {problem}; nothing was applied");

    /// <summary>Bash prints its exports as <c>declare -x</c>.</summary>
    [GeneratedRegex(@"\A(?:export|declare\s+-x)\s+(?<key>[^\s=]+)=")]
    private static partial Regex Export { get; }

    [GeneratedRegex(
        """
            \A (?: '(?<text>[^']*)'
                 | " (?: \\(?<text>["\\$`]) | (?<text>\\[^"\\$`]|[^"\\$`]) )* "
                 | \\(?<text>.)
                 | (?<text>[^\s'"\\$`;&|<>()]) )*
            ;? (?:\s+(?:\#.*)?)? \z
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex ShellWord { get; }
}
