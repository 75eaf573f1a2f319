using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace Failover.MapClient.Tests;

/// <summary>One address, at which all pooled connections lead to a failed node and new connections to a healthy one.</summary>
[Trait("Tier", "Slow")]
public sealed class BalancerTests : IAsyncLifetime
{
    private const int Pooled = 16;
    private const string Entry = """{"key":"k","value":1,"version":1}""";

    private readonly ConcurrentDictionary<string, bool> _pooled = new();
    private readonly TaskCompletionSource _filled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private FakeNode _balancer = null!;
    private bool _isIsolated;

    public async ValueTask InitializeAsync() => _balancer = await FakeNode.StartAsync(RespondAsync);

    public async ValueTask DisposeAsync() => await _balancer.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_request_gets_past_a_frozen_or_isolated_node(bool isIsolated)
    {
        _isIsolated = isIsolated;
        using var client = await ConnectAsync();

        Assert.Equal(1, await client.PutAsync("k", 1));

        var attempts = _balancer.Requests.Where(request => request.Method == "PUT");
        Assert.Single(attempts.DistinctBy(request => (request["Failover-Client"], request["Failover-Request"])));
    }

    [Fact]
    public async Task A_watch_gets_past_a_frozen_node()
    {
        using var client = await ConnectAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));

        Assert.Equal(new MapEntry<int>(1, 1), await client.WatchAsync<int>("k", timeout.Token).FirstAsync());
    }

    private async Task<FailoverClient> ConnectAsync()
    {
        var client = new FailoverClient(
            new FailoverClientOptions { Nodes = [$"{_balancer.Endpoint}"], Timeout = TimeSpan.FromSeconds(30) }
        );
        await Task.WhenAll(Enumerable.Range(0, Pooled).Select(_ => client.GetAsync<int>("fill")));
        return client;
    }

    private async Task<FakeAnswer> RespondAsync(HttpContext context, FakeRequest request)
    {
        if (request.Target.EndsWith("/fill", StringComparison.Ordinal))
        {
            _pooled[context.Connection.Id] = true;
            if (_pooled.Count >= Pooled)
                _filled.TrySetResult();
            await _filled.Task;
        }
        else if (_pooled.ContainsKey(context.Connection.Id))
        {
            var deadline = _isIsolated ? request["Failover-Timeout-Ms"] : null;
            await Task.Delay(int.Parse(deadline ?? "-1", CultureInfo.InvariantCulture), context.RequestAborted);
            return FakeAnswer.Problem(503, "no primary", "no-primary");
        }
        context.Response.Headers["Failover-Resumable"] = "true";
        return context.Request.Path == "/events" ? $"event: key\ndata: {Entry}\nid: 1\n\n" : Entry;
    }
}
