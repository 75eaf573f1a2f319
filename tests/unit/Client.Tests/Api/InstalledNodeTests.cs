using Failover.Client.Api;

namespace Failover.Client.Tests.Api;

public sealed class InstalledNodeTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Without_client_env_the_node_is_at_the_loopback_address() =>
        Assert.Equal(
            new("FAILOVER_ENDPOINTS", "http://127.0.0.1:8080"),
            Assert.Single(new InstalledNode(_directory.Path).Variables())
        );

    [Fact]
    public void Client_env_may_have_comments_quotes_and_Windows_line_ends()
    {
        var variables = Read("# TLS\r\n\r\nFAILOVER_ENDPOINTS='https://node-0:8080'\r\nFAILOVER_TOKEN=\"a=b\"\r\n");

        Assert.Equal(("https://node-0:8080", "a=b"), (variables["FAILOVER_ENDPOINTS"], variables["FAILOVER_TOKEN"]));
    }

    [Theory]
    [InlineData("sesame")]
    [InlineData("export FAILOVER_TOKEN=sesame")]
    public void A_malformed_line_is_reported_by_number_because_it_may_hold_the_token(string line)
    {
        var refused = Assert.Throws<CommandException>(() => Read($"\n{line}"));

        Assert.Equal($"{_directory.Path}/client.env:2: expected NAME=value", refused.Message);
    }

    private Dictionary<string, string> Read(string content)
    {
        File.WriteAllText(Path.Combine(_directory.Path, "client.env"), content);
        return new InstalledNode(_directory.Path).Variables();
    }
}
