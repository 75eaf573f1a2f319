using Failover.Client.Commands;
using Failover.Client.Interactive;
using Spectre.Console.Testing;

namespace Failover.Client.Tests.Interactive;

public sealed class ConsoleTests
{
    [Theory]
    [InlineData("", "exit", "put", "switchover")]
    [InlineData("sw", "switchover")]
    [InlineData("switchover --", "--endpoint", "--to")]
    [InlineData("get-state ", "app1", "primary")]
    [InlineData("switchover --to ", "app1")]
    [InlineData("pri")]
    [InlineData("nonsense ")]
    public void Possible_continuations_are_offered(string line, params string[] offered)
    {
        using var directory = new TemporaryDirectory();
        directory.Write(".failover/formation.json", """{"nodes":[{"name":"app1","roles":[],"http":"http://h:1"}]}""");
        using var console = new TestConsole();
        var completion = new Completion(CommandRun.Environment(console, workingDirectory: directory.Path));

        var all = completion.Of(line).ToArray();

        Assert.Equal(offered, all.Intersect(offered).Order(StringComparer.Ordinal));
        Assert.Equal(offered.Length == 0, all.Length == 0);
    }

    [Theory]
    [InlineData("""put k '{"a": 1}' """, """{"value":{"a": 1}}""")]
    [InlineData("""put k {"a":1}""", """{"value":{"a":1}}""")]
    [InlineData("""failover put "k" "it's me" """, """{"value":"it\u0027s me"}""")]
    public async Task A_line_is_a_command_with_quotes_as_in_a_shell(string line, string sent)
    {
        await using var node = await FakeNode.StartAsync("""{"version":1,"epoch":1}""");
        using var console = new TestConsole();
        await using var session = new ConsoleSession(
            CommandRun.Environment(console, endpoints: node.Endpoint.ToString())
        );

        Assert.True(await session.ExecuteAsync(line));
        Assert.False(await session.ExecuteAsync("exit"));

        Assert.Equal(("/kv-store/v1/kv/k", sent), (node.TheRequest.Target, node.TheRequest.Body));
        Assert.Equal("k (version 1, epoch 1)\n", console.Output);
    }

    [Fact]
    public async Task The_values_of_an_update_may_be_quoted()
    {
        await using var node = await FakeNode.StartAsync("""{"version":1,"epoch":1,"updated":4}""");
        using var console = new TestConsole();
        await using var session = new ConsoleSession(
            CommandRun.Environment(console, endpoints: node.Endpoint.ToString())
        );

        await session.ExecuteAsync("""update a='Jo' b="x y" "c=1 2" d=3""");

        Assert.Equal("""{"a":"Jo","b":"x y","c":"1 2","d":"3"}""", node.TheRequest.Body);
    }

    [Fact]
    public async Task Lines_that_are_pasted_are_commands_one_after_the_other()
    {
        await using var node = await FakeNode.StartAsync("""{"version":1,"epoch":1}""");
        using var console = new TestConsole();
        await using var session = new ConsoleSession(
            CommandRun.Environment(console, endpoints: node.Endpoint.ToString())
        );

        Assert.False(await session.ExecuteAsync("put a it's\r\n\nput b '{\n}'\nexit\nput c 1"));

        Assert.Equal(
            ["/kv-store/v1/kv/a \"it\\u0027s\"", "/kv-store/v1/kv/b {\n}"],
            node.Requests.Select(request => $"{request.Target} {request.Body[9..^1]}")
        );
    }

    [Fact]
    public async Task A_shell_is_told_what_may_follow()
    {
        using var console = new TestConsole();
        var typed = new Dictionary<string, string> { ["COMP_LINE"] = "./failover swi --to x", ["COMP_POINT"] = "14" };
        var environment = CommandRun.Environment(console);

        await Application.RunCommandAsync(
            ["completion", "./failover", "swi", "./failover"],
            new()
            {
                Console = environment.Console,
                Error = environment.Error,
                WorkingDirectory = environment.WorkingDirectory,
                Variable = typed.GetValueOrDefault,
            }
        );

        Assert.Equal("switchover\n", console.Output);
    }
}
