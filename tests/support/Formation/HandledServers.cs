using System.Diagnostics;
using System.Text.Json;
using Failover.Testing;

namespace Failover.Formation;

/// <summary>Two real servers of a kind, each beside a data node and kept by a handler of deploy/handlers. They hold a set of numbers.</summary>
public abstract class HandledServers : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly Dictionary<string, int> _ports = new() { ["app1"] = FreePort.Take(), ["app2"] = FreePort.Take() };
    private readonly TemporaryDirectory _folder = new();
    private LocalFormation? _formation;

    protected string Folder => _folder.Path;

    public LocalFormation Formation => _formation ?? throw new InvalidOperationException("not started");

    /// <summary>Their version and language, where these may differ from run to run.</summary>
    public string Kind { get; protected set; } = "-";

    /// <summary>How often a server that came back had to copy all data from the other one.</summary>
    public virtual int Copies => 0;

    /// <summary>What nodes, handlers and servers have written last, for a run that has gone wrong.</summary>
    public string Logs =>
        string.Join(
            '\n',
            from file in Directory.GetFiles(Folder, "*.log").Concat(Directory.GetFiles(Formation.Directory, "*.log"))
            from line in File.ReadLines(file).Where(IsRelevant).TakeLast(60).Prepend($"--- {file}")
            select line
        );

    public abstract Task Start();

    /// <summary>Adds a number at this node's server, and ends when that is acknowledged.</summary>
    /// <exception cref="IOException">The server refused it, or does not answer.</exception>
    public abstract Task Add(string node, int number);

    public abstract Task<IReadOnlyCollection<int>> NumbersAt(string node);

    /// <summary>SIGKILL for the node, its handlers and its server, as when their machine fails.</summary>
    public void Kill(string node)
    {
        Formation.Kill(node);
        KillHandlers(node);
        ProcessSignal.Kill(ServerOf(node));
    }

    /// <summary>Freezes the primary's node until it has lost its role, as an overloaded machine does. Its server goes on meanwhile.</summary>
    public async Task Stall(string node)
    {
        Formation.Freeze(node);
        await Formation.Until("monitor1", c => c.Serves() && c.Primary() != node, "there is a successor", Timeout);
        Formation.Thaw(node);
        await InSync(nodes => nodes[0] != node);
    }

    public virtual Task BringBack(string node) => Formation.StartNode(node);

    /// <returns>The primary's node and the standby's, once both nodes and both servers have all data.</returns>
    public async Task<(string Primary, string Standby)> BothInSync()
    {
        // A server can catch up before its restarted node does, and only a node in the in-sync set can take over.
        await Formation.Until("monitor1", c => c.InSync().Length == 2, "both nodes are in sync", Timeout);
        // During a promotion the set still has the former primary, which is dropped unless it follows in time.
        await Formation.Until("monitor1", ApplicationServes, "the primary's server serves", Timeout);
        var nodes = await InSync(nodes => nodes.Length == 2);
        return (nodes[0], nodes[1]);
    }

    /// <summary>Ends when the map says that the primary goes on alone.</summary>
    public Task Alone() => InSync(nodes => nodes.Length == 1);

    public async ValueTask DisposeAsync()
    {
        if (_formation is not null)
            await _formation.DisposeAsync();
        foreach (var process in Process.GetProcesses().Where(p => IsOurs(Read(p, "cmdline"))))
        {
            process.Kill();
            await ProcessExit.Wait(process.Id);
        }

        await StopServers();
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    protected IEnumerable<string> Nodes => _ports.Keys;

    public int PortOf(string node) => _ports[node];

    /// <returns>The process ID.</returns>
    public abstract int ServerOf(string node);

    /// <summary>Whether a line of a log is worth showing.</summary>
    protected virtual bool IsRelevant(string line) => true;

    /// <summary>Ends those that must not simply be killed.</summary>
    protected virtual Task StopServers() => Task.CompletedTask;

    /// <summary>Starts a formation that uses a copy of the handler as its README says, with settings for servers that share a machine.</summary>
    protected async Task StartFormation(string handler, string settings, params string[] user)
    {
        await Run("cp", "-r", Path.Combine(AppContext.BaseDirectory, "deploy", "handlers"), Folder);
        var scripts = Path.Combine(Folder, "handlers", handler);
        await File.WriteAllTextAsync(
            $"{scripts}/handler.conf",
            $"port_of() {{ case $1 in app1) echo {_ports["app1"]} ;; app2) echo {_ports["app2"]} ;; esac; }}\n{settings}\n"
        );
        _formation = await LocalFormation.Start(
            "--set",
            $"failover.application.become-primary={Program("become-primary")}",
            "--set",
            $"failover.application.become-standby={Program("become-standby")}",
            "--set",
            $"failover.health.command={Program("health")}",
            "--set",
            "failover.health.interval=1s",
            "--set",
            "failover.application.repeat=1s",
            "--set",
            "failover.application.wait=3s"
        );

        string Program(string name) => JsonSerializer.Serialize<string[]>([.. user, $"{scripts}/{name}"]);
    }

    /// <returns>Its output.</returns>
    protected static async Task<string> Run(params string[] command)
    {
        using var process = Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        var error = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? output
            : throw new IOException($"{string.Join(' ', command)}: {output}{await error}");
    }

    private static bool ApplicationServes(JsonElement cluster) =>
        cluster
            .GetProperty("nodes")
            .EnumerateArray()
            .Any(node =>
                node.TryGetProperty("application", out var server) && server.GetProperty("serving").GetBoolean()
            );

    private async Task<string[]> InSync(Func<string[], bool> expected)
    {
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            using var found = await Formation.Http.GetAsync(
                $"{Formation.Node("monitor1").Http}/kv-store/v1/kv/application-in-sync"
            );
            using var entry = JsonDocument.Parse(await found.Content.ReadAsStreamAsync());
            if (
                entry.RootElement.TryGetProperty("value", out var value)
                && value.GetString()!.Split(' ') is [_, .. var nodes]
                && expected(nodes)
            )
                return nodes;
            if (Stopwatch.GetElapsedTime(start) > Timeout)
                throw new TimeoutException(
                    $"the servers in sync are not as expected. The map says {entry.RootElement}\n{Logs}"
                );
            await Task.Delay(20);
        }
    }

    /// <summary>A killed node leaves its handlers behind, and one of them could start the server again.</summary>
    private void KillHandlers(string node)
    {
        while (Process.GetProcesses().Where(IsHandler).ToArray() is [_, ..] handlers)
            Array.ForEach(handlers, handler => handler.Kill());

        bool IsHandler(Process process) =>
            Read(process, "cmdline").Contains($"{Folder}/handlers/", StringComparison.Ordinal)
            && Read(process, "environ").Split('\0').Contains($"FAILOVER_NODE={node}");
    }

    private bool IsOurs(string commandLine) =>
        commandLine.Contains(Folder, StringComparison.Ordinal)
        && !commandLine.Contains("bin/postgres", StringComparison.Ordinal);

    /// <returns>Empty when it has ended.</returns>
    private static string Read(Process process, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{process.Id}/{file}");
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
