using System.Diagnostics;
using System.IO.Pipes;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

[assembly: InternalsVisibleTo("failover")]

namespace Failover.Node.Application;

/// <summary>
/// A program with all that it starts, in a session of its own. They can be ended together, and are killed when this process is gone,
/// however it ended. Only what makes itself a session, as daemons do, is free.
/// </summary>
/// <remarks>Elsewhere than on Linux it is an ordinary child process.</remarks>
internal sealed partial class SupervisedProcess : IDisposable
{
    private const int SigTerm = 15;
    private const int SigKill = 9;

    // The shell becomes the program, so the process id is the program's own. Before that it leaves a watcher behind, which is nobody's
    // child: a program may wait for all of its own.
    private const string Begin = """
        leash=/dev/fd/$1 watch=$2; shift 2
        (setsid sh -c "$watch" $$ <"$leash" >/dev/null 2>&1 &)
        exec "$@"
        """;

    // The other end of the pipe is in this process alone. A line lets the session go, the end of the pipe does not.
    // In /proc/PID/stat the state, the parent, the group and the session follow the name, which is in brackets and may hold anything.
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

    /// <summary>Asks everything to end, kills what is left after that time, and returns when nothing is.</summary>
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

    /// <summary>Kills everything.</summary>
    public void Kill()
    {
        Process.Kill(entireProcessTree: true);
        Send(SigKill);
    }

    /// <summary>Processes that the program has left behind go on, also when this process ends.</summary>
    public void Detach() => _parentPipe?.WriteByte((byte)'\n');

    public void Dispose()
    {
        _parentPipe?.Dispose();
        Process.Dispose();
    }

    /// <returns>To how many processes.</returns>
    private int Send(int signal) => Living().Count(pid => Send(pid, signal) == 0);

    private IEnumerable<int> Living() =>
        _parentPipe is not null
            ? Directory
                .EnumerateDirectories("/proc")
                .Select(folder => int.TryParse(Path.GetFileName(folder), out var pid) ? pid : 0)
                // At first the program itself has no session of its own yet.
                .Where(pid => pid == Process.Id ? !Process.HasExited : pid > 0 && IsOfSession(pid))
        : Process.HasExited ? []
        : [Process.Id];

    private bool IsOfSession(int pid)
    {
        if (SessionOf(pid) != Process.Id)
            return false;
        try
        {
            // One that has ended (Z, X) is there until its parent asks for it. That may take long if it is nobody's child any more.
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
