using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Failover.MapClient.Tests;

public sealed class FailoverClientTests
{
    private const string Key = "/kv-store/v1/kv/";

    private static readonly FakeAnswer Missing = FakeAnswer.Problem(404, "there is no key k", "not-found");

    [Fact]
    public async Task Requests_are_those_of_the_interface()
    {
        var answers = new Queue<FakeAnswer>([
            """{"key":"k","value":{"name":"Paola"},"version":7}""",
            Missing,
            new(201, """{"key":"k","version":8,"epoch":1}"""),
            """{"key":"k","version":9,"epoch":1}""",
            FakeAnswer.Problem(412, "the version of k is 9", "version-mismatch"),
            """{"key":"n","value":-3,"epoch":1}""",
            new(204),
            Missing,
            """{"version":12,"epoch":1,"updated":2}""",
        ]);
        await using var node = await FakeNode.StartAsync(_ => answers.Dequeue());
        using var client = new FailoverClient(
            new FailoverClientOptions { Nodes = [$"{node.Endpoint}failover"], Token = "secret" },
            new FakeTimeProvider()
        );

        Assert.Equal(new MapEntry<Person>(new("Paola"), 7), await client.GetAsync<Person>("k"));
        Assert.Null(await client.GetAsync<Person>("a/.."));
        Assert.Equal(8, await client.PutAsync("k", new Person("Änne+")));
        Assert.Equal(9, await client.TryPutAsync("k", 1, 8, TimeSpan.FromSeconds(2.5)));
        Assert.Null(await client.TryPutAsync("k", 1, 0));
        Assert.Equal(-3, await client.AddAsync("n", -5));
        Assert.True(await client.DeleteAsync("k"));
        Assert.False(await client.DeleteAsync("k"));
        await client.UpdateAsync(new Dictionary<string, object?> { ["Big"] = new Person("x"), ["none"] = null });
        await client.UpdateAsync(new Dictionary<string, object?>());

        Assert.Equal(
            [
                $"GET {Key}k ",
                $"GET {Key}a%2F%2E%2E ",
                $$$"""PUT {{{Key}}}k {"value":{"name":"Änne+"}}""",
                $$$"""PUT {{{Key}}}k {"value":1,"ttl":2.5} "8" """.TrimEnd(),
                $$$"""PUT {{{Key}}}k {"value":1} *""",
                $$$"""POST {{{Key}}}n {"add":-5}""",
                $"DELETE {Key}k ",
                $"DELETE {Key}k ",
                """PATCH /state {"Big":{"name":"x"},"none":null}""",
            ],
            node.Requests.Select(Text)
        );
        Assert.All(node.Requests, request => Assert.Equal("Bearer secret", request["Authorization"]));

        static string Text(FakeRequest request)
        {
            var condition = request["If-Match"] ?? request["If-None-Match"];
            var target = request.Target.Replace("/failover", "", StringComparison.Ordinal);
            return $"{request.Method} {target} {request.Body}{(condition is null ? "" : $" {condition}")}";
        }
    }

    [Fact]
    public async Task A_refusal_has_the_reason_that_a_node_gives()
    {
        var answers = new Queue<FakeAnswer>([
            FakeAnswer.Problem(413, "the value of k is larger than 5 bytes", "limit"),
            new(413, "<html>"),
            new(414),
            new(404, "<html>"),
            new(200, "<html>"),
        ]);
        await using var node = await FakeNode.StartAsync(_ => answers.Dequeue());
        using var client = ClientOf(node);

        var refused = await Assert.ThrowsAsync<MapException>(() => client.PutAsync("k", "large"));
        Assert.Equal(("limit", "the value of k is larger than 5 bytes"), (refused.Reason, refused.Message));
        // A proxy's limits.
        Assert.Equal("limit", (await Assert.ThrowsAsync<MapException>(() => client.PutAsync("k", "large"))).Reason);
        Assert.Equal("limit", (await Assert.ThrowsAsync<MapException>(() => client.GetAsync<int>("long"))).Reason);
        // Another server's.
        Assert.Equal("no-node", (await Assert.ThrowsAsync<MapException>(() => client.GetAsync<int>("k"))).Reason);
        Assert.Equal("no-node", (await Assert.ThrowsAsync<MapException>(() => client.GetAsync<int>("k"))).Reason);
        Assert.Equal("bad-key", (await Assert.ThrowsAsync<MapException>(() => client.GetAsync<int>(""))).Reason);
    }

    [Fact]
    public async Task A_write_that_may_have_happened_says_so_whatever_came_after_it()
    {
        await using var dying = await FakeNode.StartAsync(
            (context, _) =>
            {
                context.Abort();
                return Task.FromResult(new FakeAnswer(200));
            }
        );
        await using var busy = await FakeNode.StartAsync(FakeAnswer.Problem(503, "too much to do", "overloaded"));

        Assert.Equal("overloaded", await ReasonAsync(busy));
        Assert.Equal("no-primary", await ReasonAsync(dying, busy));

        await using var full = await FakeNode.StartAsync(FakeAnswer.Problem(507, "the store is full", "full"));
        Assert.Equal("full", await ReasonAsync(busy, full));
        Assert.Equal("no-primary", await ReasonAsync(dying, full));

        async Task<string> ReasonAsync(params FakeNode[] nodes)
        {
            using var client = new FailoverClient(
                new FailoverClientOptions
                {
                    Nodes = [.. nodes.Select(node => $"{node.Endpoint}")],
                    Timeout = TimeSpan.FromMilliseconds(500),
                }
            );
            return (await Assert.ThrowsAsync<MapException>(() => client.PutAsync("k", 1))).Reason;
        }
    }

