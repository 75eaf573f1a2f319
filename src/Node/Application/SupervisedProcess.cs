using System.Diagnostics;
using System.IO.Pipes;
using System.Runtime.InteropServices;

namespace Failover.Node.Application;

/// <summary>
/// A program and its descendants, in their own Unix session. They can be stopped together, and are killed when this process exits for any
/// reason. Only a process that starts its own session, as daemons do, escapes.
/// </summary>
/// <remarks>
/// On systems other than Linux it is an ordinary child process. A watcher is needed because <c>KillOnParentExit</c> kills only the
/// direct child on Linux: the work of a shell script would continue beside the next primary's.
/// </remarks>
internal sealed partial class SupervisedProcess : IDisposable
{
    private const int SigTerm = 15;
    private const int SigKill = 9;

    // The shell execs the program, so the process id is the program's own. It first starts a watcher, which is double-forked because a
    // program may wait for all of its children.
    private const string Begin = """
        parent_pipe=/dev/fd/$1 watch=$2; shift 2
        (setsid sh -c "$watch" $$ <"$parent_pipe" >/dev/null 2>&1 &)
        exec "$@"
        """;

    // Only this process holds the other end of the pipe. A line detaches the session; EOF kills it. In /proc/PID/stat the state, parent,
    // group and session follow the name, which is in parentheses and may contain anything.
    private const string Watch = """
        read -r _ && exit
        while :; do
            left=
            for process in /proc/[0-9]*; do
                read -r stat <"$process/stat" || continue
                set -- ${stat##*") "}
                if [ "$4" = "$0" ] && [ "$1" != Z ]; then kill -KILL "${process#/proc/}"; left=1; fi
            done
            if [ ! "$left" ]; then exit; fi
            sleep 0.1
        done
        """;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly AnonymousPipeServerStream? _parentPipe;

    private SupervisedProcess(Process process, AnonymousPipeServerStream? parentPipe) =>
        (Process, _parentPipe) = (process, parentPipe);

    public Process Process { get; }

    /// <param name="start">A program by its path or found in PATH, and its arguments as a list.</param>
    public static SupervisedProcess Start(ProcessStartInfo start)
    {
        if (!OperatingSystem.IsLinux())
            return new SupervisedProcess(Process.Start(start)!, null);
        var parentPipe = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.Inheritable);
        string[] before = ["sh", "-c", Begin, "sh", parentPipe.GetClientHandleAsString(), Watch, start.FileName];
        for (var i = 0; i < before.Length; i++)
            start.ArgumentList.Insert(i, before[i]);
        start.FileName = "setsid";
        try
        {
            return new SupervisedProcess(Process.Start(start)!, parentPipe);
        }
        finally
        {
            parentPipe.DisposeLocalCopyOfClientHandle();
        }
    }

    /// <summary>Sends SIGTERM to the session, and SIGKILL after the grace period. Returns when all processes have exited.</summary>
    public async Task EndAsync(TimeSpan grace)
    {
        var began = Stopwatch.GetTimestamp();
        for (var left = Send(SigTerm); left > 0; left = Send(0))
        {
            if (Stopwatch.GetElapsedTime(began) >= grace)
                Kill();
            await Task.Delay(PollInterval);
        }
    }

    /// <summary>Kills the process tree and the session.</summary>
    public void Kill()
    {
        Process.Kill(entireProcessTree: true);
        Send(SigKill);
    }

    /// <summary>Lets the program's background processes keep running, even after this process exits.</summary>
    public void Detach() => _parentPipe?.WriteByte((byte)'\n');

    public void Dispose()
    {
        _parentPipe?.Dispose();
        Process.Dispose();
    }

    /// <returns>The number of processes signaled.</returns>
    private int Send(int signal) => Living().Count(pid => Send(pid, signal) == 0);

    private IEnumerable<int> Living() =>
        _parentPipe is not null
            ? Directory
                .EnumerateDirectories("/proc")
                .Select(folder => int.TryParse(Path.GetFileName(folder), out var pid) ? pid : 0)
                // Just after its start, the program has not called setsid yet.
                .Where(pid => pid == Process.Id ? !Process.HasExited : pid > 0 && IsOfSession(pid))
        : Process.HasExited ? []
        : [Process.Id];

    private bool IsOfSession(int pid)
    {
        if (SessionOf(pid) != Process.Id)
            return false;
        try
        {
            // A zombie (Z, X) is listed until it is reaped, which may take long for an orphan.
            return File.ReadAllText($"/proc/{pid}/stat").Split(") ")[^1][0] is not ('Z' or 'X');
        }
        catch (IOException)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "getsid")]
    private static partial int SessionOf(int pid);

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Send(int pid, int signal);
}
