using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Failover.Node.Tests.Http;

/// <summary>A program that serves its node below a path.</summary>
public sealed class PathTests() : HttpTests("failover.http.auth-token=secret")
{
    private protected override string Below => "/failover";

    private protected override void Map(WebApplication app) => app.MapGet("/cluster", () => "the program's own");

    [Fact]
    public async Task All_of_the_interface_is_there()
    {
        Assert.Equal(200, await Status("/failover/liveness"));
        Assert.Contains("<html", await Body("/failover"), StringComparison.Ordinal);
        await IsProblem(await Get("/failover/cluster"), 401, "unauthorized");
        await IsProblem(await Get("/failover/nowhere", ("Authorization", "Bearer secret")), 404, "no-such-route");
    }

    [Theory]
    [InlineData("a%2Fb", "a/b")]
    [InlineData("%2E%2E", "..")]
    [InlineData("kv-store/v1/kv/x", "kv-store/v1/kv/x")]
    public async Task A_key_may_be_any_text(string written, string key)
    {
        var answer = await Put(
            $"/failover/kv-store/v1/kv/{written}",
            """{"value": 1}""",
            ("Authorization", "Bearer secret")
        );

        Assert.True(answer.IsSuccessStatusCode);
        Assert.Equal(key, $"{Assert.IsType<Core.Store.Command.Put>(Service.LastCommand).Key}");
    }

    [Fact]
    public async Task Everything_else_is_the_programs()
    {
        Assert.Equal("the program's own", await Body("/cluster"));
        var answer = await Get("/liveness");
        Assert.Equal((404, ""), ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync()));
        Assert.False(answer.Headers.Contains("Failover-Node"));
    }
}
