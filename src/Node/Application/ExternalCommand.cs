using System.Diagnostics;
using System.Globalization;
using System.IO.Pipes;
using System.Text.Unicode;
using Failover.Core.Application;

namespace Failover.Node.Application;

/// <summary>An operator-supplied program that this node runs. Exit code 0 means success.</summary>
internal sealed class ExternalCommand
{
    /// <summary>Limits the failure reason, because every heartbeat carries it.</summary>
    private const int ReasonBytes = 200;

    /// <summary>Replaces the shell with the program, with stderr merged into stdout and an empty stdin.</summary>
    private const string Become = """exec "$0" "$@" 2>&1 </dev/null""";

    /// <summary>Makes .NET complete socket operations inline. A .NET program that is not designed for it could hang.</summary>
    public const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <summary>Settings for the node's own runtime, which other .NET programs must not inherit.</summary>
    private static readonly string[] NotInherited = [InlineCompletions, "DOTNET_TC_BackgroundWorkerTimeoutMs"];

    /// <summary>How long to wait for a killed process to exit, and for the remaining output after an exit.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(1);

    private readonly NodeId _node;
    private readonly ImmutableArray<string> _argv;
    private readonly TimeSpan _timeout;

    /// <param name="setting">The setting that names the program.</param>
    /// <param name="node">Passed to the program as <c>FAILOVER_NODE</c>.</param>
    /// <param name="argv">The program, by its path or found in <c>PATH</c>, and its arguments.</param>
    /// <param name="timeout">A run that takes longer has failed, and is killed with its child processes.</param>
    /// <exception cref="SettingsException">There is no such program.</exception>
    public ExternalCommand(string setting, NodeId node, ImmutableArray<string> argv, TimeSpan timeout)
    {
        (_node, _argv, _timeout) = (node, argv, timeout);
        Require(setting, argv);
    }

    /// <exception cref="SettingsException">There is no such program.</exception>
    public static void Require(string setting, ImmutableArray<string> argv)
    {
        var folders = argv[0].Contains('/') ? [""] : Environment.GetEnvironmentVariable("PATH")?.Split(':') ?? [];
        if (!folders.Any(folder => File.Exists(Path.Combine(folder, argv[0]))))
            throw new SettingsException($"{setting}: program \"{argv[0]}\" not found");
    }

    /// <summary>Runs the program once. If it exits in time, its background processes keep running.</summary>
    /// <param name="abort">Kills the program and its descendants, as the exit of this process also does.</param>
    /// <param name="environment">Added to the environment of this process.</param>
    /// <returns>A one-line error unless it succeeds, and the last report that it printed.</returns>
    public async Task<StepResult> Run(CancellationToken abort, params (string Name, string Value)[] environment)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", Become, .. _argv]) { RedirectStandardOutput = true };
        foreach (var (name, value) in environment.Append(("FAILOVER_NODE", _node.Value)))
            start.Environment[name] = value;
        foreach (var name in NotInherited)
            start.Environment.Remove(name);
        using var program = SupervisedProcess.Start(start);
        var process = program.Process;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(abort);
        limit.CancelAfter(_timeout);
        await using var output = new ProgramOutput((PipeStream)process.StandardOutput.BaseStream);
        try
        {
            await process.WaitForExitAsync(limit.Token);
            program.Detach();
            if (process.ExitCode == 0)
                return ResultOf(null, await output.TailAsync());
            // A child such as tee may still be forwarding output, but another may hold the pipe open indefinitely.
            await Task.WhenAny(output.Reading, Task.Delay(Soon, limit.Token));
            return ResultOf($"exit {process.ExitCode}", await output.TailAsync());
        }
        catch (OperationCanceledException)
        {
            program.Kill();
            // A process that is stuck in the kernel does not exit.
            await Task.WhenAny(
                process.WaitForExitAsync(CancellationToken.None),
                Task.Delay(Soon, CancellationToken.None)
            );
            var why = abort.IsCancellationRequested
                ? "terminated because the role was lost"
                : string.Create(CultureInfo.InvariantCulture, $"timed out after {_timeout.TotalSeconds:0.###} s");
            return ResultOf(why, await output.TailAsync());
        }
        finally
        {
            await limit.CancelAsync();
        }
    }

    private static StepResult ResultOf(string? failure, string output)
    {
        // Escape sequences would act on the terminal that shows the status.
        var lines = output
            .Split('\n', '\r')
            .Select(l => string.Concat(l.Select(c => char.IsControl(c) ? ' ' : c)).Trim())
            .Where(l => l.Length > 0)
            .ToLookup(l => l.StartsWith(HandlerReport.Prefix, StringComparison.Ordinal));
        var printed = lines[true].LastOrDefault();
        var report = printed is null ? null : HandlerReport.Parse(printed);
        if (failure is not null)
            return new(failure + Quote(lines[false].LastOrDefault())) { Report = report };
        return printed is not null && report is null
            ? new($"invalid report{Quote(printed)}")
            : new(Failure: null) { Report = report };
    }

    /// <returns>The line, prefixed with a colon; empty if there is none.</returns>
    private static string Quote(string? line)
    {
        Utf8.FromUtf16(line, new byte[ReasonBytes], out var fits, out _);
        return line is null ? "" : $": '{line[..fits]}'";
    }
}
