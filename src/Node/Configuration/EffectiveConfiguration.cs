using Akka.Configuration;

namespace Failover.Node.Configuration;

/// <summary>The settings a node runs with, as text, with secrets masked.</summary>
internal static class EffectiveConfiguration
{
    private static readonly string[] Secrets = ["auth-token", "password", "secret"];

    /// <summary>One <c>key = value</c> a line, sorted.</summary>
    public static string Show(Config config)
    {
        var lines =
            from leaf in config.Leaves().DistinctBy(leaf => leaf.Path)
            orderby leaf.Path
            // Akka.NET cannot print an empty list.
            let value = $"{leaf.Value}".Replace("<<unknown value>>", "[]", StringComparison.Ordinal)
            let isSecret = Array.Exists(Secrets, s => leaf.Path.EndsWith(s, StringComparison.Ordinal))
            select $"{leaf.Path} = {(isSecret && value is not ("" or "\"\"") ? "\"***\"" : value)}\n";
        return string.Concat(lines);
    }
}
