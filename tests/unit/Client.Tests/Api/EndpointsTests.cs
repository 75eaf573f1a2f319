using Failover.Client.Api;
using Spectre.Console.Testing;

namespace Failover.Client.Tests.Api;

public sealed class EndpointsTests
{
    [Theory]
    [InlineData(new[] { "h:1", "https://i:2/" }, "j:3", new[] { "http://h:1/", "https://i:2/" })]
    [InlineData(new string[0], "j:3, http://k:4", new[] { "http://j:3/", "http://k:4/" })]
    public void Given_addresses_count_more_than_the_environment(string[] given, string variable, string[] found)
    {
        using var client = Connect(given, variable);

        Assert.Equal(found, client.Endpoints.Select(endpoint => endpoint.ToString()));
    }

    [Theory]
    [InlineData("::")]
    [InlineData("ftp://h")]
    [InlineData("http://")]
    public void Text_that_is_no_address_is_bad_usage(string text)
    {
        Assert.Equal(ExitCode.BadUsage, Assert.Throws<CommandException>(() => Connect([text], null)).ExitCode);
    }

    private static FormationClient Connect(string[] given, string? variable)
    {
        using var console = new TestConsole();
        return Endpoints.Connect(given, null, default, CommandRun.Environment(console, endpoints: variable));
    }
}
