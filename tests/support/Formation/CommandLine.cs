using System.Diagnostics;
using System.Reflection;

namespace Failover.Formation;

/// <summary>How a run of the <c>failover</c> command ended.</summary>
public sealed record CommandResult(int ExitCode, string Output, string Error)
{
    public CommandResult Succeeded() =>
        ExitCode == 0 ? this : throw new InvalidOperationException($"exit code {ExitCode}: {Error}{Output}");
}

/// <summary>Runs the <c>failover</c> command under test.</summary>
public static class CommandLine
{
    /// <summary>The Release build of the command, with the node's assemblies.</summary>
    public static string BuildDirectory { get; } =
        typeof(CommandLine)
            .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(a => a.Key == "ClientDirectory")
            .Value!;

    /// <summary>The command in <see cref="BuildDirectory"/>, or in the output of <c>build/native</c> if <c>FAILOVER_NATIVE</c> names that.</summary>
    public static string Executable { get; } =
        Path.GetFullPath(
            Path.Combine(
                Environment.GetEnvironmentVariable("FAILOVER_NATIVE") is { Length: > 0 } native
                    ? native
                    : BuildDirectory,
                "failover"
            )
        );

    /// <summary>The node beside <see cref="Executable"/>.</summary>
    public static string Node { get; } = Path.Combine(Path.GetDirectoryName(Executable)!, "Failover.Node");

    /// <summary>Runs one command to its end. It is killed after a minute: a command that hangs is a failure.</summary>
    public static Task<CommandResult> Run(params IEnumerable<string> arguments) =>
        Run(Executable, [.. arguments], TimeSpan.FromMinutes(1));

    /// <summary>Runs any program to its end. It is killed when its time is up.</summary>
    public static async Task<CommandResult> Run(string program, IReadOnlyList<string> arguments, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync(limit.Token);
        var error = process.StandardError.ReadToEndAsync(limit.Token);
        try
        {
            await process.WaitForExitAsync(limit.Token);
            return new CommandResult(process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: false);
            throw new TimeoutException($"{program} {string.Join(' ', arguments)} did not end");
        }
    }
}
