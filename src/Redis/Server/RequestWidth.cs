using Failover.Redis.Commands;

namespace Failover.Redis.Server;

/// <summary>Refuses a request before this node creates objects for more of its arguments than the clients' memory can hold.</summary>
/// <remarks>Eviction alone comes too late: a request of a few megabytes can name a million channels, and exhaust the heap while it runs.</remarks>
internal static class RequestWidth
{
    /// <summary>The memory for one subscription, watched key or awaited key, without its name.</summary>
    public const long BytesPerName = 400;

    /// <summary>Every message is compared with every pattern, also on the event loop.</summary>
    public const int MaxPatterns = 10_000;

    /// <exception cref="ErrorReplyException">The request has too many arguments.</exception>
    public static void Check(RedisLimits limits, int words)
    {
        if (words > 1000 && words * BytesPerName > limits.ClientBytes)
            throw new ErrorReplyException(
                $"ERR too many arguments for this node's memory: send at most {limits.ClientBytes / BytesPerName} at once"
            );
    }

    /// <summary>Checks the subscriptions that a client would have with these.</summary>
    /// <returns>Null if they fit.</returns>
    public static Reply? Refuse(RedisClient client, Topic[] topics, long maxBytes)
    {
        var (bytes, patterns) = (client.SubscriptionBytes, client.Patterns);
        foreach (var topic in topics.Where(topic => !client.Topics.Contains(topic)))
            (bytes, patterns) = (bytes + topic.Name.Length + BytesPerName, patterns + (topic.IsPattern ? 1 : 0));
        return patterns > MaxPatterns ? Reply.Error($"ERR a connection can subscribe to at most {MaxPatterns} patterns")
            : bytes > maxBytes ? Reply.Error($"ERR the subscriptions would exceed {maxBytes >> 20} MiB on this node")
            : null;
    }
}
