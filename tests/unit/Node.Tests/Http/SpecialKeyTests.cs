using System.Net;
using Failover.Node.Tests.Configuration;

namespace Failover.Node.Tests.Http;

/// <summary>The formation's own keys, and keys from before <c>limits.key</c> was lowered.</summary>
public sealed class SpecialKeyTests : HttpTests, IDisposable
{
    private const string Root = "/kv-store/v1/kv/";
    private const string InSync = "application-in-sync";
    private const string Gate = "gate-0123456789abcdef";

    private static readonly (string, string) Writer = ("Authorization", $"Bearer {SavedTokens.Write}");
    private static readonly (string, string) Admin = ("Authorization", $"Bearer {SavedTokens.Admin}");

    private readonly SavedTokens _file;

    public SpecialKeyTests()
        : this(new SavedTokens()) { }

    private SpecialKeyTests(SavedTokens file)
        : base($"failover.http.token-file={file.Path}") => _file = file;

    public void Dispose() => _file.Dispose();

    [Theory]
    [InlineData("DELETE", Root + InSync, null)]
    [InlineData("PUT", Root + InSync, """{"value":1}""")]
    [InlineData("PATCH", "/state", $$"""{"a":1,"{{InSync}}":1}""")]
    [InlineData("DELETE", Root + Gate, null)]
    [InlineData("DELETE", Root + "%1Fbase64%20YXBwbGljYXRpb24taW4tc3luYw%3D%3D", null)]
    [InlineData("PUT", Root + Gate, """{"value":1,"ttl":1}""")]
    [InlineData("PUT", Root + Gate, """{"value":null}""")]
    [InlineData("POST", Root + Gate, """{"add":1}""")]
    public async Task Only_an_administrator_changes_the_formations_own_state(string method, string path, string? body)
    {
        Service.Put(InSync, "\"1 app1\"");
        Service.Put(Gate, "7");

        await IsProblem(await Send(new(method), path, body is null ? null : Json(body), Writer), 403, "forbidden");

        Assert.Null(Service.LastCommand);
        (await Send(new(method), path, body is null ? null : Json(body), Admin)).EnsureSuccessStatusCode();
    }

    [Fact]
    public async Task A_gate_with_a_write_token_keeps_its_record()
    {
        Assert.Equal(HttpStatusCode.Created, (await Put(Root + Gate, """{"value":3}""", Writer)).StatusCode);

        Assert.Equal(HttpStatusCode.OK, (await Get(Root + Gate, Writer)).StatusCode);
        Assert.Equal($$"""{"{{Gate}}":3}""", await (await Get("/state", Writer)).Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_key_over_the_limit_is_served_until_it_is_deleted()
    {
        var key = new string('k', 2000);
        Service.Put(key, "1");

        Assert.Equal(HttpStatusCode.OK, (await Get(Root + key, Writer)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await Put(Root + key, """{"value":2}""", Writer)).StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, (await Send(HttpMethod.Delete, Root + key, null, Writer)).StatusCode);

        await IsProblem(await Get(Root + key, Writer), 413, "limit");
        await IsProblem(await Get($"/events?key={key}", Writer), 413, "limit");
        await IsProblem(await Send(HttpMethod.Post, Root + key, Json("""{"add":1}"""), Writer), 413, "limit");
    }
}
