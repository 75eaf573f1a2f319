using System.Text;
using System.Text.RegularExpressions;
using static Failover.Node.Configuration.HoconTokens;

namespace Failover.Node.Configuration;

/// <summary>Rewrites HOCON into the subset that Akka.NET reads correctly, and reports syntax errors by line.</summary>
/// <remarks>
/// Akka.NET's parser rejects some valid commas, has no environment variables, optional substitutions or file includes, and
/// silently closes brackets that were left open. Merging, substitutions within the file, and units remain its job.
/// </remarks>
internal sealed partial class HoconNormalizer
{
    /// <summary>A variable with this prefix overrides a setting of the same name, and is also substituted within quotes.</summary>
    private const string OwnPrefix = "FAILOVER_";

    private readonly HoconTokens _tokens;
    private readonly Pass _pass;

    /// <summary>The file being read, after those that include it. Empty for a <c>--set</c>.</summary>
    private readonly ImmutableList<string> _files;

    private HoconNormalizer(string text, string origin, Pass pass, ImmutableList<string> files) =>
        (_tokens, _pass, _files) = (new(text, origin, !files.IsEmpty), pass, files);

    /// <exception cref="SettingsException">The text is not valid, or refers to something that does not exist.</exception>
    public static string Normalize(string text, string origin, bool isFile)
    {
        // A substitution may refer to a later setting, so the first pass only collects the paths.
        var paths = new HashSet<string>(StringComparer.Ordinal);
        ImmutableList<string> files = isFile ? [Path.GetFullPath(origin)] : [];
        new HoconNormalizer(text, origin, new(paths, IsFinal: false), files).Document("");
        return new HoconNormalizer(text, origin, new(paths, IsFinal: true), files).Document("");
    }

    /// <summary>A bare value is meant as text; lists, objects, text in quotes and substitutions are left alone.</summary>
    public static string QuoteIfBare(string value) => NotBare.IsMatch(value) ? value : Quote(value);

    private string Document(string path)
    {
        _tokens.Skip();
        if (_tokens.Next != "{")
            return Fields(path, close: "");
        _tokens.Take();
        return Fields(path, "}") + Fields(path, close: "");
    }

    private string Fields(string path, string close)
    {
        var fields = new StringBuilder();
        while (!Closes(close))
            fields.Append(Field(path)).Append('\n');
        return fields.ToString();
    }

    private string List(string path)
    {
        var items = new List<string?>();
        while (!Closes("]"))
            items.Add(Value(path, isItem: true));
        return $"[{string.Join(", ", items.Where(item => item is not (null or "")))}]";
    }

