namespace Failover.Node.Tests.Http;

/// <summary>What HTTP clients see of a node without a majority.</summary>
public sealed class IsolationTests : HttpTests
{
    private const string Key = "/kv-store/v1/kv/k";

    public IsolationTests() => Service.IsIsolated = true;

    [Theory]
    [InlineData("GET", Key)]
    [InlineData("PUT", Key)]
    [InlineData("POST", Key)]
    [InlineData("DELETE", Key)]
    [InlineData("GET", "/kv-store/v1/kv")]
    [InlineData("GET", "/state")]
    [InlineData("PATCH", "/state")]
    [InlineData("GET", "/routes")]
    public async Task A_request_that_needs_the_primary_is_refused_at_once(string method, string path)
    {
        var response = await Send(new(method), path, method == "GET" ? null : Json("""{"value":1}"""));

        var problem = await IsProblem(response, 503, "no-primary");
        Assert.Contains("majority", Detail(problem), StringComparison.Ordinal);
        Assert.True(response.Headers.ConnectionClose);
        Assert.Null(Service.LastCommand);
    }

    [Fact]
    public async Task Stale_reads_are_served()
    {
        Service.Put("k", "1");

        Assert.Equal(200, await Status($"{Key}?consistency=stale"));
        Assert.Equal(200, await Status("/state?replica=app1"));
    }

    [Fact]
    public async Task A_client_that_names_a_timeout_waits_that_long_for_the_majority()
    {
        await Put(Key, """{"value":1}""", ("Failover-Timeout-Ms", "5000"));

        Assert.Equal(TimeSpan.FromSeconds(5), Service.LastTimeout);
    }
}
