namespace Failover.Client.Api;

internal static class AdminToken
{
    /// <summary>The first token with the admin role in the lines of a token file; null if there is none.</summary>
    public static string? In(IEnumerable<string> lines) =>
        lines
            .Select(line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(words =>
                words is [[not '#', ..], var role, _, ..] && role.Equals("admin", StringComparison.OrdinalIgnoreCase)
            )
            ?[2];
}
