using System.Diagnostics;

namespace Failover.Formation;

/// <summary>Starts, signals and stops the process of a node or another server, and keeps its log.</summary>
public sealed class NodeProcess : IAsyncDisposable
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Null if another program has started the process.</summary>
    private Process? _child;

    private NodeProcess(int id, string logFile) => (Id, LogFile) = (id, logFile);

    public static string[] NodeProgram { get; } = [CommandLine.Node];

    public int Id { get; private set; }

    /// <summary>Standard output and standard error, of all restarts.</summary>
    public string LogFile { get; }

    public bool HasExited => Child.HasExited;

    private Process Child => _child ?? throw new InvalidOperationException($"another program started process {Id}");

    /// <param name="directory">The working directory.</param>
    /// <param name="shell">Commands that the shell runs before it becomes the program. <c>$@</c> holds the arguments.</param>
    public static NodeProcess Start(
        string directory,
        string logFile,
        IEnumerable<string> program,
        IEnumerable<string> arguments,
        string shell = ""
    )
    {
        var quoted = program.Select(word => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'");
        var script = $"exec >>\"$0\" 2>&1\n{shell}\nexec {string.Join(' ', quoted)} \"$@\"";
        var child = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", script, logFile, .. arguments]) { WorkingDirectory = directory }
        )!;
        return new NodeProcess(child.Id, logFile) { _child = child };
    }

    /// <summary>A process that another program has started. It can be signalled and awaited, and disposal leaves it alone.</summary>
    public static NodeProcess Attach(int id, string logFile) => new(id, logFile);

    public void Kill() => ProcessSignal.Kill(Id);

    public void Terminate() => ProcessSignal.Terminate(Id);

    public void Freeze() => ProcessSignal.Freeze(Id);

    public void Thaw() => ProcessSignal.Thaw(Id);

    /// <summary>Repeats the command, once the killed or terminated process has exited.</summary>
    public void Restart()
    {
        using var previous = Child;
        if (!previous.WaitForExit(ExitTimeout))
            throw new TimeoutException($"process {Id} has not exited");
        _child = Process.Start(previous.StartInfo)!;
        Id = _child.Id;
    }

    /// <exception cref="TimeoutException">It still runs after a minute.</exception>
    public Task WaitForExit() => ProcessExit.Wait(Id);

    /// <summary>Waits until a process from <see cref="Start"/> has exited.</summary>
    public async Task<int> ExitCode()
    {
        await Child.WaitForExitAsync().WaitAsync(ExitTimeout);
        return Child.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        using var child = _child;
        if (child is null)
            return;
        child.Kill();
        await child.WaitForExitAsync();
    }
}
