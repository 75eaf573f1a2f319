namespace Failover.Client.Local;

/// <summary>
/// Keeps credentials out of a node's arguments, which every user can read. Such a value is passed in the environment, and its
/// <c>--set</c> refers to the variable.
/// </summary>
internal sealed class PrivateSettings
{
    /// <summary>The log pipeline's settings include connection strings.</summary>
    private static readonly string[] Sensitive = ["token", "secret", "password", "failover.logs"];

    public PrivateSettings(IEnumerable<string> settings)
    {
        foreach (var (index, setting) in settings.Index())
        {
            if (
                Sensitive.Any(word => setting.Contains(word, StringComparison.OrdinalIgnoreCase))
                && setting.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, [_, ..] value]
                && !HasSubstitution(value)
            )
            {
                var name = $"FAILOVER_SETTING_{index}";
                // The node requires braces around the value of a top-level section, and splices a variable in between them.
                var isObject = key is "failover" or "akka" && value is ['{', .., '}'];
                Variables[name] = isObject ? value[1..^1] : value;
                Arguments.Add(isObject ? $"{key}={{ ${{{name}}} }}" : $"{key}=${{{name}}}");
            }
            else
            {
                Arguments.Add(setting);
            }
        }
    }

    public List<string> Arguments { get; } = [];

    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>The node does not resolve a substitution inside a variable.</summary>
    private static bool HasSubstitution(string value) =>
        value is ['$' or '[' or '{', ..] && value.Contains("${", StringComparison.Ordinal);
}
