using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Failover.Client;
using Failover.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Failover.EndToEnd;

/// <summary>A program that is no node, while the primary is killed.</summary>
[Collection(StandardFormation.Name)]
public sealed class MapClientTests(StandardFormation standard)
{
    private readonly string _key = Guid.NewGuid().ToString("N");

    [Fact]
    public async Task Every_write_happens_once()
    {
        const int Writers = 8;
        var (formation, _) = await standard.Whole();
        using var client = new FailoverClient(Addresses(formation));
        using var enough = new CancellationTokenSource();
        var writers = Enumerable.Range(0, Writers).Select(_ => CountAsync()).ToArray();
        await StandardFormation.Until(async () => await client.AddAsync(_key, 0) > 100, "they count");

        (await formation.Run("kill-primary")).Succeeded();
        var killedAt = await client.AddAsync(_key, 0);
        await StandardFormation.Until(async () => await client.AddAsync(_key, 0) > killedAt + 100, "they go on");
        await enough.CancelAsync();
        var sums = (await Task.WhenAll(writers)).SelectMany(each => each).Order().ToArray();

        Assert.Equal(Enumerable.Range(1, sums.Length).Select(sum => (long)sum), sums);
        Assert.Equal(sums.Length, (await client.GetAsync<long>(_key))!.Value);

        async Task<List<long>> CountAsync()
        {
            var own = new List<long>();
            while (!enough.IsCancellationRequested)
                own.Add(await client.AddAsync(_key));
            return own;
        }
    }

    [Fact]
    public async Task The_lock_of_a_holder_that_died_goes_to_the_next_one_with_a_larger_token()
    {
        var (formation, _) = await standard.Whole();
        using var client = new FailoverClient(Addresses(formation));
        // In a time that stands still it renews nothing, as if it were dead.
        var dead = await new MapLocks(client, new FakeTimeProvider()).AcquireAsync(_key, TimeSpan.FromSeconds(2));
        var locks = new MapLocks(client);
        Assert.Null(await locks.TryAcquireAsync(_key));

        (await formation.Run("kill-primary")).Succeeded();
        await using var next = await locks.AcquireAsync(_key);

        Assert.True(next.Token > dead.Token);
        Assert.False(next.Lost.IsCancellationRequested);
        var waiting = locks.AcquireAsync(_key);
        await next.DisposeAsync();
        await using var last = await waiting;
        Assert.True(last.Token > next.Token);
    }

    [Fact]
    public async Task A_site_keeps_its_sessions()
    {
        var (formation, _) = await standard.Whole();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddFailoverClient(Addresses(formation)).AddSession();
        await using var site = builder.Build();
        site.UseSession();
        site.MapGet("/", (HttpContext context) =>
        {
            var session = context.Session;
            session.SetInt32("visits", (session.GetInt32("visits") ?? 0) + 1);
            return session.GetInt32("visits");
        });
        await site.StartAsync();
        // It keeps cookies.
        using var browser = new HttpClient { BaseAddress = new Uri(site.Urls.Single()) };
        Assert.Equal("1", await browser.GetStringAsync("/"));

        (await formation.Run("kill-primary")).Succeeded();

        Assert.Equal("2", await browser.GetStringAsync("/"));
    }

    [Fact]
    public async Task Watching_goes_on()
    {
        var (formation, _) = await standard.Whole();
        using var client = new FailoverClient(Addresses(formation));
        using var timeout = new CancellationTokenSource(MaxWait);
        await using var seen = client.WatchAsync<string>(_key, timeout.Token).GetAsyncEnumerator();
        Assert.Null(await NextAsync());
        await client.PutAsync(_key, "before");
        Assert.Equal("before", await NextAsync());

        (await formation.Run("kill-primary")).Succeeded();
        await client.PutAsync(_key, "after");
        Assert.Equal("after", await NextAsync());
        await client.DeleteAsync(_key);
        Assert.Null(await NextAsync());

        async Task<string?> NextAsync() => await seen.MoveNextAsync() ? seen.Current?.Value : "the end";
    }

    [Fact]
    public async Task Watching_all_keys_that_begin_alike_goes_on()
    {
        var (formation, _) = await standard.Whole();
        using var client = new FailoverClient(Addresses(formation));
        using var timeout = new CancellationTokenSource(MaxWait);
        await client.PutAsync($"{_key}/a", 1);
        await using var seen = client.WatchPrefixAsync<int>($"{_key}/", timeout.Token).GetAsyncEnumerator();
        Assert.Equal(("a", 1), await NextAsync());

        (await formation.Run("kill-primary")).Succeeded();
        await client.DeleteAsync($"{_key}/a");
        Assert.Equal(("a", null), await NextAsync());
        await client.PutAsync($"{_key}/b", 2);
        Assert.Equal(("b", 2), await NextAsync());

        async Task<(string, int?)> NextAsync()
        {
            Assert.True(await seen.MoveNextAsync());
            var (key, entry) = seen.Current;
            return (key[(_key.Length + 1)..], entry?.Value);
        }
    }

