using Failover.Client.Api;
using Spectre.Console;

namespace Failover.Client;

/// <summary>A command's dependencies on its process, so that tests can replace them.</summary>
internal sealed class CommandEnvironment
{
    /// <summary>Standard output: a terminal, a file or a pipe.</summary>
    public required IAnsiConsole Console { get; init; }

    public required TextWriter Error { get; init; }

    public required string WorkingDirectory { get; init; }

    public required Func<string, string?> Variable { get; init; }

    /// <summary>Whether the session is interactive.</summary>
    public bool HasKeyboard { get; init; }

    /// <summary>Reads the reply to a question.</summary>
    public Func<string?> ReadLine { get; init; } = System.Console.ReadLine;

    /// <summary>Blocks until the output's reader has closed it. Returns false if cancelled, or if that cannot be detected.</summary>
    public Func<CancellationToken, bool> WaitForClosedOutput { get; init; } = _ => false;

    public ShutdownSignal Shutdown { get; } = new();

    /// <summary>The interactive console's gateway client for data commands. Null: they use HTTP, as outside the console.</summary>
    public IMapClient? Gateway { get; set; }

    public TextWriter Out => Console.Profile.Out.Writer;

    public bool IsTerminal => Console.Profile.Out.IsTerminal;

    /// <summary>Runs a streaming command until it is cancelled. A closed output, as after <c>| head</c>, ends it normally.</summary>
    public async Task StreamAsync(Func<CancellationToken, Task> print, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var watching = Task.Factory.StartNew(
            () =>
            {
                if (WaitForClosedOutput(stop.Token))
                    stop.Cancel();
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        try
        {
            await print(stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            // The reader closed the output, which is not an error.
        }
        finally
        {
            await stop.CancelAsync();
            await watching;
        }
    }

    public static CommandEnvironment OfThisProcess()
    {
        // Avoids wrapping output to a file or a pipe.
        if (!AnsiConsole.Profile.Out.IsTerminal)
            AnsiConsole.Profile.Width = 400;
        return new CommandEnvironment
        {
            Console = AnsiConsole.Console,
            Error = System.Console.Error,
            WorkingDirectory = Environment.CurrentDirectory,
            Variable = Environment.GetEnvironmentVariable,
            WaitForClosedOutput = StandardStreams.WaitForClosedOutput,
            HasKeyboard = !System.Console.IsInputRedirected && !System.Console.IsOutputRedirected,
        };
    }
}
