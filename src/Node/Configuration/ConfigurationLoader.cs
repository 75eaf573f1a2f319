using Akka.Configuration;

namespace Failover.Node.Configuration;

/// <summary>Merges a node's configuration: the reference, then the file, then each <c>--set</c>.</summary>
internal static class ConfigurationLoader
{
    private static readonly Lazy<Config> LazyReference = new(() => ConfigurationFactory.ParseString(ReadReference()));

    /// <summary>Every setting with its default, from the embedded <c>hocon/reference.conf</c>.</summary>
    public static Config Reference => LazyReference.Value;

    /// <exception cref="SettingsException">The file or a setting cannot be read.</exception>
    public static Config Load(string? file, IEnumerable<string> overrides)
    {
        var config = file is null ? Config.Empty : Parse(ReadFile(file), file, isFile: true);
        foreach (var setting in overrides)
        {
            var equals = setting.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
                throw new SettingsException($"--set takes key=value, not '{setting}'");
            var (key, value) = (setting[..equals].Trim(), setting[(equals + 1)..].Trim());
            // The host reports an unrelated environment variable named FAILOVER or AKKA as the value of that section.
            if (!ReplacesSection(setting))
                config = Parse($"{key} = {HoconNormalizer.QuoteIfBare(value)}", $"--set {setting}")
                    .SafeWithFallback(config);
        }

        // Without settings, the first two are both Config.Empty, and WithFallback rejects a config as its own fallback.
        config = config.SafeWithFallback(JoinSettings.Defaults(config)).SafeWithFallback(Reference);

        // Akka.NET needs an IPv6 address in brackets, as in a URL.
        foreach (var key in (string[])["hostname", "public-hostname"])
        {
            if (
                config.GetString($"akka.remote.dot-netty.tcp.{key}", "") is var host
                && host.Contains(':')
                && !host.StartsWith('[')
            )
                config = Parse($"akka.remote.dot-netty.tcp.{key} = \"[{host}]\"", key).SafeWithFallback(config);
        }

        return config;
    }

    /// <summary>Whether a <c>key=value</c> gives a plain value to a whole top-level section.</summary>
    public static bool ReplacesSection(string setting) =>
        setting.Split('=', 2, StringSplitOptions.TrimEntries) is ["failover" or "akka", not ['{', ..]];

    private static string ReadFile(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new SettingsException($"--config {file} cannot be read: {unreadable.Message}");
        }
    }

    private static Config Parse(string text, string origin, bool isFile = false)
    {
        try
        {
            return ConfigurationFactory.ParseString(HoconNormalizer.Normalize(text, origin, isFile));
        }
        catch (Exception malformed) when (malformed is ConfigurationException or FormatException)
        {
            throw new SettingsException($"{origin}: {malformed.Message}");
        }
    }

    private static string ReadReference()
    {
        using var stream = typeof(ConfigurationLoader).Assembly.GetManifestResourceStream("reference.conf")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
