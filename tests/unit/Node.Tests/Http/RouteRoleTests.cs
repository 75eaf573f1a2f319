using System.Net;
using System.Text.RegularExpressions;
using Failover.Node.Configuration;
using Failover.Node.Tests.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Failover.Node.Tests.Http;

/// <summary>Every route, with every role.</summary>
public sealed partial class RouteRoleTests : HttpTests, IDisposable
{
    /// <summary>From the lowest role up. HEAD and OPTIONS count as GET. A new route fails the test until it is listed here.</summary>
    private static readonly (string? Token, string Routes)[] Roles =
    [
        (
            null,
            "GET /, GET /health, GET /kv-store/v1/health, GET /liveness, GET /readiness, GET /primary, GET /leader, "
                + "GET /read-write, GET /standby, GET /replica, GET /read-only, GET /sync, GET /own/open"
        ),
        (
            SavedTokens.Read,
            "GET /kv-store/v1/kv, GET /kv-store/v1/kv/1, GET /state, GET /state/export, GET /events, GET /cluster, "
                + "GET /history, GET /samples, GET /voters, GET /nodes, GET /recovery, GET /routes, GET /site, GET /metrics, "
                + "GET /api/system/status, GET /api/failover/status, GET /openapi/1.json, GET /own/data"
        ),
        (
            SavedTokens.Write,
            "PUT /kv-store/v1/kv/1, POST /kv-store/v1/kv/1, DELETE /kv-store/v1/kv/1, PATCH /state, POST /state/import, "
                + "POST /state/import/part, POST /state/import/begin, POST /state/export/stored, POST /state/transaction, POST /own/data"
        ),
        (
            SavedTokens.Admin,
            "GET /config, POST /switchover, POST /failover, POST /bootstrap, POST /rebalance, POST /upgrade, POST /restore, POST /pause, "
                + "POST /resume, POST /reinit/1, POST /maintenance/1, DELETE /maintenance/1, PUT /voters/1, DELETE /voters/1, PUT /nodes/1, "
                + "DELETE /nodes/1, POST /recovery/1, POST /members/1/leave, POST /members/1/down, POST /members/down-unreachable, "
                + "POST /site/grant, POST /site/takeover, POST /site/handover, GET /site/log/1, GET /site/snapshot/1, GET /actors"
        ),
    ];

    private readonly SavedTokens _file;

    public RouteRoleTests()
        : this(new SavedTokens()) { }

    private RouteRoleTests(SavedTokens file)
        : base($"failover.http.token-file={file.Path}") => _file = file;

    [GeneratedRegex("{[^}]*}")]
    private static partial Regex Parameter { get; }

    public void Dispose() => _file.Dispose();

    [Fact]
    public async Task Each_route_admits_its_role_and_those_above_it()
    {
        var requests = (
            from endpoint in App.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>()
            from method in endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods
            let path = $"/{Parameter.Replace(endpoint.RoutePattern.RawText!, "1").Trim('/')}"
            select (
                Method: new HttpMethod(method),
                Path: path,
                Name: $"{(method is "HEAD" or "OPTIONS" ? "GET" : method)} {path}"
            )
        ).ToArray();
        var needs = Roles
            .SelectMany((role, rank) => role.Routes.Split(", ").Select(route => (route, rank)))
            .ToDictionary();
        Assert.Equal(needs.Keys.Order(), requests.Select(r => r.Name).Distinct().Order());

        foreach (var (method, path, name) in requests)
        foreach (var (rank, (token, _)) in Roles.Index())
        {
            using var answer = await Open(method, path, token);
            var refusal = answer.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
                ? (int)answer.StatusCode
                : 0;
            var expected =
                rank >= needs[name] ? 0
                : token is null ? 401
                : 403;
            Assert.Equal((name, rank, expected), (name, rank, refusal));
        }
    }

    [Fact]
    public async Task A_refusal_names_both_roles_and_a_command_names_its_token()
    {
        var refused = await IsProblem(await Open(HttpMethod.Post, "/pause", SavedTokens.Write), 403, "forbidden");
        Assert.Equal("this request requires the role admin, and the token shop has write", Detail(refused));
        Assert.Null(Service.LastOperation);

        (await Open(HttpMethod.Post, "/pause", SavedTokens.Admin)).EnsureSuccessStatusCode();

        Assert.Equal("alice at 127.0.0.1", Service.LastOperator);
    }

    [Fact]
    public async Task A_stream_ends_when_its_token_is_removed()
    {
        using var events = (await Open(HttpMethod.Get, "/events", SavedTokens.Read)).EnsureSuccessStatusCode();
        using var timeout = new CancellationTokenSource(Client.Timeout);

        _file.Save($"alice admin {SavedTokens.Admin}");

        await Assert.ThrowsAsync<HttpRequestException>(() => events.Content.ReadAsStringAsync(timeout.Token));
        await IsProblem(await Open(HttpMethod.Get, "/events", SavedTokens.Read), 401, "unauthorized");
    }

    private protected override void Configure(IServiceCollection services) =>
        services.AddSingleton(provider => new AccessTokens(
            provider.GetRequiredService<NodeSettings>(),
            _file.Time,
            NullLogger<AccessTokens>.Instance
        ));

    /// <summary>A convention for the application's own authorization must not switch the tokens off.</summary>
    private protected override void MapNode(WebApplication app) => app.MapFailoverEndpoints().AllowAnonymous();

    private protected override void Map(WebApplication app)
    {
        var own = app.MapGuardedGroup("/own");
        own.MapMethods("/data", ["GET", "POST"], () => "data");
        own.MapGet("/open", () => "open").AllowAnonymous();
    }

    private async Task<HttpResponseMessage> Open(HttpMethod method, string path, string? token)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Headers.Authorization = token is null ? null : new("Bearer", token);
        request.Content = method == HttpMethod.Get || method == HttpMethod.Head ? null : Json("{}");
        return await Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
