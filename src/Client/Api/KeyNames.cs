namespace Failover.Client.Api;

/// <summary>Lists keys without reading their values.</summary>
internal static class KeyNames
{
    /// <returns>The keys that start with the prefix, sorted.</returns>
    public static async Task<SortedSet<string>> ReadAsync(FormationApi api, string prefix, CancellationToken cancel)
    {
        var keys = new SortedSet<string>(StringComparer.Ordinal);
        for (var after = ""; after is not null; )
        {
            var path = $"/kv-store/v1/kv?prefix={Uri.EscapeDataString(prefix)}{after}";
            var answer = await api.Client.SendAsync(new(HttpMethod.Get, path), cancel);
            var page = FormationApi.Parse(FormationApi.Accepted(answer), DocumentsContext.Default.JsonElement);
            keys.UnionWith(page.GetProperty("keys").EnumerateArray().Select(ValueText.ToText));
            after = page.TryGetProperty("next", out var next) ? $"&after={next.GetString()}" : null;
        }

        return keys;
    }
}
