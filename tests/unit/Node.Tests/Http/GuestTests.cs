using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.Node.Tests.Http;

/// <summary>The node in a program that has pages and a health check of its own.</summary>
public sealed class GuestTests() : HttpTests("failover.http.auth-token=secret")
{
    private protected override void Configure(IServiceCollection services) => services.AddHealthChecks();

    private protected override void Map(WebApplication app)
    {
        app.MapGet("/", () => "the program's page");
        app.MapHealthChecks("/health");
        app.Use(
            (context, next) =>
                context.Request.Path == "/file.txt" ? context.Response.WriteAsync("a file") : next(context)
        );
    }

    [Theory]
    [InlineData("/", "the program's page")]
    [InlineData("/health", "Healthy")]
    [InlineData("/file.txt", "a file")]
    public async Task The_programs_own_route_wins(string path, string expected) =>
        Assert.Equal(expected, await Client.GetStringAsync(path));

    [Fact]
    public async Task An_unknown_address_is_answered_as_the_program_answers_it()
    {
        var answer = await Get("/nowhere");

        Assert.Equal((404, ""), ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task The_nodes_own_addresses_are_served_beside_it() =>
        Assert.Equal((200, 401), (await Status("/liveness"), await Status("/cluster")));
}
