using System.Net;
using System.Net.Sockets;
using Failover.Node.Redis;
using Failover.Node.Tests.Configuration;
using Failover.Node.Tests.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Failover.Node.Tests.Redis;

/// <summary>Redis itself, and a node's port for its clients.</summary>
public sealed class RedisAndNode : IAsyncLifetime, IDisposable
{
    private RealRedis? _redis;
    private WebApplication? _node;

    private UnixDomainSocketEndPoint Redis => _redis!.Address;

    private IPEndPoint Node => new(IPAddress.Loopback, new Uri(_node!.Urls.Single()).Port);

    public async Task InitializeAsync()
    {
        if (!RealRedis.IsInstalled)
            return;
        _redis = new RealRedis();
        var settings = SettingsTests.Read();
        var connections = new RedisConnections(new RedisCommands(new FakeService(), settings), settings);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(s => s.Listen(IPAddress.Loopback, 0, on => on.Run(connections.Serve)));
        _node = builder.Build();
        await _node.StartAsync();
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

    public async Task DisposeAsync()
    {
        if (_node is not null)
            await _node.DisposeAsync();
    }

    public void Dispose() => _redis?.Dispose();
}
