using Failover.Client.Commands;
using Spectre.Console.Testing;

namespace Failover.Client.Tests;

/// <summary>One run of the program, without a process.</summary>
internal sealed record CommandRun(int ExitCode, string Out, string Error)
{
    public static Task<CommandRun> AgainstAsync(FakeNode node, params string[] arguments) =>
        OfAsync([.. arguments, "--endpoint", node.Endpoint.ToString(), "--timeout", "5"]);

    public static async Task<CommandRun> OfAsync(IReadOnlyList<string> arguments, string? workingDirectory = null)
    {
        using var console = new TestConsole();
        using var error = new StringWriter();
        var environment = Environment(console, error, workingDirectory);
        var exitCode = await Application.RunAsync(arguments, environment);
        return new CommandRun(exitCode, console.Output, error.ToString());
    }

    public static CommandEnvironment Environment(
        TestConsole console,
        TextWriter? error = null,
        string? workingDirectory = null,
        string? endpoints = null
    ) =>
        new()
        {
            Console = console.Width(200),
            Error = error ?? TextWriter.Null,
            WorkingDirectory = workingDirectory ?? Path.GetTempPath(),
            Variable = name => name == "FAILOVER_ENDPOINTS" ? endpoints : null,
        };

    /// <param name="expected">The output, but for spaces at the ends of lines.</param>
    public void Succeeds(string expected)
    {
        Assert.Equal("", Error);
        Assert.Equal(expected.TrimEnd(), string.Join('\n', Out.Split('\n').Select(line => line.TrimEnd())).TrimEnd());
        Assert.Equal(0, ExitCode);
    }

    /// <summary>The system refused: one line on stderr, nothing on stdout.</summary>
    public void Fails(string expectedLine) =>
        Assert.Equal((1, "", $"failover: {expectedLine}\n"), (ExitCode, Out, Error));

    /// <summary>Bad usage: what is wrong, and where help is.</summary>
    public void IsBadUsage(string expectedLine, string hint) =>
        Assert.Equal((2, "", $"failover: {expectedLine}\ntry: {hint}\n"), (ExitCode, Out, Error));
}
