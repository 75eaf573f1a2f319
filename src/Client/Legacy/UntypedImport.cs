using Failover.Client.Api;

namespace Failover.Client.Legacy;

/// <summary>Adapts a backup to formations below protocol level 3, which take only JSON values and relative TTLs.</summary>
internal static class UntypedImport
{
    /// <summary>The node lacks <c>/state/import</c>, or its formation is not upgraded yet.</summary>
    public static bool IsRequiredBy(ApiAnswer answer) =>
        answer is { Status: 404 or 405 } or { Status: 409, Problem.Reason: "conflict" };

    /// <returns>Null if the key has expired.</returns>
    public static MapLine? Convert(MapLine line, DateTimeOffset now)
    {
        if (line.Part is not null)
            throw new CommandException(
                $"key '{line.Key}' is a large {line.Type}: upgrade all nodes, then import the file again"
            );
        if (line.Type is not (null or "string" or "hash"))
            throw new CommandException($"key '{line.Key}' is a {line.Type}: upgrade all nodes, then import it again");
        var ttl = (line.ExpiresAt - now.ToUnixTimeMilliseconds()) / 1000.0 ?? line.Ttl;
        return ttl <= 0 ? null : line with { Type = null, ExpiresAt = null, Ttl = ttl };
    }
}
