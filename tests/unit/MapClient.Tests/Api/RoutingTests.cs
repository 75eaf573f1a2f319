using Failover.Client.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;

namespace Failover.MapClient.Tests.Api;

/// <summary>A client that is configured with one gateway. The key "a" is in partition 1 of 2, and "b" in partition 0.</summary>
public sealed class RoutingTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private readonly Dictionary<string, FakeNode> _nodes = [];
    private readonly Dictionary<string, Uri> _announced = [];
    private readonly string[] _primaries = ["app1", "app2"];
    private readonly List<(string Node, string Request, string? Token, string? Since)> _seen = [];
    private string _formation = "ours";
    private bool _hasManyPartitions;

    public async ValueTask InitializeAsync()
    {
        foreach (var name in (string[])["gateway", "app1", "app2"])
        {
            _nodes[name] = await FakeNode.StartAsync((context, _) => Task.FromResult(Answer(name, context)));
            _announced[name] = _nodes[name].Endpoint;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes.Values)
            await node.DisposeAsync();
    }

    [Fact]
    public async Task Each_key_goes_to_its_primary_and_follows_it()
    {
        using var client = Client();

        Assert.Equal(["gateway", "app2", "app1", "app2"], await Read(client, "a", "a", "b", "{a}b"));
        _primaries[1] = "app1";
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(["app2", "app1"], await Read(client, "a", "a"));
        Assert.All(_seen.Where(s => s.Request == "GET /routes"), s => Assert.Equal("gateway", s.Node));
    }

    [Fact]
    public async Task A_primary_that_dies_costs_one_attempt_and_is_used_again_when_it_is_back()
    {
        using var client = Client();
        await Read(client, "a");
        _nodes.Remove("app2", out var dead);
        await dead!.DisposeAsync();

        Assert.Equal(["gateway"], await Read(client, "a"));
        Assert.Null(
            client.Routes!.Find(
                new ApiRequest(HttpMethod.Get, "") { Key = "a" }
                    .Slot!
                    .Value
            )
        );

        _nodes["app2"] = await FakeNode.StartAsync((context, _) => Task.FromResult(Answer("app2", context)));
        _announced["app2"] = _nodes["app2"].Endpoint;
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(["gateway", "app2"], await Read(client, "a", "a"));
    }

    [Fact]
    public async Task An_address_that_leads_to_another_formation_gets_neither_requests_nor_the_token()
    {
        using var client = Client();
        _formation = "theirs";

        Assert.Equal(["gateway", "gateway", "gateway"], await Read(client, "a", "a", "b"));

        Assert.Equal(
            [("app1", "GET /liveness", null), ("app2", "GET /liveness", null)],
            _seen.Where(s => s.Node != "gateway").Select(s => (s.Node, s.Request, s.Token)).Order()
        );
    }

    [Fact]
    public async Task An_address_that_is_given_to_another_formation_is_dropped()
    {
        using var client = Client();
        await Read(client, "a");

        _formation = "theirs";

        Assert.Equal(["gateway", "gateway"], await Read(client, "a", "a"));
        Assert.Single(_seen, s => s.Node == "app2" && s.Token is not null);
    }

    [Fact]
    public async Task A_client_with_an_https_endpoint_uses_no_plain_address()
    {
        using var client = Client(more: new UriBuilder(await FakeNode.GoneAsync()) { Scheme = "https" }.Uri);

        await Read(client, "a", "a");

        Assert.Equal(["gateway"], _seen.Select(s => s.Node).Distinct());
        Assert.Contains(_seen, s => s.Request == "GET /routes");
    }

    [Fact]
    public async Task Routing_can_be_turned_off()
    {
        using var client = Client(routes: false);

        await Read(client, "a", "a");

        Assert.Equal([("gateway", "GET /a"), ("gateway", "GET /a")], _seen.Select(s => (s.Node, s.Request)));
    }

    [Fact]
    public async Task A_write_carries_the_position_of_its_own_partition()
    {
        (_hasManyPartitions, _nodes["gateway"].Position) = (true, "0/2=3:40");
        using var client = Client(routes: false);
        var session = new ClientSession();

        foreach (var key in (string[])["b", "a", "b", "a"])
            await client.SendAsync(new(HttpMethod.Put, $"/{key}", "{}", session) { Key = key }, default);

        Assert.Equal(
            ["0/2=3:40", "1/2=3:41", "0/2=3:40", "1/2=3:41"],
            _seen.Where(s => s.Request.StartsWith("PUT", StringComparison.Ordinal)).Select(s => s.Since)
        );
        Assert.Equal(5, _seen.Count);
    }

    private FormationClient Client(bool routes = true, params Uri[] more) =>
        new([_nodes["gateway"].Endpoint, .. more], new() { Token = "secret", RouteByKey = routes }, _time);

    /// <returns>The node that has answered each read.</returns>
    private static async Task<List<string>> Read(FormationClient client, params string[] keys)
    {
        List<string> nodes = [];
        foreach (var key in keys)
        {
            var answer = await client.SendAsync(
                new(HttpMethod.Get, $"/{key.Replace("{a}b", "a", StringComparison.Ordinal)}") { Key = key },
                default
            );
            nodes.Add(System.Text.Encoding.UTF8.GetString(answer.Body.Span));
            await (client.Routes?.Refreshed ?? Task.CompletedTask);
        }
        return nodes;
    }

    private FakeAnswer Answer(string name, HttpContext context)
    {
        var (request, headers) = (context.Request, context.Response.Headers);
        var partition = request.Path.Value!.EndsWith("/a", StringComparison.Ordinal) ? 1 : 0;
        lock (_seen)
            _seen.Add(
                (
                    name,
                    $"{request.Method} {request.Path}",
                    request.Headers.Authorization,
                    request.Headers["Failover-Since"]
                )
            );
        headers["Failover-Node"] = name;
        headers["Failover-Primary"] = _primaries[partition];
        if (_hasManyPartitions && request.Headers["Failover-Position-Scope"] == "partition")
            headers["Failover-Position"] = $"{partition}/2=3:{40 + partition}";
        if (request.Headers["Failover-Formation"] == _formation)
            headers["Failover-Formation"] = _formation;
        var routes = _primaries.Select(
            (node, p) => $$"""{"node":"{{node}}","http":"{{_announced[node]}}","partitions":[{{p}}]}"""
        );
        return request.Path == "/routes"
            ? $$"""{"formation":"ours","partitions":2,"primaries":[{{string.Join(',', routes)}}]}"""
            : name;
    }
}
