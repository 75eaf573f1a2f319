using System.Globalization;
using System.Net;
using Medallion.Threading.Redis;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisRateLimiting;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace Failover.RedisClients.Tests;

/// <summary>What .NET programs use Redis for. Each goes on when the primary is killed, and has lost nothing.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class FrameworkTests(FrameworkTests.Servers servers)
    : IClassFixture<FrameworkTests.Servers>,
        IAsyncLifetime
{
    private const int Steps = 60;
    private const int KilledAt = 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly LocalFormation _formation = servers.Formation;
    private ConnectionMultiplexer _redis = null!;

    public async ValueTask InitializeAsync() => _redis = await ConnectionMultiplexer.ConnectAsync(Options());

    public async ValueTask DisposeAsync() => await _redis.DisposeAsync();

    /// <summary>One formation for all tests: a start takes seconds.</summary>
    public sealed class Servers : IAsyncLifetime
    {
        public LocalFormation Formation { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Formation = await LocalFormation.Start();

        public async ValueTask DisposeAsync() => await Formation.DisposeAsync();
    }

    [Fact]
    public async Task A_distributed_cache_keeps_what_it_was_given()
    {
        using var cache = new RedisCache(
            new RedisCacheOptions { ConfigurationOptions = Options(), InstanceName = "app:" }
        );
        var sliding = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMinutes(20) };

        await AcrossAKill(async i => await cache.SetStringAsync($"key-{i}", $"Wert {i} für dich", sliding));

        for (var i = 0; i < Steps; i++)
            Assert.Equal($"Wert {i} für dich", await cache.GetStringAsync($"key-{i}"));
        await cache.RefreshAsync("key-1");
        await cache.RemoveAsync("key-1");
        Assert.Null(await cache.GetAsync("key-1"));
        Assert.InRange((await _redis.GetDatabase().KeyTimeToLiveAsync("app:key-2"))!.Value.TotalMinutes, 18, 20);
    }

    [Fact]
    public async Task A_session_of_ASP_NET_counts_on()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrel(server => server.Listen(IPAddress.Loopback, 0));
        builder.Services.AddStackExchangeRedisCache(cache => cache.ConfigurationOptions = Options());
        builder.Services.AddSession();
        await using var app = builder.Build();
        app.UseSession();
        app.MapGet("/{step:int}", async (HttpContext http, int step) =>
        {
            await http.Session.LoadAsync();
            var before = http.Session.GetInt32("last") ?? -1;
            http.Session.SetInt32("last", step);
            await http.Session.CommitAsync();
            return before;
        });
        await app.StartAsync();
        using var browser = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        var last = -1;

        await AcrossAKill(async i =>
        {
            using var answer = await browser.GetAsync($"/{i}");
            if (!answer.IsSuccessStatusCode)
                throw new RedisException("the session could not be read or written");
            var before = int.Parse(await answer.Content.ReadAsStringAsync(), CultureInfo.InvariantCulture);
            // The last one, or this one if its first attempt came through without an answer.
            Assert.Contains(before, new[] { last, i });
            last = i;
        });
    }

    [Fact]
    public async Task Locks_have_one_owner_at_a_time()
    {
        using var redlock = RedLockFactory.Create([new RedLockMultiplexer(_redis)]);
        var distributed = new RedisDistributedLock("distributed", _redis.GetDatabase());

        await AcrossAKill(async i =>
        {
            var time = TimeSpan.FromSeconds(5);
            await using var first = await redlock.CreateLockAsync("redlock", time);
            await using var second = await distributed.TryAcquireAsync(time);
            if (!first.IsAcquired || second is null)
                throw new RedisException("a lock could not be taken");
            await using var other = await redlock.CreateLockAsync("redlock", time);
            Assert.False(other.IsAcquired);
            Assert.Null(await new RedisDistributedLock("distributed", _redis.GetDatabase()).TryAcquireAsync());
        });
    }

    [Fact]
    public async Task A_rate_limiter_lets_through_what_it_may_and_no_more()
    {
        var allowed = 0;
        var options = new RedisFixedWindowRateLimiterOptions
        {
            ConnectionMultiplexerFactory = () => _redis,
            PermitLimit = Steps / 2,
            Window = TimeSpan.FromHours(1),
        };
        await using var limiter = new RedisFixedWindowRateLimiter<string>("me", options);

        await AcrossAKill(async _ =>
        {
            using var lease = await limiter.AcquireAsync();
            allowed += lease.IsAcquired ? 1 : 0;
        });

        // What the kill left without an answer may have been counted.
        Assert.InRange(allowed, (Steps / 2) - 2, Steps / 2);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("data")]
    public async Task A_program_that_listens_and_one_that_counts_go_on(string? service)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(Options(service));
        var (map, heard) = (redis.GetDatabase(3), 0);
        await redis
            .GetSubscriber()
            .SubscribeAsync(RedisChannel.Literal("news"), (_, _) => Interlocked.Increment(ref heard));

        await AcrossAKill(async i =>
        {
            await map.HashSetAsync("hash", $"field-{i}", i);
            await redis.GetSubscriber().PublishAsync(RedisChannel.Literal("news"), i);
        });

        Assert.Equal(Steps, await map.HashLengthAsync("hash"));
        Assert.Equal(0, await redis.GetDatabase().HashLengthAsync("hash"));
        Assert.InRange(Volatile.Read(ref heard), KilledAt - 1, 2 * Steps);
        var server = redis.GetServers().First(s => s.IsConnected);
        await foreach (var key in server.KeysAsync(3, pageSize: 2))
            Assert.Equal("hash", key);
    }

    /// <summary>Takes all steps, each until it succeeds, and kills the primary on the way.</summary>
    private async Task AcrossAKill(Func<int, Task> step)
    {
        var before = await _formation.Whole(Timeout);
        for (var i = 0; i < Steps; i++)
        {
            if (i == KilledAt)
                _formation.Kill(before.Primary()!);
            while (!await Succeeds(step, i))
                await _formation.Until(
                    "monitor1",
                    c => c.Epoch() > before.Epoch() && c.Serves(),
                    "there is a successor",
                    Timeout
                );
        }
    }

    private static async Task<bool> Succeeds(Func<int, Task> step, int i)
    {
        try
        {
            await step(i);
            return true;
        }
        catch (Exception broken) when (broken is RedisException or TimeoutException)
        {
            // The connection to the dead node broke.
            return false;
        }
    }

    private ConfigurationOptions Options(string? service = null)
    {
        var options = ConfigurationOptions.Parse(string.Join(',', _formation.Nodes.Select(node => node.Redis)));
        options.AbortOnConnectFail = false;
        options.ServiceName = service;
        // Otherwise what meets the dying connection waits for that very node until it times out.
        options.BacklogPolicy = BacklogPolicy.FailFast;
        return options;
    }
}
