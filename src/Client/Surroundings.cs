using Failover.Client.Api;
using Spectre.Console;

namespace Failover.Client;

/// <summary>Everything a command takes from the process it runs in, so that a test can be that process.</summary>
internal sealed class Surroundings
{
    /// <summary>Standard output: a terminal, a file or a pipe.</summary>
    public required IAnsiConsole Console { get; init; }

    public required TextWriter Error { get; init; }

    public required string WorkingDirectory { get; init; }

    public required Func<string, string?> Variable { get; init; }

    /// <summary>Whether a person types the input.</summary>
    public bool HasKeyboard { get; init; }

    /// <summary>Reads the reply to a question.</summary>
    public Func<string?> ReadLine { get; init; } = System.Console.ReadLine;

    public Interruption Interruption { get; } = new();

    /// <summary>In the interactive console: how its data commands reach the cluster. Null: over HTTP, as outside of it.</summary>
    public IMapClient? Desk { get; set; }

    public TextWriter Out => Console.Profile.Out.Writer;

    public bool IsTerminal => Console.Profile.Out.IsTerminal;

    public static Surroundings OfThisProcess()
    {
        // What is written to a file or a pipe is not wrapped.
        if (!AnsiConsole.Profile.Out.IsTerminal)
            AnsiConsole.Profile.Width = 400;
        return new Surroundings
        {
            Console = AnsiConsole.Console,
            Error = System.Console.Error,
            WorkingDirectory = Environment.CurrentDirectory,
            Variable = Environment.GetEnvironmentVariable,
            HasKeyboard = !System.Console.IsInputRedirected && !System.Console.IsOutputRedirected,
        };
    }
}
