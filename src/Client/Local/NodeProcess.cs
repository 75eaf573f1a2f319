using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Failover.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Failover.Client.Local;

/// <summary>The OS process of one node.</summary>
/// <param name="Directory">The data directory. It is on the command line, and identifies the node even if process ids are reused.</param>
/// <param name="Log">The node's standard output. On Linux, it also identifies a node that was started under another path to its directory.</param>
internal sealed partial record NodeProcess(int Pid, string Directory, string Log)
{
    /// <summary>The first line of each run in a node's log.</summary>
    public const string Beginning = "==== started ";

    /// <summary>Compares the command line, for which .NET has no API.</summary>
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
                // The command line is empty during an exec, as in the script that starts Garnet, and once the process has exited but is not yet reaped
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

    /// <summary>Starts a node in its own session, so that it outlives this program and receives no signal from the terminal.</summary>
    public static int Start(string log, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables)
    {
        using var output = OpenToAppend(log);
        File.AppendAllText(
            log,
            string.Create(CultureInfo.InvariantCulture, $"{Beginning}{DateTime.Now:yyyy-MM-dd HH:mm:ss}\n")
        );
        var start = new ProcessStartInfo(command[0], command.Skip(1))
        {
            StartDetached = true,
            StandardOutputHandle = output,
            StandardErrorHandle = output,
            InheritedHandles = [],
        };
        // The runtime reads this only from its environment; docs/operate/sizing.md explains it.
        start.Environment.TryAdd("DOTNET_TC_BackgroundWorkerTimeoutMs", "0xFFFFFFFF");
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        try
        {
            return Process.StartAndForget(start);
        }
        catch (Win32Exception failed)
        {
            throw new CommandException(failed.Message);
        }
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

    private void Stop(bool kill)
    {
        if (!IsAlive || !Process.TryGetProcessById(Pid, out var process))
            return;
        using (process)
        {
            try
            {
                if (kill)
                    process.Kill();
                else
                    process.Signal(PosixSignal.SIGTERM);
            }
            catch (Win32Exception refused)
            {
                if (IsAlive)
                    throw new CommandException($"cannot stop process {Pid}: {refused.Message}");
            }
        }
    }

    /// <summary>
    /// <see cref="FileMode.Append"/> only seeks to the end. Without <c>O_APPEND</c>, a node whose log is truncated would keep writing at
    /// its old offset.
    /// </summary>
    private static SafeFileHandle OpenToAppend(string log)
    {
        const int WriteOnly = 1;
        PrivateFiles.Open(log, FileMode.OpenOrCreate, FileShare.ReadWrite).Dispose();
        return Open(log, WriteOnly | (OperatingSystem.IsLinux() ? 0x400 : 0x8)) is var descriptor and >= 0
            ? new(descriptor, ownsHandle: true)
            : throw new CommandException($"cannot open {log}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);
}
