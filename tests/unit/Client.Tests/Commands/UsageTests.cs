using Failover.Client.Commands;
using Spectre.Console.Testing;

namespace Failover.Client.Tests.Commands;

public sealed class UsageTests
{
    private const string Escape = "put -- before an argument that begins with '-'";

    [Theory]
    [InlineData("unknown command 'swichover'; did you mean switchover?", "failover --help", "swichover")]
    [InlineData("unknown command 'foo'", "failover --help", "foo")]
    [InlineData("unknown command 'shw'; did you mean show?", "failover cluster --help", "cluster", "shw")]
    [InlineData("unknown option '--jsn'; did you mean --json?", "failover status --help", "status", "--jsn")]
    [InlineData(
        "--json must come after the command: failover COMMAND --json",
        "failover status --help",
        "--json",
        "status"
    )]
    [InlineData("unexpected argument 'x'", "failover put --help", "put", "k", "v", "x")]
    [InlineData("Required command was not provided.", "failover maintenance --help", "maintenance")]
    [InlineData("Required command was not provided.", "failover --help")]
    [InlineData("Required argument 'VALUE' missing for command: 'put'.", "failover put --help", "put", "k")]
    [InlineData("--nodes must be a whole number from 1 to 99, not 'x'", "failover up --help", "up", "--nodes", "x")]
    [InlineData(
        "--timeout must be a number of seconds between 0.1 and 3600, not '0'",
        "failover status --help",
        "status",
        "--timeout",
        "0"
    )]
    [InlineData("--set takes KEY=VALUE, not 'x'", "failover up --help", "up", "--set", "x")]
    [InlineData("update takes either --file FILE or KEY=VALUE entries", "failover update --help", "update")]
    [InlineData("unknown option '-file'; did you mean --file?", "failover update --help", "update", "-file=x")]
    [InlineData("unknown option '-ttl'; did you mean --ttl?", "failover put --help", "put", "-ttl", "5", "k", "v")]
    [InlineData("unknown option '--tll'; " + Escape, "failover put --help", "put", "k", "--tll=5")]
    [InlineData("unknown option '-o'; " + Escape, "failover export --help", "export", "-o")]
    [InlineData("unknown option '--levl'; " + Escape, "failover logs post --help", "logs", "post", "--levl=ERROR")]
    [InlineData("unknown option '--leese'; " + Escape, "failover gate --help", "gate", "--leese", "a", "--", "sh")]
    public async Task Bad_usage_is_one_line_and_a_hint(string message, string hint, params string[] arguments)
    {
        (await CommandRun.OfAsync(arguments)).IsBadUsage(message, hint);
    }

    [Fact]
    public async Task An_argument_after_a_double_hyphen_may_look_like_an_option()
    {
        await using var node = await FakeNode.StartAsync("""{"version":1,"epoch":1,"updated":1}""");

        var run = await CommandRun.OfAsync(["update", "-e", $"{node.Endpoint}", "--", "-file=x"]);

        Assert.Equal((0, """{"-file":"x"}"""), (run.ExitCode, node.Requests[^1].Body));
    }

    [Fact]
    public async Task Help_names_the_program_even_though_a_command_has_its_name()
    {
        var run = await CommandRun.OfAsync(["failover", "--help"]);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Contains("failover failover [options]", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("down")]
    [InlineData("kill", "app1")]
    [InlineData("start", "app1")]
    [InlineData("kill-primary")]
    [InlineData("status")]
    public async Task A_formation_that_is_not_there_is_a_failure_that_says_what_to_do(params string[] arguments)
    {
        using var directory = new TemporaryDirectory();

        (await CommandRun.OfAsync(arguments, directory.Path)).Fails(
            $"no formation in {directory.Path}/.failover; start one with: failover up"
        );
    }

    [Fact]
    public async Task An_interrupted_command_says_so()
    {
        using var console = new TestConsole();
        using var error = new StringWriter();
        var environment = CommandRun.Environment(console, error);
        environment.Shutdown.Signal();

        var exitCode = await Application.RunAsync(["status", "--endpoint", "127.0.0.1:1"], environment);

        Assert.Equal((1, "failover: interrupted\n"), (exitCode, error.ToString()));
    }
}