    [Fact]
    public async Task A_formation_that_is_gone_may_come_back()
    {
        var attempts = 0;
        using var client = new FailoverClient(
            new FailoverClientOptions
            {
                Nodes = ["http://a:1", "http://b:1"],
                Handler = new Network(() =>
                    ++attempts < 6
                        ? throw new HttpRequestException(HttpRequestError.ConnectionError)
                        : """{"value":1,"version":1}"""
                ),
            }
        );

        Assert.Equal(new MapEntry<int>(1, 1), await client.GetAsync<int>("k"));
    }

    [Fact]
    public async Task Writes_at_the_same_time_are_of_several_sessions()
    {
        var together = new Barrier(3);
        await using var node = await FakeNode.StartAsync(
            async (_, _) =>
            {
                await Task.Run(together.SignalAndWait);
                return """{"value":1}""";
            }
        );
        using var client = ClientOf(node);

        for (var round = 0; round < 2; round++)
            await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => client.AddAsync("k")));

        Assert.Equal(6, node.Requests.DistinctBy(r => (r["Failover-Client"], r["Failover-Request"])).Count());
        Assert.Equal(3, node.Requests.DistinctBy(r => r["Failover-Client"]).Count());
    }

    [Fact]
    public async Task Of_keys_that_begin_alike_none_is_left_out_when_a_node_dies()
    {
        var (now, dies) = (new ConcurrentDictionary<string, int> { ["a/1"] = 1, ["a/2"] = 2 }, new SemaphoreSlim(0));
        await using var dying = await FakeNode.StartAsync(
            async (context, request) =>
            {
                if (!request.Target.StartsWith("/events", StringComparison.Ordinal))
                    return Now(request.Target);
                await TellAsync(context, ("a/1", 1), ("a/2", 2));
                await dies.WaitAsync();
                context.Abort();
                return new(200);
            }
        );
        await using var other = await FakeNode.StartAsync(
            async (context, request) =>
            {
                if (!request.Target.StartsWith("/events", StringComparison.Ordinal))
                    return Now(request.Target);
                await TellAsync(context, ("a/2", 4), ("a/3", 5));
                await Task.Delay(Timeout.Infinite, context.RequestAborted)
                    .ConfigureAwait(
                        ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                    );
                return new(200);
            }
        );
        using var client = new FailoverClient($"{dying.Endpoint}", $"{other.Endpoint}");
        await using var seen = client.WatchPrefixAsync<int>("a/").GetAsyncEnumerator();
        Assert.Equal(("a/1", 1), await NextAsync());
        Assert.Equal(("a/2", 2), await NextAsync());

        now.Remove("a/1", out _);
        (now["a/2"], now["a/3"]) = (4, 5);
        dies.Release();

        Assert.Equal(("a/2", 4), await NextAsync());
        Assert.Equal(("a/3", 5), await NextAsync());
        Assert.Equal(("a/1", null), await NextAsync());

        async Task<(string, int?)> NextAsync()
        {
            Assert.True(await seen.MoveNextAsync());
            return (seen.Current.Key, seen.Current.Value?.Value);
        }

        FakeAnswer Now(string target) =>
            now.TryGetValue(Uri.UnescapeDataString(target[Key.Length..]), out var version)
                ? $$"""{"value":{{version}},"version":{{version}}}"""
                : Missing;

        static async Task TellAsync(HttpContext context, params (string Key, int Version)[] keys)
        {
            foreach (var (key, version) in keys)
                await context.Response.WriteAsync(
                    $$"""
                    event: key
                    data: {"key":"{{key}}","value":{{version}},"version":{{version}}}


                    """
                );
            await context.Response.WriteAsync("event: complete\ndata: {}\n\n");
            await context.Response.Body.FlushAsync();
        }
    }

    [Fact]
    public void Services_find_what_they_ask_for()
    {
        using var services = new ServiceCollection().AddFailoverClient("http://a:1", "b:2").BuildServiceProvider();

        Assert.Same(services.GetRequiredService<FailoverClient>(), services.GetRequiredService<IReplicatedMap>());
        Assert.IsType<MapCache>(services.GetRequiredService<IDistributedCache>());
        Assert.NotNull(services.GetRequiredService<MapLocks>());
    }

    [Theory]
    [InlineData]
    [InlineData("ftp://a")]
    [InlineData("")]
    public void An_address_that_is_none_is_refused(params string[] nodes) =>
        Assert.Throws<ArgumentException>(() => new FailoverClient(nodes));

    /// <summary>Its clock stands still, so no attempt times out and is repeated.</summary>
    private static FailoverClient ClientOf(FakeNode node) =>
        new(new FailoverClientOptions { Nodes = [$"{node.Endpoint}"] }, new FakeTimeProvider());

    private sealed record Person(string Name);

    private sealed class Network(Func<string> answer) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel) =>
            Task.FromResult(new HttpResponseMessage { Content = new StringContent(answer()) });
    }
}
