using Failover.Client.Api;
using Spectre.Console;

namespace Failover.Client;

/// <summary>Everything a command takes from the process it runs in, so that a test can be that process.</summary>
internal sealed class CommandEnvironment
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

    /// <summary>Blocks until the reader of the output has gone, and returns false if it is cancelled or cannot tell.</summary>
    public Func<CancellationToken, bool> WaitForClosedOutput { get; init; } = _ => false;

    public ShutdownSignal Interruption { get; } = new();

    /// <summary>In the interactive console: how its data commands reach the cluster. Null: over HTTP, as outside of it.</summary>
    public IMapClient? Desk { get; set; }

    public TextWriter Out => Console.Profile.Out.Writer;

    public bool IsTerminal => Console.Profile.Out.IsTerminal;

    /// <summary>Runs a command that prints until it is cancelled, and ends it normally when its reader has gone, as after <c>| head</c>.</summary>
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
            // The reader has what it wanted.
        }
        finally
        {
            await stop.CancelAsync();
            await watching;
        }
    }

    public static CommandEnvironment OfThisProcess()
    {
        // What is written to a file or a pipe is not wrapped.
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
