using System.Text.Json;
using Failover.Client.Local;

namespace Failover.Client.Tests.Local;

public sealed class NodeProgramTests
{
    private static readonly FormationDocument Formation = new(
        [
            new("monitor1", ["monitor"], "http://127.0.0.1:8080", null, 4001, "127.0.0.1:6380"),
            new("app1", ["data"], "http://127.0.0.1:8081", null, 4002, "127.0.0.1:6381"),
        ],
        Partitions: 2,
        Settings: ["failover.http.port=1"]
    );

    [Fact]
    public void A_node_gets_its_place_in_the_formation_and_the_users_settings_last()
    {
        Assert.Equal(
            [
                "/bin/Failover.Node.dll",
                "--config",
                "/bin/hocon/app.conf",
                "failover.node=app1",
                """failover.data-dir="/a b/\"c\"#/app1" """.TrimEnd(),
                "failover.http.port=8081",
                "failover.redis.port=6381",
                "akka.remote.dot-netty.tcp.port=4002",
                """failover.voters=["monitor1","app1"]""",
                """akka.cluster.seed-nodes=["akka.tcp://failover@127.0.0.1:4001","akka.tcp://failover@127.0.0.1:4002"]""",
                "failover.partitions=2",
                "failover.http.port=1",
            ],
            Arguments(Formation, "/a b/\"c\"#/app1").Where(argument => argument != "--set")
        );
    }

    [Fact]
    public void A_formation_that_was_planned_without_clients_of_Redis_starts_without_them()
    {
        const string written = """
            {
              "nodes": [
                {"name":"monitor1","roles":["monitor"],"http":"http://127.0.0.1:8080","pid":null,"remotePort":4001,"pbmPort":9110},
                {"name":"app1","roles":["data"],"http":"http://127.0.0.1:8081","pid":null,"remotePort":4002,"pbmPort":0}
              ],
              "partitions": 1,
              "settings": []
            }
            """;
        var formation = JsonSerializer.Deserialize(written, FormationJsonContext.Default.FormationDocument)!;

        var arguments = Arguments(formation, "/d");

        Assert.Contains("failover.http.port=8081", arguments);
        Assert.DoesNotContain(arguments, argument => argument.StartsWith("failover.redis", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl=on", "akka.ssl.tcp")]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl = true", "akka.ssl.tcp")]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl=off", "akka.tcp")]
    public void The_seed_nodes_have_the_scheme_of_tls_when_it_is_on(string setting, string scheme)
    {
        var seeds = Arguments(Formation with { Settings = [setting] }, "/d")
            .Single(argument => argument.StartsWith("akka.cluster.seed-nodes=", StringComparison.Ordinal));

        Assert.Contains($"\"{scheme}://", seeds, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "/usr/lib/dotnet/shared/Microsoft.NETCore.App/10.0.0/",
        "/usr/lib/dotnet/dotnet /opt/failover/Failover.Node.dll"
    )]
    [InlineData("/opt/failover", "/opt/failover/Failover.Node")]
    public void The_node_runs_on_the_same_runtime_as_the_command(string runtime, string begins)
    {
        var command = NodeProgram.In("/opt/failover/", runtime).Command(Formation, Formation.Nodes[1], "/d");

        Assert.StartsWith(
            $"{begins} --config /opt/failover/hocon/",
            string.Join(' ', command),
            StringComparison.Ordinal
        );
    }

    private static IReadOnlyList<string> Arguments(FormationDocument formation, string directory) =>
        new NodeProgram("/dotnet", "/bin/Failover.Node.dll").Arguments(formation, formation.Nodes[1], directory);
}
