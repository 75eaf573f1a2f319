using System.Globalization;
using System.Text.Json;

namespace Failover.Node.Configuration;

/// <summary>
/// The node's settings in the program's own configuration: in <c>appsettings.json</c>, as <c>failover__node=app1</c> in the
/// environment, as <c>--failover:node=app1</c> on the command line.
/// </summary>
internal static class HostSettings
{
    /// <param name="withAkka">Whether the top-level <c>akka</c> section is the node's. <c>failover:akka</c> always is.</param>
    /// <returns>Each as <c>key=value</c>.</returns>
    public static IEnumerable<string> In(IConfiguration configuration, bool withAkka = true) =>
        Leaves(configuration.GetSection("failover"))
            .Concat(withAkka ? Leaves(configuration.GetSection("akka")) : [])
            .OrderBy(IsNested)
            .Select(setting => IsNested(setting) ? setting["failover.".Length..] : setting);

    private static bool IsNested(string setting) => setting.StartsWith("failover.akka.", StringComparison.Ordinal);

    private static IEnumerable<string> Leaves(IConfigurationSection section)
    {
        // IConfiguration keys are case-insensitive. HOCON keys are not, and all settings are lowercase.
        var key = section.Path.Replace(':', '.').ToLowerInvariant();
        var children = section.GetChildren().ToArray();
        if (children.Length == 0)
            return section.Value is { } value ? [$"{key}={Plain(value)}"] : [];
        return children.All(c => int.TryParse(c.Key, CultureInfo.InvariantCulture, out _))
            ? [$"{key}=[{string.Join(", ", children.Select(c => Quoted(c.Value)))}]"]
            : children.SelectMany(Leaves);
    }

    private static string Quoted(string? value) => value is null ? "null" : $"\"{JsonEncodedText.Encode(value)}\"";

    /// <summary>JSON's <c>true</c> comes as <c>True</c>.</summary>
    private static string Plain(string value) => bool.TryParse(value, out var flag) ? (flag ? "true" : "false") : value;
}
