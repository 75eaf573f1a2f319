using System.Text.Json;

namespace Failover.Client.Api;

/// <summary>Access to the replicated map: over HTTP, or by actor messages from the interactive console.</summary>
/// <remarks>Rejected requests and timeouts throw <see cref="CommandException"/>.</remarks>
internal interface IMapClient
{
    /// <param name="json">The value.</param>
    /// <param name="ifVersion">For compare-and-set: the version that the key must have; 0 if it must not exist.</param>
    /// <param name="ttl">In seconds; null for no expiry.</param>
    Task<WrittenDocument> PutAsync(string key, string json, long? ifVersion, long? ttl, CancellationToken cancel);

    /// <summary>Sets all entries atomically.</summary>
    Task<WrittenDocument> UpdateAsync(IReadOnlyDictionary<string, string> entries, CancellationToken cancel);

    /// <returns><c>{"key","value","version"}</c>, or null when there is no such key.</returns>
    Task<JsonElement?> GetAsync(string key, bool stale, CancellationToken cancel);

    /// <returns>False when there was no such key.</returns>
    Task<bool> DeleteAsync(string key, CancellationToken cancel);

    /// <param name="replica"><c>primary</c>, <c>standby</c> or a node's name.</param>
    /// <returns>The whole map as one object.</returns>
    Task<JsonElement> StateAsync(string replica, CancellationToken cancel);

    /// <returns>The message for the user.</returns>
    Task<string> SwitchoverAsync(string? to, CancellationToken cancel);
}