    /// <summary>Skips separators, and takes the closing token if it is next.</summary>
    private bool Closes(string close)
    {
        _tokens.Skip(",");
        if (_tokens.Next is not ("" or "}" or "]"))
            return false;
        var found = _tokens.Take();
        return found == close
            ? true
            : throw _tokens.Error(
                close == "" ? $"unexpected '{found}'" : $"missing '{close}' for '{(close == "]" ? '[' : '{')}'"
            );
    }

    private string Field(string parent)
    {
        if (Substitution.Match(_tokens.Next) is { Success: true } spliced && OwnVariable(spliced) is { } settings)
        {
            _tokens.Take();
            _tokens.Insert(settings);
            return "";
        }

        var key = "";
        while (IsText(_tokens.Next))
            key += _tokens.Take() is var token && IsSpace(token) ? " " : token;
        key = key.Trim();
        if (key == "")
            throw _tokens.Error($"expected a setting but found '{_tokens.Next}'");
        if (Include.Match(key) is { Success: true } include)
            return Included(parent, Regex.Unescape(include.Groups["file"].Value));

        var path = parent;
        foreach (var name in key.Replace("\"", "", StringComparison.Ordinal).Split('.'))
            _pass.Paths.Add(path = path == "" ? name.Trim() : $"{path}.{name.Trim()}");
        var noValue = _tokens.Error($"expected '=' or '{{' after {key}");
        _tokens.Skip();
        return _tokens.Take() switch
        {
            "{" => $"{key} {{\n{Fields(path, "}")}}}",
            "=" or ":" => Value(path, isItem: false) is { } value ? $"{key} = {(value == "" ? "\"\"" : value)}" : "",
            "+=" => throw _tokens.Error($"+= is not supported; set {path} to the whole list"),
            _ => throw noValue,
        };
    }

    private string Included(string path, string name)
    {
        var file = Path.GetFullPath(
            name,
            Path.GetDirectoryName(_files.LastOrDefault()) ?? Environment.CurrentDirectory
        );
        if (_files.Contains(file))
            throw _tokens.Error($"{name} includes itself");
        try
        {
            return new HoconNormalizer(File.ReadAllText(file), file, _pass, _files.Add(file)).Document(path);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            // HOCON would skip it, and a typo in the name would start a node without its secrets.
            throw _tokens.Error($"the included file cannot be read: {unreadable.Message}");
        }
    }

    /// <returns>Null if it consists only of optional substitutions that are not set.</returns>
    private string? Value(string path, bool isItem)
    {
        _tokens.Skip();
        var parts = new List<string>();
        while (_tokens.Next is var next and not ("" or "," or "}" or "]") && !IsLineEnd(next))
            parts.Add(Part(path));
        if (parts is [.., var last] && IsSpace(last))
            parts.RemoveAt(parts.Count - 1);

        var isText = parts.Count > 1 && !parts.Exists(part => part is ['[' or '{', ..]);
        var resolved = parts
            .Select(part =>
                Substitution.Match(part) is { Success: true } found && _pass.IsFinal
                    ? Resolve(found, path, isText, isItem)
                    : part
            )
            .OfType<string>()
            .ToList();
        if (parts.Count > 0 && resolved.TrueForAll(IsSpace))
            return null;
        // An empty string next to another one would read as a triple quote.
        return resolved is [var only] ? only : string.Concat(resolved.Where(part => part != "\"\"")).Trim();
    }

    private string Part(string path) =>
        _tokens.Take() switch
        {
            "{" => $"{{\n{Fields(path, "}")}}}",
            "[" => List(path),
            ['$', '{', ..] and var substitution => substitution,
            ['"', ..] and var quoted when !_files.IsEmpty => InQuotes.Replace(quoted, found =>
                OwnVariable(found) is { } value ? Quote(value)[1..^1] : found.Value
            ),
            var space when IsSpace(space) => string.Concat(space.Select(c => c == '\t' ? c : ' ')),
            var text when IsText(text) => text,
            var other => throw _tokens.Error(
                $"unexpected '{other}' in the value of {path}; put the value in double quotes"
                    + (other == "=" ? ", or a comma between two settings" : "")
            ),
        };

    /// <param name="isText">Whether it is part of a longer string.</param>
    private string? Resolve(Match substitution, string path, bool isText, bool isItem)
    {
        var name = substitution.Groups["name"].Value;
        var value = OwnVariable(substitution);
        var isCircular = $"{path}.".StartsWith($"{name}.", StringComparison.Ordinal);
        if (value is null && _pass.Paths.Contains(name) && !isCircular)
            return $"${{{name}}}";
        if ((value ?? Variable(name)) is { } found)
            return isText ? (QuotedText.IsMatch(found) ? found : Quote(found))
                : isItem ? Items(found, path)
                : Structured(found, path) ?? Quote(found);
        if (isCircular)
            throw _tokens.Error($"{path} refers to itself, which is not supported");
        if (substitution.Groups["optional"].Success)
            return null;
        // It may lie in an object that another substitution copies.
        return name.Contains('.')
            ? $"${{{name}}}"
            : throw _tokens.Error($"{path} needs the environment variable {name}, which is not set");
    }

    /// <summary>A variable in a list may hold several items, with commas between them.</summary>
    private string Items(string value, string path) =>
        Structured($"[{value}]", path) is ['[', .. var items, ']']
            ? items
            : string.Join(
                ", ",
                value
                    .Split([',', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                    .Select(Quote)
            );

    /// <returns>Null unless the variable holds a valid list, object or quoted string. <c>[::1]</c> is text.</returns>
    private string? Structured(string value, string path)
    {
        if (value.TrimEnd() is not (['[', .., ']'] or ['{', .., '}']) && !QuotedText.IsMatch(value))
            return null;
        try
        {
            var inner = new HoconNormalizer(value, path, _pass with { IsFinal = false }, []);
            var read = inner.Value(path, isItem: false);
            inner._tokens.Skip();
            return inner._tokens.Next == "" ? read : null;
        }
        catch (SettingsException)
        {
            return null;
        }
    }

    private string? OwnVariable(Match substitution) =>
        substitution.Groups["name"].Value is var name && name.StartsWith(OwnPrefix, StringComparison.Ordinal)
            ? Variable(name)
            : null;

    private string? Variable(string name)
    {
        var value = Environment.GetEnvironmentVariable(name);
        _tokens.CheckEncoding(value ?? "");
        return value;
    }

    private static string Quote(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    [GeneratedRegex("""\A(?:[\[{].*|\$\{[^}]*\}|"(?:\\.|[^"\\])*")\z""", RegexOptions.Singleline)]
    private static partial Regex NotBare { get; }

    [GeneratedRegex("""\A"(?:\\.|[^"\\])*"\z""")]
    private static partial Regex QuotedText { get; }

    [GeneratedRegex("""\A\$\{(?<optional>\?)?\s*(?<name>[^}]*?)\s*\}\z""")]
    private static partial Regex Substitution { get; }

    [GeneratedRegex("""\$\{(?<name>\w+)\}""")]
    private static partial Regex InQuotes { get; }

    [GeneratedRegex("""\Ainclude (?:required\( ?)?(?:file\( ?)?"(?<file>.+)"[ )]*\z""")]
    private static partial Regex Include { get; }

    /// <param name="Paths">Every path that the text sets.</param>
    /// <param name="IsFinal">Whether substitutions are resolved.</param>
    private sealed record Pass(HashSet<string> Paths, bool IsFinal);
}
