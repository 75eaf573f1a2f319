using System.Text.Json;

namespace Failover.EndToEnd;

[Trait("Tier", "Slow")]
public sealed class StartOptionsTests
{
    [Fact]
    public async Task A_formation_can_start_without_the_demo_keys()
    {
        await using var formation = await LocalFormation.Start("--empty", "--nodes", "1");

        Assert.Equal("", (await formation.Run("keys")).Succeeded().Output);
    }

    [Fact]
    public async Task Partitions_can_be_given_as_a_setting_and_keys_are_listed_from_all_of_them()
    {
        await using var formation = await LocalFormation.Start("--set", "failover.partitions=16");

        Assert.Equal("about\naddress\nage\n", (await formation.Run("keys", "a")).Succeeded().Output);
    }

    [Fact]
    public async Task A_node_logs_JSON_with_full_timestamps_and_ignores_a_variable_named_FAILOVER()
    {
        await using var node = new LoneNode(
            """
            export FAILOVER=/usr/bin/failover Logging__Console__FormatterName=json
            echo failover.zone=east >node.conf; set -- --config node.conf "$@";
            """
        );
        using var http = new HttpClient();
        await LoneNode.Until(http, $"http://127.0.0.1:{node.Http}/state");

        Assert.Contains("failover.zone = east", await http.GetStringAsync($"http://127.0.0.1:{node.Http}/config"));
        Assert.Equal(0, await node.End());

        var lines = await File.ReadAllLinesAsync(node.LogFile);
        Assert.Contains(lines, line => line.Contains("\"Category\":\"Akka", StringComparison.Ordinal));
        // Akka.NET prints plain text while its loggers are not running.
        Assert.All(lines.Where(line => line.StartsWith('{')), line =>
            Assert.Matches(
                @"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}\+00:00$",
                JsonElement.Parse(line).GetProperty("Timestamp").GetString()
            )
        );
    }
}
