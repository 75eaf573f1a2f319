using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace Failover.RedisClients.Tests;

/// <summary>Two ASP.NET Core servers that share state. Each uses another node, and neither uses the primary, which is killed.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class WebFarmTests(FrameworkTests.Servers servers) : IClassFixture<FrameworkTests.Servers>, IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly LocalFormation _formation = servers.Formation;
    private readonly Stack<IAsyncDisposable> _started = [];
    private string _primary = "";
    private string[] _nodes = [];

    public async ValueTask InitializeAsync()
    {
        _primary = (await _formation.Whole(Timeout)).Primary()!;
        _nodes = [.. _formation.Nodes.Where(node => node.Name != _primary).Select(node => node.Redis)];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var each in _started)
            await each.DisposeAsync();
    }

    [Fact]
    public async Task Servers_share_data_protection_keys_from_before_and_after_a_kill()
    {
        var first = await Server(_nodes[0]);
        var cookie = Protector(first).Protect("Núñez");

        await KillPrimary();
        var now = DateTimeOffset.UtcNow;
        var added = Keys(first).CreateNewKey(now, now.AddDays(90));

        var second = await Server(_nodes[1]);
        Assert.Equal("Núñez", Protector(second).Unprotect(cookie));
        Assert.Equal(2, Keys(second).GetAllKeys().Count);
        Assert.Contains(Keys(second).GetAllKeys(), key => key.KeyId == added.KeyId);

        async Task<WebApplication> Server(string node)
        {
            var redis = await ConnectionMultiplexer.ConnectAsync(node);
            _started.Push(redis);
            return await Start(services =>
                services.AddDataProtection().SetApplicationName("shop").PersistKeysToStackExchangeRedis(redis, "keys")
            );
        }

        static IDataProtector Protector(WebApplication server) => server.Services.GetDataProtector("cookies");

        static IKeyManager Keys(WebApplication server) => server.Services.GetRequiredService<IKeyManager>();
    }

    [Fact]
    public async Task Cached_output_survives_a_kill_and_is_evicted_by_tag()
    {
        using var stored = new SemaphoreSlim(0);
        var (first, second) = (await Server(_nodes[0]), await Server(_nodes[1]));
        var (books, games) = (await Render(first, "books"), await Render(first, "games"));

        await KillPrimary();
        Assert.Equal(books, await Get(second, "books"));
        await second.Services.GetRequiredService<IOutputCacheStore>().EvictByTagAsync("books", default);

        // The store does not wait for its deletions. This read follows them on the same connection.
        Assert.Equal(games, await Get(second, "games"));
        Assert.NotEqual(books, await Render(first, "books"));

        Task<WebApplication> Server(string node) =>
            Start(
                services =>
                    services.AddOutputCache().AddStackExchangeRedisOutputCache(cache => cache.Configuration = node),
                app =>
                {
                    // The client can have the response before the middleware has stored it.
                    app.Use(
                        async (http, next) =>
                        {
                            await next(http);
                            if (http.Response.Headers.Age.Count == 0)
                                stored.Release();
                        }
                    );
                    app.UseOutputCache();
                    foreach (var tag in new[] { "books", "games" })
                        app.MapGet($"/{tag}", () => $"{Guid.NewGuid()}")
                            .CacheOutput(policy => policy.Tag(tag).Expire(TimeSpan.FromHours(1)));
                }
            );

        async Task<string> Render(WebApplication server, string page)
        {
            var body = await Get(server, page);
            Assert.True(await stored.WaitAsync(Timeout), $"{page} came from the cache");
            return body;
        }

        static async Task<string> Get(WebApplication server, string page)
        {
            // The host is a part of the cache key.
            using var browser = new HttpClient { DefaultRequestHeaders = { Host = "shop.example" } };
            return await browser.GetStringAsync($"{server.Urls.Single()}/{page}");
        }
    }

    [Fact]
    public async Task SignalR_broadcasts_reach_the_clients_of_both_servers()
    {
        var (first, second) = (await Chat(_nodes[0]), await Chat(_nodes[1]));

        await BeforeAndAfterAKill(async text =>
        {
            await first.Hub.Clients.All.SendAsync("message", text);

            Assert.Equal(text, await first.Next());
            Assert.Equal(text, await second.Next());
        });
    }

    [Fact]
    public async Task A_SignalR_group_takes_a_client_of_another_server()
    {
        var (first, second) = (await Chat(_nodes[0]), await Chat(_nodes[1]));

        await BeforeAndAfterAKill(async group =>
        {
            await first.Hub.Groups.AddToGroupAsync(second.ClientId, group);
            await first.Hub.Clients.Group(group).SendAsync("message", "for members");
            Assert.Equal("for members", await second.Next());

            await first.Hub.Groups.RemoveFromGroupAsync(second.ClientId, group);
            await first.Hub.Clients.Group(group).SendAsync("message", "for nobody");
            await first.Hub.Clients.All.SendAsync("message", "for all");
            Assert.Equal("for all", await first.Next());
            Assert.Equal("for all", await second.Next());
        });
    }

    [Fact]
    public async Task SignalR_returns_a_result_from_a_client_of_another_server()
    {
        var (first, second) = (await Chat(_nodes[0]), await Chat(_nodes[1]));
        using var limit = new CancellationTokenSource(Timeout);

        await BeforeAndAfterAKill(async text =>
            Assert.Equal(
                text.Length,
                await first.Hub.Clients.Client(second.ClientId).InvokeAsync<int>("length", text, limit.Token)
            )
        );

        // SignalR detects this by the number of receivers that PUBLISH returns.
        await Assert.ThrowsAsync<IOException>(() =>
            first.Hub.Clients.Client("nobody").InvokeAsync<int>("length", "", limit.Token)
        );
    }

    private async Task BeforeAndAfterAKill(Func<string, Task> check)
    {
        await check("before");
        await KillPrimary();
        await check("after");
    }

    private async Task KillPrimary()
    {
        _formation.Kill(_primary);
        await _formation.Until("monitor1", c => c.Primary() != _primary && c.Serves(), "a successor serves", Timeout);
    }

    /// <summary>Starts a SignalR server with one client.</summary>
    private async Task<ChatServer> Chat(string node)
    {
        var server = await Start(
            services => services.AddSignalR().AddStackExchangeRedis(node),
            app => app.MapHub<ChatHub>("/chat")
        );
        var client = new HubConnectionBuilder().WithUrl($"{server.Urls.Single()}/chat").Build();
        _started.Push(client);
        var messages = Channel.CreateUnbounded<string>();
        client.On("message", (string text) => messages.Writer.WriteAsync(text).AsTask());
        client.On("length", (string text) => text.Length);
        await client.StartAsync();
        // The server dispatches a call only after it has subscribed for this client.
        var id = await client.InvokeAsync<string>(nameof(ChatHub.Id));
        return new ChatServer(server.Services.GetRequiredService<IHubContext<ChatHub>>(), id, messages);
    }

    private async Task<WebApplication> Start(Action<IServiceCollection> services, Action<WebApplication>? routes = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrel(server => server.Listen(IPAddress.Loopback, 0));
        services(builder.Services);
        var app = builder.Build();
        _started.Push(app);
        routes?.Invoke(app);
        await app.StartAsync();
        return app;
    }

    public sealed class ChatHub : Hub
    {
        public string Id() => Context.ConnectionId;
    }

    private sealed record ChatServer(IHubContext<ChatHub> Hub, string ClientId, ChannelReader<string> Messages)
    {
        public Task<string> Next() => Messages.ReadAsync().AsTask().WaitAsync(Timeout);
    }
}
