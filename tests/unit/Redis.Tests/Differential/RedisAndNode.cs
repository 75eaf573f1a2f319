using System.Net;
using System.Net.Sockets;

namespace Failover.Redis.Tests.Differential;

/// <summary>Redis itself, and a node's port for its clients.</summary>
public sealed class RedisAndNode : IAsyncLifetime
{
    private RealRedis? _redis;
    private TestServer? _node;

    private UnixDomainSocketEndPoint Redis => _redis!.Address;

    private EndPoint Node => _node!.EndPoint;

    public ValueTask InitializeAsync()
    {
        if (RealRedis.IsInstalled)
            (_redis, _node) = (new RealRedis(), new TestServer());
        return ValueTask.CompletedTask;
    }

    /// <returns>A new connection to each, both emptied.</returns>
    internal async Task<(RedisConversation Redis, RedisConversation Node)> Both(List<IDisposable> used)
    {
        var (redis, node) = (await RedisConversation.With(Redis), await RedisConversation.With(Node));
        used.AddRange([redis, node]);
        redis.Ask("FLUSHALL");
        node.Ask("FLUSHALL");
        return (redis, node);
    }

    public ValueTask DisposeAsync()
    {
        _node?.Dispose();
        _redis?.Dispose();
        return ValueTask.CompletedTask;
    }
}
