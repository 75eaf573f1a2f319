using System.Text.RegularExpressions;
using Akka.Configuration;

namespace Failover.Node.Configuration;

/// <summary>Reads the settings below one path. Each error is one line that names the full key.</summary>
internal sealed partial class SettingsReader(Config config, string root)
{
    public Config Config => config;

    public string Text(string key) => Read(key, path => config.GetString(path)) ?? "";

    public string Required(string key) =>
        Text(key) is { Length: > 0 } value ? value : throw new SettingsException($"{root}.{key} must be set");

    /// <summary>A node's name.</summary>
    public string Name(string key) => CheckName(key, Required(key));

    public IEnumerable<string> Names(string key) =>
        Texts(key) is { Count: > 0 } names
            ? names.Select(n => CheckName(key, n))
            : throw new SettingsException($"{root}.{key} must be set");

    /// <summary>A list of strings, possibly empty.</summary>
    public IList<string> Texts(string key) => Read(key, path => config.GetStringList(path));

    public int Int(string key, int min, int max) => Bounded(key, $"{min}", $"{max}", (from, path) => from.GetInt(path));

    public bool Bool(string key) => Read(key, path => config.GetBoolean(path));

    public double Double(string key, int min, int max) =>
        Bounded(key, $"{min}", $"{max}", (from, path) => from.GetDouble(path));

    public long Bytes(string key, string min, string max) =>
        Bounded(key, min, max, (from, path) =>
            from.GetByteSize(path, null) ?? throw new FormatException("not a valid size")
        );

    public TimeSpan Duration(string key, string min = "1 ms", string max = "1 h") =>
        Bounded(key, min, max, (from, path) => from.GetTimeSpan(path, null, allowInfinite: false));

    public string OneOf(string key, params string[] allowed) =>
        Required(key) is var value && allowed.Contains(value)
            ? value
            : throw new SettingsException(
                $"{root}.{key} is \"{value}\"; it must be one of {string.Join(", ", allowed)}"
            );

    private string CheckName(string key, string name) =>
        NodeName.IsMatch(name)
            ? name
            : throw new SettingsException(
                $"{root}.{key}: \"{name}\" is not a valid node name (letters, digits, '-', '_' and '.')"
            );

    /// <param name="min">In HOCON syntax, like <paramref name="max"/>.</param>
    private T Bounded<T>(string key, string min, string max, Func<Config, string, T> get)
        where T : IComparable<T>
    {
        var value = Read(key, path => get(config, path));
        var bounds = ConfigurationFactory.ParseString($"min = {min}, max = {max}");
        return value.CompareTo(get(bounds, "min")) >= 0 && value.CompareTo(get(bounds, "max")) <= 0
            ? value
            : throw new SettingsException($"{root}.{key} is {Text(key)}; it must be between {min} and {max}");
    }

    private T Read<T>(string key, Func<string, T> read)
    {
        try
        {
            return read($"{root}.{key}");
        }
        catch (Exception malformed)
            when (malformed is ConfigurationException or FormatException or OverflowException or NotSupportedException)
        {
            throw new SettingsException($"{root}.{key} cannot be read: {malformed.Message}");
        }
        catch (ArgumentNullException)
        {
            throw new SettingsException($"{root}.{key} must have a value");
        }
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]{0,62}\z")]
    private static partial Regex NodeName { get; }
}
