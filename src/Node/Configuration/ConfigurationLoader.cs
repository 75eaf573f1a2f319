using System.Text.RegularExpressions;
using Akka.Configuration;

namespace Failover.Node.Configuration;

/// <summary>Puts a node's configuration together: the reference, then the file, then each <c>--set</c>.</summary>
internal static partial class ConfigurationLoader
{
    private static readonly Lazy<Config> LazyReference = new(() => Parse(ReadReference(), "reference.conf"));

    /// <summary>Every setting with its default, from <c>hocon/reference.conf</c>, which is part of the program.</summary>
    public static Config Reference => LazyReference.Value;

    /// <exception cref="SettingsException">The file or a setting cannot be read.</exception>
    public static Config Load(string? file, IEnumerable<string> overrides)
    {
        var config = file is null ? Config.Empty : Parse(ReadFile(file), file);
        foreach (var setting in overrides)
        {
            var equals = setting.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
                throw new SettingsException($"--set takes key=value, not '{setting}'");
            config = Parse($"{setting[..equals].Trim()} = {Quote(setting[(equals + 1)..].Trim())}", $"--set {setting}")
                .WithFallback(config);
        }

        config = config.WithFallback(JoinSettings.Defaults(config)).WithFallback(Reference);

        // Akka.NET wants an IPv6 address as it stands in a URL.
        foreach (var key in (string[])["hostname", "public-hostname"])
        {
            if (
                config.GetString($"akka.remote.dot-netty.tcp.{key}", "") is var host
                && host.Contains(':')
                && !host.StartsWith('[')
            )
                config = Parse($"akka.remote.dot-netty.tcp.{key} = \"[{host}]\"", key).WithFallback(config);
        }

        return config;
    }

    /// <summary>A bare value is meant as text; lists, objects, text in quotes and references are left alone.</summary>
    private static string Quote(string value) => Whole.IsMatch(value) ? value : $"\"{Escape(value)}\"";

    private static string Escape(string text) =>
        text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);

    [GeneratedRegex("""\A(?:[\[{].*|\$\{[^}]*\}|"(?:\\.|[^"\\])*")\z""", RegexOptions.Singleline)]
    private static partial Regex Whole { get; }

    private static string ReadFile(string file)
    {
        try
        {
            return FromEnvironment(File.ReadAllText(file));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new SettingsException($"--config {file} cannot be read: {unreadable.Message}");
        }
    }

    /// <summary>Akka.NET's HOCON does not look into the environment by itself. A variable there is text, whichever characters it has.</summary>
    private static string FromEnvironment(string text) =>
        Variable.Replace(
            text,
            found =>
                found switch
                {
                    { Value: ['"', ..] } => InQuotes.Replace(
                        found.Value,
                        inner =>
                            Environment.GetEnvironmentVariable(inner.Groups[1].Value) is { } value
                                ? Escape(value)
                                : inner.Value
                    ),
                    _ when found.Groups["whole"] is { Success: true } whole => Environment.GetEnvironmentVariable(
                        whole.Value
                    )
                        is { } value
                        ? Quote(value)
                        : found.Value,
                    _ when found.Groups["part"] is { Success: true } part => Environment.GetEnvironmentVariable(
                        part.Value
                    ) ?? found.Value,
                    _ => found.Value,
                }
        );

    [GeneratedRegex("""\$\{(FAILOVER_\w+)\}""")]
    private static partial Regex InQuotes { get; }

    [GeneratedRegex(
        """(?s:"{3}.*?"{3})|"(?:\\.|[^"\\])*"|(?:\#|//).*|(?<=[=:][ \t]*)\$\{(?<whole>FAILOVER_\w+)\}(?=[ \t]*(?:[,}\r\n#]|//|\z))|\$\{(?<part>FAILOVER_\w+)\}"""
    )]
    private static partial Regex Variable { get; }

    private static Config Parse(string text, string origin)
    {
        CheckEncoding(text, origin);
        CheckBrackets(text, origin);
        try
        {
            return ConfigurationFactory.ParseString(text);
        }
        catch (Exception malformed) when (malformed is ConfigurationException or FormatException)
        {
            var help = malformed.Message.Contains("escape", StringComparison.Ordinal)
                ? @"; within quotes, write \ as \\"
                : "";
            throw new SettingsException($"{origin}: {malformed.Message}{help}");
        }
    }

    /// <summary>In files, arguments and variables, .NET turns bytes that it cannot decode into U+FFFD. In a comment that does no harm.</summary>
    private static void CheckEncoding(string text, string origin)
    {
        var settings = TextOrComment.Replace(text, found => found.Value is ['"', ..] ? found.Value : "").AsSpan();
        if (settings.IndexOfAny('\uFFFD', '\0') is >= 0 and var at)
            throw new SettingsException(
                $"{origin}:{1 + settings[..at].Count('\n')}: this is not UTF-8 but probably {(settings[at] == 0 ? "UTF-16" : "Windows-1252")}; save it as UTF-8"
            );
    }

    /// <summary>Akka's parser closes what is left open at the end by itself: the node would start with half of its settings.</summary>
    private static void CheckBrackets(string text, string origin)
    {
        var plain = TextOrComment.Replace(text, "");
        foreach (var (open, close) in (ReadOnlySpan<(char, char)>)[('[', ']'), ('{', '}')])
        {
            if (plain.Count(c => c == open) != plain.Count(c => c == close))
                throw new SettingsException($"{origin}: there is not a '{close}' for each '{open}'");
        }
    }

    [GeneratedRegex(""" (?s:\"{3}.*?\"{3})|"(?:\\.|[^"\\])*"|(?:\#|//).* """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex TextOrComment { get; }

    private static string ReadReference()
    {
        using var stream = typeof(ConfigurationLoader).Assembly.GetManifestResourceStream("reference.conf")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