    [Fact]
    public async Task A_frozen_node_is_left_for_another()
    {
        var (formation, cluster) = await standard.Whole();
        var frozen = cluster.Primary()!;
        var first = formation.Node(frozen).Http;
        using var client = new FailoverClient([first, .. Addresses(formation).Except([first])]);
        using var timeout = new CancellationTokenSource(MaxWait);
        await using var seen = client.WatchAsync<int>(_key, timeout.Token).GetAsyncEnumerator();
        await client.PutAsync(_key, 1);
        do Assert.True(await seen.MoveNextAsync());
        while (seen.Current is null);

        formation.Freeze(frozen);
        try
        {
            var frozenAt = Stopwatch.GetTimestamp();
            await client.PutAsync(_key, 2);
            // It waits for a second, and not for all of its ten.
            Assert.InRange(Stopwatch.GetElapsedTime(frozenAt).TotalSeconds, 0, 8);
            Assert.True(await seen.MoveNextAsync());
            Assert.Equal(2, seen.Current!.Value);
        }
        finally
        {
            formation.Thaw(frozen);
        }
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Behind_one_address_a_frozen_node_costs_neither_a_lock_nor_a_watch()
    {
        var (formation, cluster) = await standard.Whole();
        var (address, primary) = (formation.Node(Entry).Http, formation.Node(cluster.Primary()!).Http);
        var backend = new Uri(address).Port;
        // Chooses a node for each connection, as a Kubernetes Service does.
        var balancer = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, cancel) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(IPAddress.Loopback, backend, cancel);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        using var client = new FailoverClient(
            new FailoverClientOptions
            {
                Nodes = [address],
                Handler = balancer,
                RouteByKey = false,
            }
        );
        using var timeout = new CancellationTokenSource(MaxWait);
        await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => client.GetAsync<int>(_key)));
        await using var held = await new MapLocks(client).AcquireAsync(_key, TimeSpan.FromSeconds(15));
        await using var seen = client.WatchAsync<string>($"lock:{_key}", timeout.Token).GetAsyncEnumerator();
        Assert.True(await seen.MoveNextAsync());
        var acquired = seen.Current!;

        formation.Freeze(Entry);
        backend = new Uri(primary).Port;
        try
        {
            Assert.True(await seen.MoveNextAsync());

            // The watch has delivered a renewal, and not the expiry.
            Assert.Equal(acquired.Value, seen.Current?.Value);
            Assert.False(held.Lost.IsCancellationRequested);
        }
        finally
        {
            formation.Thaw(Entry);
        }
    }

    [Fact]
    public async Task The_cache_takes_any_key_and_values_above_the_limit()
    {
        var (formation, _) = await standard.Whole();
        using var client = new FailoverClient(Addresses(formation));
        var cache = new MapCache(client, _key);
        (string Key, int Bytes)[] entries =
        [
            ("a\0b", 1),
            ("a\0c", 1),
            (new('k', 1024), 1),
            (new('語', 341), 1),
            (new('k', 100_000), 1),
            ("large", 800_000),
            (new('k', 2000), 7_000_000),
        ];

        foreach (var (key, bytes) in entries)
        {
            var value = RandomNumberGenerator.GetBytes(bytes);
            Assert.Null(await cache.GetAsync(key));
            await cache.SetAsync(key, value, new());
            Assert.Equal(value, await cache.GetAsync(key));
        }
        Assert.NotNull(await client.WatchAsync<object>($"{_key}a\0b").FirstAsync());
        foreach (var (key, _) in entries)
            await cache.RemoveAsync(key);

        Assert.Equal(
            MapChangeKind.Complete,
            await client
                .WatchChangesAsync<object>(_key)
                .Select(c => c.Kind)
                .FirstAsync(kind => kind is MapChangeKind.Complete or MapChangeKind.Written)
        );
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Contenders_never_keep_waiting_for_a_free_lock()
    {
        var (formation, _) = await standard.Whole();
        using var client = new FailoverClient(Addresses(formation));
        using var timeout = new CancellationTokenSource(MaxWait);
        var locks = new MapLocks(client);

        for (var round = 0; round < 150; round++)
            Assert.Distinct(await Task.WhenAll(Enumerable.Repeat($"{_key}/{round}", 3).Select(HoldAsync)));

        async Task<long> HoldAsync(string name)
        {
            await using var held = await locks.AcquireAsync(name, cancellation: timeout.Token);
            return held.Token;
        }
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_watch_through_a_node_without_data_delivers_every_change_once_across_a_failover()
    {
        var (formation, cluster) = await standard.Whole();
        using var client = new FailoverClient(formation.Node(Entry).Http);
        using var timeout = new CancellationTokenSource(MaxWait);
        await using var seen = client
            .WatchChangesAsync<int>(_key, null, timeout.Token)
            .Where(c => c.Kind is not (MapChangeKind.Progress or MapChangeKind.Unavailable))
            .GetAsyncEnumerator();
        Assert.Equal((MapChangeKind.Complete, null), await NextAsync());

        for (var i = 0; i < 50; i++)
        {
            await client.PutAsync(_key, i);
            if (i == 25)
                formation.Kill(cluster.Primary()!);
            await client.DeleteAsync(_key);
        }
        await client.PutAsync(_key, 50, TimeSpan.FromMilliseconds(1));

        for (var i = 0; i <= 50; i++)
        {
            Assert.Equal((MapChangeKind.Written, i), await NextAsync());
            Assert.Equal((i < 50 ? MapChangeKind.Deleted : MapChangeKind.Expired, null), await NextAsync());
        }

        async Task<(MapChangeKind, int?)> NextAsync()
        {
            Assert.True(await seen.MoveNextAsync());
            return (seen.Current.Kind, seen.Current.Entry?.Value);
        }
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_rolling_restart_extends_neither_a_cache_entry_nor_a_Redis_deadline()
    {
        var (formation, cluster) = await standard.Whole();
        using var client = new FailoverClient(Addresses(formation));
        var (cache, lifetime) = (new MapCache(client), TimeSpan.FromSeconds(8));
        await cache.SetAsync(_key, [1], new() { AbsoluteExpirationRelativeToNow = lifetime });
        await cache.SetAsync($"{_key}/long", [2], new() { AbsoluteExpirationRelativeToNow = lifetime * 100 });
        var age = Stopwatch.StartNew();
        using var redis = await Queues.Collections.Connect(formation, Entry);
        var expiresAt = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        Assert.Equal("+OK", redis.Ask("SET", $"{_key}/token", "v", "PXAT", $"{expiresAt}"));

        foreach (var node in cluster.InSync())
        {
            await formation.StopNode(node);
            await standard.Whole();
        }

        await StandardFormation.Until(
            async () =>
            {
                var isOverdue = age.Elapsed > lifetime + TimeSpan.FromSeconds(0.5);
                var hasExpired = await cache.GetAsync(_key) is null;
                Assert.True(hasExpired || !isOverdue, "the entry has outlived its lifetime");
                return hasExpired;
            },
            "the entry expires"
        );
        Assert.NotNull(await cache.GetAsync($"{_key}/long"));
        // A TTL that restarted would be late by the seconds that a restart takes.
        var expiry = long.Parse(
            redis.Ask("PEXPIRETIME", $"{_key}/token")[1..],
            System.Globalization.CultureInfo.InvariantCulture
        );
        Assert.InRange(expiry - expiresAt, -1000, 1000);
    }

    [Fact]
    public async Task A_client_that_knows_only_a_node_without_data_finds_the_primary_and_its_successor()
    {
        var (formation, cluster) = await standard.Whole();
        var writes = new LastWrite();
        using var client = new FailoverClient(
            new FailoverClientOptions { Nodes = [formation.Node(Entry).Http], Handler = writes }
        );
        var count = 0;

        await CountUntilAt(cluster.Primary()!);
        formation.Kill(cluster.Primary()!);
        await CountUntilAt(cluster.InSync().Single(node => node != cluster.Primary()));

        Task CountUntilAt(string node) =>
            StandardFormation.Until(
                async () =>
                {
                    Assert.Equal(++count, await client.AddAsync(_key));
                    return writes.Port == new Uri(formation.Node(node).Http).Port;
                },
                $"writes go to {node}"
            );
    }

    private static string[] Addresses(LocalFormation formation) => [.. formation.Nodes.Select(node => node.Http)];

    private sealed class LastWrite() : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        public int Port { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            if (request.Method == HttpMethod.Post)
                Port = request.RequestUri!.Port;
            return base.SendAsync(request, cancellationToken);
        }
    }
}
