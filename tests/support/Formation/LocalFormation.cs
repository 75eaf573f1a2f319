using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Failover.Formation;

/// <summary>One node of a running formation.</summary>
public sealed record RunningNode(
    string Name,
    string[] Roles,
    string Http,
    int? Pid,
    string Redis,
    string? Garnet = null,
    int RemotePort = 0
);

/// <summary>The nodes of <c>failover up</c>, under a <see cref="NodeLauncher"/>.</summary>
public sealed class LocalFormation : IAsyncDisposable
{
    private readonly NodeLauncher _launcher;
    private readonly ConcurrentQueue<NodeProcess> _killed = [];

    private LocalFormation() => _launcher = new(node => Node(node).Http);

    public string Directory => _launcher.Directory.Path;

    /// <summary>The <c>failover</c> command that starts and stops the nodes: each runs the release of the command that started it.</summary>
    public string Command { get; set; } = CommandLine.Executable;

    /// <inheritdoc cref="NodeLauncher.Http"/>
    public HttpClient Http => _launcher.Http;

    /// <param name="options">Further options of <c>failover up</c>.</param>
    public static Task<LocalFormation> Start(params string[] options) => StartBy(CommandLine.Executable, options);

    /// <param name="command">See <see cref="Command"/>.</param>
    /// <param name="options">Further options of <c>failover up</c>.</param>
    public static async Task<LocalFormation> StartBy(string command, params string[] options)
    {
        var formation = new LocalFormation { Command = command };
        try
        {
            await formation.Up(options);
            return formation;
        }
        catch
        {
            await formation.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the formation (again) in its directory.</summary>
    public async Task<CommandResult> Up(params string[] options)
    {
        var result = await Run(["up", "--detach", "--http-port", "0", .. options]);
        AdoptNodes();
        return result.Succeeded();
    }

    public async Task<CommandResult> Run(params string[] command)
    {
        // A killed process counts as running until it has released its ports and files.
        if (command is ["start" or "up", ..])
        {
            await Task.WhenAll(_killed.Select(process => process.WaitForExit()));
            _killed.Clear();
        }

        return await CommandLine.Run(Command, [.. command, "--dir", Directory], TimeSpan.FromMinutes(2));
    }

    public IReadOnlyList<RunningNode> Nodes =>
        JsonSerializer.Deserialize<FormationFile>(File.ReadAllText(Description), JsonSerializerOptions.Web)!.Nodes;

    /// <summary>The nodes' settings beside those that <c>up</c> gives them.</summary>
    public IReadOnlyList<string> Settings =>
        [.. JsonNode.Parse(File.ReadAllText(Description))!["settings"]!.AsArray().Select(each => (string)each!)];

    /// <summary>Changes <see cref="Settings"/> for later starts, as an operator changes a node's configuration file.</summary>
    public void Configure(params IEnumerable<string> settings)
    {
        var formation = JsonNode.Parse(File.ReadAllText(Description))!;
        formation["settings"] = new JsonArray([.. settings.Select(setting => JsonValue.Create(setting))]);
        File.WriteAllText(Description, formation.ToJsonString());
    }

    public RunningNode Node(string name) => Nodes.Single(n => n.Name == name);

    public string LogFileOf(string node) => _launcher.LogFileOf(node);

    public string LogOf(string node) => File.ReadAllText(LogFileOf(node));

    /// <summary>The process that the command started last for this node.</summary>
    public NodeProcess ProcessOf(string node) =>
        NodeProcess.Attach(
            Node(node).Pid ?? throw new InvalidOperationException($"{node} has no process"),
            LogFileOf(node)
        );

    /// <summary>SIGKILL, at once and without the command line in between.</summary>
    public void Kill(string node)
    {
        var process = ProcessOf(node);
        process.Kill();
        _killed.Enqueue(process);
    }

    /// <summary>SIGSTOP: the process is frozen, its sockets stay open.</summary>
    public void Freeze(string node) => ProcessOf(node).Freeze();

    /// <summary>SIGCONT.</summary>
    public void Thaw(string node) => ProcessOf(node).Thaw();

    /// <summary>Gracefully, as an operator does.</summary>
    public async Task StopNode(string node) => (await Run("stop", node)).Succeeded();

    public Task StartNode(string node) => StartNodes(node);

    /// <summary>Starts them at the same time.</summary>
    public async Task StartNodes(params IEnumerable<string> nodes)
    {
        var results = await Task.WhenAll(nodes.Select(node => Run("start", node)));
        AdoptNodes();
        Array.ForEach(results, result => result.Succeeded());
    }

    /// <inheritdoc cref="NodeLauncher.ClusterFrom"/>
    public Task<JsonElement?> ClusterFrom(string node) => _launcher.ClusterFrom(node);

    /// <summary>The map as one replica holds it, as the text that node itself serves, once it has applied all that is in its log.</summary>
    /// <remarks>A standby has an acknowledged write on disk, and hears a moment later that it is committed.</remarks>
    public async Task<string> StateOf(string node)
    {
        await Until(node, c => c.HasApplied(node), $"{node} has applied its log", TimeSpan.FromSeconds(10));
        return await Http.GetStringAsync($"{Node(node).Http}/state?replica={node}");
    }

    /// <summary>The nodes' copies, read again for up to 15 s while they differ.</summary>
    /// <remarks>Standbys learn of the last commits a moment later, and a key may expire between the reads of two nodes.</remarks>
    public async Task<string[]> ConvergedStatesOf(string[] nodes)
    {
        var waiting = System.Diagnostics.Stopwatch.StartNew();
        var states = await Task.WhenAll(nodes.Select(StateOf));
        while (states.Distinct().Count() > 1 && waiting.Elapsed < TimeSpan.FromSeconds(15))
            states = await Task.WhenAll(nodes.Select(StateOf));
        return states;
    }

    /// <summary>How the role moved in later epochs than this one, as <c>failover history</c> tells it.</summary>
    public async Task<JsonElement[]> MovesAfter(long epoch)
    {
        using var history = JsonDocument.Parse((await Run("history", "--json")).Succeeded().Output);
        return
        [
            .. history
                .RootElement.Clone()
                .GetProperty("events")
                .EnumerateArray()
                .Where(e => e.GetProperty("kind").GetString() is "failover" or "switchover")
                .Where(e => e.GetProperty("epoch").GetInt64() > epoch),
        ];
    }

    /// <summary>Its picture once all nodes run and are in sync, also if some were stopped before.</summary>
    public async Task<JsonElement> Whole(TimeSpan timeout)
    {
        List<string> stopped = [];
        foreach (var node in Nodes)
        {
            if (await ClusterFrom(node.Name) is null)
                stopped.Add(node.Name);
        }

        await StartNodes(stopped);
        return await Until(
            "monitor1",
            c => c.AllAreMembers() && c.InSync().Length == 2 && c.Serves() && !c.InSync().Any(n => c.NamesAsSlow(n)),
            "all nodes are there and in sync, and none is slow",
            timeout
        );
    }

    /// <inheritdoc cref="NodeLauncher.Until"/>
    public Task<JsonElement> Until(string node, Func<JsonElement, bool> condition, string what, TimeSpan timeout) =>
        _launcher.Until(node, condition, what, timeout);

    public ValueTask DisposeAsync()
    {
        AdoptNodes();
        return _launcher.DisposeAsync();
    }

    private string Description => Path.Combine(Directory, "formation.json");

    private void AdoptNodes()
    {
        if (File.Exists(Description))
            _launcher.Adopt(Nodes.Select(node => node.Pid).OfType<int>());
    }

    private sealed record FormationFile(IReadOnlyList<RunningNode> Nodes);
}
