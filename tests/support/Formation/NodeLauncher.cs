using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;

namespace Failover.Formation;

/// <summary>
/// Owns the node processes of a test or a benchmark, and their directory: starts them, waits for them, and kills them on disposal.
/// Signals go through their <see cref="NodeProcess"/>.
/// </summary>
/// <param name="urlOf">The HTTP address of a node, by its name. Called for each request, because a restart may change it.</param>
public sealed class NodeLauncher(Func<string, string> urlOf) : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly List<NodeProcess> _started = [];
    private readonly HashSet<int> _adopted = [];

    public TemporaryDirectory Directory { get; } = new();

    /// <summary>Its timeout outlasts a failover.</summary>
    public HttpClient Http { get; } = new() { Timeout = TimeSpan.FromSeconds(15) };

    /// <summary>The processes from <see cref="Start"/>, in order.</summary>
    public IReadOnlyList<NodeProcess> Started => _started;

    public string LogFileOf(string node) => Directory[$"{node}.log"];

    /// <param name="workingDirectory">Relative to <see cref="Directory"/>.</param>
    /// <param name="shell">See <see cref="NodeProcess.Start"/>.</param>
    public NodeProcess Start(
        string node,
        string workingDirectory,
        IEnumerable<string> program,
        IEnumerable<string> arguments,
        string shell = ""
    )
    {
        _started.Add(NodeProcess.Start(Directory[workingDirectory], LogFileOf(node), program, arguments, shell));
        return _started[^1];
    }

    /// <summary>Takes ownership of nodes that the <c>failover</c> command has started in <see cref="Directory"/>.</summary>
    public void Adopt(IEnumerable<int> pids) => _adopted.UnionWith(pids);

    /// <summary>A node's <c>/cluster</c> document; null if the node does not answer.</summary>
    public async Task<JsonElement?> ClusterFrom(string node)
    {
        try
        {
            return await Http.GetFromJsonAsync<JsonElement>($"{urlOf(node)}/cluster");
        }
        catch (Exception silent)
            when (silent is HttpRequestException or SocketException or TaskCanceledException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Polls a node until its <c>/cluster</c> document meets the condition.</summary>
    /// <exception cref="TimeoutException">It never did.</exception>
    public async Task<JsonElement> Until(string node, Func<JsonElement, bool> condition, string what, TimeSpan timeout)
    {
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            var last = await ClusterFrom(node);
            if (last is { } cluster && condition(cluster))
                return cluster;
            if (Stopwatch.GetElapsedTime(start) > timeout)
                throw new TimeoutException(
                    $"{what}: not so after {timeout.TotalSeconds:0} s. Last seen by {node}: {last}"
                );
            await Task.Delay(PollInterval);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _started)
            await process.DisposeAsync();
        foreach (var process in Process.GetProcesses().Where(IsAdopted))
        {
            process.Kill();
            await ProcessExit.Wait(process.Id);
        }

        Http.Dispose();
        await Task.Run(Directory.Dispose);
    }

    /// <summary>During a long run, another process may get the pid of a node that has exited.</summary>
    private bool IsAdopted(Process process)
    {
        try
        {
            return _adopted.Contains(process.Id)
                && (
                    !OperatingSystem.IsLinux()
                    || File.ReadAllText($"/proc/{process.Id}/cmdline")
                        .Contains(Directory.Path, StringComparison.Ordinal)
                );
        }
        catch (IOException)
        {
            return false; // It has just exited.
        }
    }
}
