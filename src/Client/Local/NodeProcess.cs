using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Failover.Storage.Disk;

namespace Failover.Client.Local;

/// <summary>The operating system's process of one node.</summary>
/// <param name="Directory">Where the node keeps its data. It is on the command line, and proves that the process is the node: ids are handed out again.</param>
/// <param name="Log">The node's standard output. On Linux, it also identifies a node that was started under another path to its directory.</param>
internal sealed record NodeProcess(int Pid, string Directory, string Log)
{
    /// <summary>The first line of each run in a node's log.</summary>
    public const string Beginning = "==== started ";

    // The shell replaces itself with the node, so the process id is the node's own, and the log file belongs to the node: it
    // outlives this program. With a session of its own the node does not receive the terminal's Ctrl+C. The runtime reads the
    // exported settings only from its environment; docs/operate/sizing.md explains them.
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

    public static int Start(string log, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables)
    {
        // The shell opens the log a moment later, and it may be read before.
        PrivateFiles.Open(log, FileMode.OpenOrCreate, FileShare.ReadWrite).Dispose();
        var start = new ProcessStartInfo("/bin/sh", ["-c", Script, "sh", log, .. command]);
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        return process.Id;
    }

    /// <summary>Asks the node to leave in an orderly way, and kills it when its time is up.</summary>
    /// <param name="timeout">Cancelled when its time is up.</param>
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

    /// <summary>Asks any process to end.</summary>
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
