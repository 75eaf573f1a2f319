using System.Diagnostics;
using System.Globalization;

namespace Failover.Formation;

/// <summary>Something is taken away from a process by a shell script, and given back when this is disposed.</summary>
/// <remarks>
/// A script takes it, says <c>taken</c>, waits until it may read a line, and gives it back. One that ends before it has said so could not take it
/// here: what it wrote on its standard error is the reason.
/// </remarks>
public sealed class Shortage : IAsyncDisposable
{
    /// <summary>The process may open no further file, socket or pipe, even after it has closed one.</summary>
    public const string Files = """
        was=$(prlimit --pid $node --nofile --output SOFT --noheadings)
        prlimit --pid $node --nofile=3:
        echo taken; read _
        prlimit --pid $node --nofile=$((was)):
        """;

    /// <summary>The process runs for a tenth of the time.</summary>
    public const string Processor = """
        while kill -STOP $node; do sleep 0.09; kill -CONT $node; sleep 0.01; done & loop=$!
        echo taken; read _
        kill $loop; wait; kill -CONT $node
        """;

    /// <summary>Each sync of a file takes 200 ms longer. Needs <c>strace</c>.</summary>
    public const string DiskSpeed = """
        said=$(mktemp); trap 'rm $said' EXIT
        strace -f -p $node -e trace=fdatasync -e inject=fdatasync:delay_enter=200ms -o /dev/null 2>$said & strace=$!
        until grep -q attached $said; do kill -0 $strace || { cat $said >&2; exit 1; }; sleep 0.01; done
        echo taken; read _
        kill $strace; wait
        """;

    private readonly Process _shell;

    private Shortage(Process shell) => _shell = shell;

    /// <param name="script">For <c>sh</c>. Its variable <c>node</c> is the process id.</param>
    /// <param name="variables">Further ones.</param>
    /// <exception cref="NotSupportedException">It cannot be taken here; the message says why.</exception>
    public static async Task<Shortage> Begin(
        string script,
        int node,
        params IEnumerable<(string Name, string Value)> variables
    )
    {
        var start = new ProcessStartInfo("sh", ["-e", "-c", script])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["node"] = node.ToString(CultureInfo.InvariantCulture);
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        var shell = Process.Start(start)!;
        if (await shell.StandardOutput.ReadLineAsync() == "taken")
            return new Shortage(shell);
        using (shell)
            throw new NotSupportedException((await shell.StandardError.ReadToEndAsync()).Trim());
    }

    public async ValueTask DisposeAsync()
    {
        // The end of its input ends the shell's wait, too, but a shell that stops at errors would take it for one.
        await _shell.StandardInput.WriteLineAsync();
        _shell.StandardInput.Close();
        await _shell.WaitForExitAsync();
        _shell.Dispose();
    }
}
