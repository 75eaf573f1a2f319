using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.Node.Tests.Http;

/// <summary>A node without a token on loopback, and a web page whose name resolves there.</summary>
public sealed class RebindingTests() : HttpTests("failover.http.allowed-hosts=[\"ops.example\"]")
{
    private const string Browser = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko)";

    [Fact]
    public async Task A_page_under_a_foreign_name_can_neither_write_nor_read()
    {
        var write = await Send(
            HttpMethod.Post,
            "/pause",
            null,
            ("Host", "evil.example"),
            ("Origin", "http://evil.example")
        );
        var read = await Get("/state", ("Host", "evil.example"), ("User-Agent", Browser));

        Assert.Contains(
            "failover.http.allowed-hosts",
            Detail(await IsProblem(write, 403, "foreign-host")),
            StringComparison.Ordinal
        );
        await IsProblem(read, 403, "foreign-host");
        Assert.Null(Service.LastOperation);
    }

    [Theory]
    [InlineData("localhost:8080")]
    [InlineData("[::1]:8080")]
    [InlineData("10.0.0.1")]
    [InlineData("OPS.example:5000")]
    public async Task The_dashboard_works_under_the_nodes_own_names(string host) =>
        (
            await Send(HttpMethod.Post, "/pause", null, ("Host", host), ("Origin", $"http://{host}"))
        ).EnsureSuccessStatusCode();

    [Fact]
    public async Task A_script_may_use_any_name() =>
        (await Send(HttpMethod.Post, "/pause", null, ("Host", "store.example"))).EnsureSuccessStatusCode();
}

/// <summary>The test's server stands for the port that the application's visitors use.</summary>
public abstract class PublicPortTests(params string[] settings) : HttpTests(settings)
{
    [Theory]
    [InlineData("Host", "shop.example")]
    [InlineData("Host", "203.0.113.7")]
    [InlineData("X-Forwarded-For", "127.0.0.1")]
    [InlineData("X-Original-For", "127.0.0.1")]
    [InlineData("Forwarded", "for=203.0.113.7")]
    public async Task Others_get_the_health_checks_and_nothing_else(string header, string value)
    {
        var refused = await IsProblem(await Get("/state", (header, value)), 403, "public-port");
        await IsProblem(await Send(HttpMethod.Post, "/pause", null, (header, value)), 403, "public-port");

        Assert.Contains("failover.http.token-file", Detail(refused), StringComparison.Ordinal);
        (await Get("/readiness", (header, value))).EnsureSuccessStatusCode();
        await IsProblem(await Get("/guarded", (header, value)), 403, "public-port");
        (await Get("/own", (header, value))).EnsureSuccessStatusCode();
    }

    [Fact]
    public async Task A_direct_local_caller_is_served_and_a_remote_one_that_claims_to_be_is_not()
    {
        Assert.Equal(200, await Status("/state"));
        await IsProblem(await Get("/state", ("Test-Peer", "203.0.113.7")), 403, "public-port");
    }

    [Fact]
    public async Task A_bare_nginx_proxy_is_not_a_direct_caller()
    {
        using var proxied = new HttpRequestMessage(HttpMethod.Get, "/state") { Version = HttpVersion.Version10 };

        await IsProblem(await Client.SendAsync(proxied), 403, "public-port");
    }

    private protected override void MapNode(WebApplication app)
    {
        app.Use(
            (context, next) =>
            {
                if (IPAddress.TryParse(context.Request.Headers["Test-Peer"], out var peer))
                    context.Connection.RemoteIpAddress = peer;
                return next(context);
            }
        );
        app.MapFailover();
        app.MapGuardedGroup("/guarded").MapGet("", () => "like the log pipeline's");
        app.MapGet("/own", () => "the application's");
    }
}

public sealed class SeparatePortTests() : PublicPortTests("failover.http.port=1", "failover.insecure=on");

public sealed class SharedPortTests : PublicPortTests
{
    private protected override void Listen(KestrelServerOptions server) => server.Listen(IPAddress.Loopback, 0);
}

/// <summary>The application has routes, and no listener but the node's.</summary>
public sealed class OnlyPortTests : PublicPortTests
{
    private protected override void Map(WebApplication app) => app.MapGet("/shop", () => "the application's");
}

public sealed class InsecureSharedPortTests() : HttpTests("failover.insecure=on")
{
    [Fact]
    public async Task It_is_open_because_it_is_the_nodes_only_address() =>
        (await Get("/state", ("X-Forwarded-For", "203.0.113.7"))).EnsureSuccessStatusCode();

    private protected override void Listen(KestrelServerOptions server) => server.Listen(IPAddress.Loopback, 0);
}

public sealed class OpenedPortTests() : HttpTests("failover.http.port=1", "failover.http.open-application-ports=on")
{
    [Fact]
    public async Task The_setting_opens_it() =>
        (await Get("/state", ("X-Forwarded-For", "203.0.113.7"))).EnsureSuccessStatusCode();
}

/// <summary>The application's own authorization, without a call of its middleware.</summary>
public sealed class ApplicationPolicyTests() : HttpTests("failover.http.port=1")
{
    [Fact]
    public async Task The_policy_decides_on_the_public_port_and_health_checks_stay_open()
    {
        var signedIn = (await Document("/sign-in")).GetProperty("accessToken").GetString();
        var proxied = ("X-Forwarded-For", "203.0.113.7");

        var anonymous = await Send(HttpMethod.Post, "/failover/pause", null, proxied);
        Assert.Equal((401, null), ((int)anonymous.StatusCode, Service.LastOperation));
        var known = await Send(
            HttpMethod.Post,
            "/failover/pause",
            null,
            proxied,
            ("Authorization", $"Bearer {signedIn}")
        );

        Assert.Equal((200, "bob at 127.0.0.1"), ((int)known.StatusCode, Service.LastOperator));
        Assert.Equal(200, await Status("/failover/readiness"));
    }

    private protected override void Configure(IServiceCollection services)
    {
        services.AddSingleton<Microsoft.AspNetCore.DataProtection.IDataProtectionProvider>(
            new Microsoft.AspNetCore.DataProtection.EphemeralDataProtectionProvider()
        );
        services.AddAuthorization().AddAuthentication().AddBearerToken();
    }

    private protected override void MapNode(WebApplication app)
    {
        app.MapFailoverEndpoints("/failover").RequireAuthorization();
        var bob = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, "bob")], "test"));
        app.MapGet("/sign-in", () => Microsoft.AspNetCore.Http.Results.SignIn(bob));
    }
}
