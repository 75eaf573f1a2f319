using System.Net;

namespace Failover.Node.Tests.Http;

/// <summary>Access when <c>failover.http.auth-token</c> is set.</summary>
public sealed class AccessTests() : HttpTests("failover.http.auth-token=s3cret")
{
    [Theory]
    [InlineData("GET", "/kv-store/v1/kv/k")]
    [InlineData("PUT", "/kv-store/v1/kv/k")]
    [InlineData("GET", "/kv-store/v1/kv/health")]
    [InlineData("GET", "/kv-store/v1/kv/../health")] // A key, although the server tidies its path up to that of a check.
    [InlineData("GET", "/state")]
    [InlineData("GET", "/cluster")]
    [InlineData("GET", "/config")]
    [InlineData("GET", "/metrics")]
    [InlineData("GET", "/events")]
    [InlineData("GET", "/openapi/v1.json")]
    [InlineData("POST", "/pause")]
    [InlineData("POST", "/members/app2/down")]
    [InlineData("GET", "/nothing")]
    public async Task Without_the_token_nothing_is_told_or_done(string method, string path)
    {
        var answer = await Send(new HttpMethod(method), path);

        await IsProblem(answer, 401, "unauthorized");
        Assert.Equal("Bearer", answer.Headers.WwwAuthenticate.ToString());
        Assert.Null(Service.LastOperation);
    }

    [Theory]
    [InlineData("Bearer s3cret", 200)]
    [InlineData("bearer s3cret", 200)]
    [InlineData("Bearer wrong", 401)]
    [InlineData("Bearer s3cret2", 401)]
    [InlineData("Bearer ", 401)]
    [InlineData("Basic s3cret", 401)]
    [InlineData("s3cret", 401)]
    public async Task Only_the_token_opens(string header, int status) =>
        Assert.Equal(status, (int)(await Get("/cluster", ("Authorization", header))).StatusCode);

    [Theory]
    [InlineData("/")]
    [InlineData("/health")]
    [InlineData("/kv-store/v1/health/")]
    [InlineData("/liveness")]
    [InlineData("/readiness")]
    [InlineData("/primary?partition=0")]
    [InlineData("/read-only")]
    public async Task Load_balancers_and_the_dashboards_page_need_no_token(string path) =>
        Assert.Equal(HttpStatusCode.OK, (await Get(path)).StatusCode);

    [Fact]
    public async Task A_client_that_has_the_token_is_not_shown_it() =>
        Assert.Contains(
            "\nfailover.http.auth-token = \"***\"\n",
            await (await Get("/config", ("Authorization", "Bearer s3cret"))).Content.ReadAsStringAsync(),
            StringComparison.Ordinal
        );
}
