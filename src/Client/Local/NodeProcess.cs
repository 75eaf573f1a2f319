using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Failover.Client.Local;

/// <summary>The operating system's process of one node.</summary>
/// <param name="Directory">Where the node keeps its data. It is on the command line, and proves that the process is the node: ids are handed out again.</param>
/// <param name="Log">The node's standard output. On Linux, it also identifies a node that was started under another path to its directory.</param>
internal sealed partial record NodeProcess(int Pid, string Directory, string Log)
{
    /// <summary>The first line of each run in a node's log.</summary>
    public const string Beginning = "==== started ";

    private const int SigKill = 9;
    private const int SigTerm = 15;

    // The shell replaces itself with the node, so the process id is the node's own, and the log file belongs to the node: it
    // outlives this program. With a session of its own the node does not receive the terminal's Ctrl+C. The runtime reads the
    // exported settings only from its environment; docs/sizing.md explains them.
    private const string Script = $$"""
        exec </dev/null >>"$1" 2>&1; shift
        echo "{{Beginning}}$(date '+%Y-%m-%d %H:%M:%S')"
        export DOTNET_GCgen0size="${DOTNET_GCgen0size:-0x1000000}"
        export DOTNET_TC_BackgroundWorkerTimeoutMs="${DOTNET_TC_BackgroundWorkerTimeoutMs:-0xFFFFFFFF}"
        if command -v setsid >/dev/null 2>&1; then exec setsid "$@"; else exec "$@"; fi
        """;

    public bool IsAlive
    {
        get
        {
            if (!OperatingSystem.IsLinux())
                return Output("ps", "-ww", "-o", "command=", "-p", $"{Pid}").Contains(Mark, StringComparison.Ordinal);
            try
            {
                var command = File.ReadAllText($"/proc/{Pid}/cmdline");
                // It is empty while the process replaces its program, as the shell above does, and once it has ended (Z, X) but
                // its parent has not noticed. The state follows the name, which is in brackets and may hold anything.
                return command.Length > 0
                    ? command.Contains(Mark, StringComparison.Ordinal) || WritesLog
                    : File.ReadAllText($"/proc/{Pid}/stat").Split(") ")[^1][0] is not ('Z' or 'X');
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }

    private string Mark => NodeProgram.DataDirectory(Directory);

    private bool WritesLog => Paths.Real(Log) is { } log && log == Paths.Real($"/proc/{Pid}/fd/1");

    public static int Start(string log, IReadOnlyList<string> command)
    {
        // The shell opens the log a moment later, and it may be read before.
        File.AppendAllText(log, "");
        using var process = Process.Start("/bin/sh", ["-c", Script, "sh", log, .. command]);
        return process.Id;
    }

    /// <summary>Asks the node to leave in an orderly way, and kills it when its time is up.</summary>
    /// <param name="patience">Cancelled when its time is up.</param>
    public async Task EndAsync(CancellationToken patience)
    {
        if (!patience.IsCancellationRequested)
            Send(SigTerm);
        while (IsAlive)
        {
            if (patience.IsCancellationRequested)
                Send(SigKill);
            await Task.Delay(TimeSpan.FromMilliseconds(10), CancellationToken.None);
        }
    }

    /// <summary>Asks any process to end.</summary>
    public static void Terminate(int pid) => _ = Kill(pid, SigTerm);

    private void Send(int signal)
    {
        if (IsAlive && Kill(Pid, signal) != 0 && IsAlive)
            throw new CommandException(
                $"cannot send signal {signal} to process {Pid}: {Marshal.GetLastPInvokeErrorMessage()}"
            );
    }

    private static string Output(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        return process.StandardOutput.ReadToEnd();
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int Kill(int pid, int signal);
}
