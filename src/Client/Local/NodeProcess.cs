using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Failover.Storage.Disk;

namespace Failover.Client.Local;

/// <summary>The OS process of one node.</summary>
/// <param name="Directory">The data directory. It is on the command line, and identifies the node even if process ids are reused.</param>
/// <param name="Log">The node's standard output. On Linux, it also identifies a node that was started under another path to its directory.</param>
internal sealed record NodeProcess(int Pid, string Directory, string Log)
{
    /// <summary>The first line of each run in a node's log.</summary>
    public const string Beginning = "==== started ";

    // The shell execs the node, so the process id is the node's, and the node owns the log file, which outlives this program. In its own
    // session, the node does not receive the terminal's Ctrl+C. The runtime reads the exported settings only from its environment;
    // docs/operate/sizing.md explains them.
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
                return Process
                    .RunAndCaptureText("ps", ["-ww", "-o", "command=", "-p", $"{Pid}"])
                    .StandardOutput.Contains(Mark, StringComparison.Ordinal);
            try
            {
                var command = File.ReadAllText($"/proc/{Pid}/cmdline");
                // The command line is empty during an exec, as in the script above, and once the process has exited but is not yet reaped
                // (Z, X). The state follows the name, which is in parentheses and may contain anything.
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

    public static int Start(string log, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables)
    {
        // Create the log now, because it may be read before the shell opens it.
        PrivateFiles.Open(log, FileMode.OpenOrCreate, FileShare.ReadWrite).Dispose();
        var start = new ProcessStartInfo("/bin/sh", ["-c", Script, "sh", log, .. command]);
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        return process.Id;
    }

    /// <summary>Asks the node to shut down gracefully, and kills it after the timeout.</summary>
    /// <param name="timeout">Cancelled when the timeout expires.</param>
    public async Task EndAsync(CancellationToken timeout)
    {
        if (!timeout.IsCancellationRequested)
            Stop(kill: false);
        while (IsAlive)
        {
            if (timeout.IsCancellationRequested)
                Stop(kill: true);
            await Task.Delay(TimeSpan.FromMilliseconds(10), CancellationToken.None);
        }
    }

    /// <summary>Sends SIGTERM to any process.</summary>
    public static void Terminate(int pid) => _ = Signal(pid, kill: false);

    private void Stop(bool kill)
    {
        if (IsAlive && Signal(Pid, kill) is { } error && IsAlive)
            throw new CommandException($"cannot stop process {Pid}: {error}");
    }

    /// <returns>The error; null if the signal was sent or the process has exited.</returns>
    private static string? Signal(int pid, bool kill)
    {
        if (!Process.TryGetProcessById(pid, out var process))
            return null;
        using (process)
        {
            try
            {
                if (kill)
                    process.Kill();
                else
                    process.Signal(PosixSignal.SIGTERM);
                return null;
            }
            catch (Win32Exception refused)
            {
                return refused.Message;
            }
        }
    }
}
