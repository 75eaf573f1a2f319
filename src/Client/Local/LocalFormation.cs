using System.Diagnostics;
using System.Text.Json;
using Failover.Client.Api;
using Failover.Client.Output;
using Failover.Storage.Disk;

namespace Failover.Client.Local;

/// <summary>Starts, stops and kills the processes of one local formation, and keeps <c>formation.json</c> up to date.</summary>
/// <param name="directory">An absolute path.</param>
internal sealed class LocalFormation(string directory, TimeProvider? time = null)
{
    public const string DefaultDirectory = ".failover";

    /// <summary>The directory that arbitrates between two sites.</summary>
    public const string Witness = "witness";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    /// <summary>On a busy machine with two cores, 1,024 partitions take more than half a minute to start.</summary>
    private static readonly TimeSpan StartTimeoutPerPartition = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(25);

    /// <summary>Each poll lists every replica, and would otherwise take the CPU time that the nodes need to start.</summary>
    private static readonly TimeSpan PollPausePerPartition = TimeSpan.FromMilliseconds(0.75);

    private readonly TimeProvider _time = time ?? TimeProvider.System;

    public string Directory => directory;

    private string FullName => Path.Combine(directory, "formation.json");

    public static LocalFormation In(string? directory, CommandEnvironment environment) =>
        new(Path.GetFullPath(directory ?? DefaultDirectory, environment.WorkingDirectory));

    public string LogOf(LocalNode node) => Path.Combine(directory, node.Name + ".log");

    public string DataOf(LocalNode node) => Path.Combine(directory, node.Name);

    public FormationDocument Read() => TryRead() ?? throw Missing();

    /// <summary>The saved formation, without the ids of processes that have exited. Null if there is no formation.</summary>
    public FormationDocument? TryRead()
    {
        if (!File.Exists(FullName))
            return null;
        try
        {
            var written = JsonSerializer.Deserialize(
                File.ReadAllText(FullName),
                FormationJsonContext.Default.FormationDocument
            )!;
            return written with
            {
                Nodes = [.. written.Nodes.Select(node => IsAlive(node) ? node : node with { Pid = null })],
            };
        }
        catch (JsonException e)
        {
            throw new CommandException(
                $"{FullName} is corrupt ({e.Message}); delete it to let `failover up` start over"
            );
        }
    }

    /// <summary>Plans the nodes from the request and any previous formation, and starts them.</summary>
    /// <param name="fresh">Whether to discard the previous formation.</param>
    public async Task<FormationDocument> StartAllAsync(
        UpRequest request,
        bool fresh,
        PortReservations ports,
        NodeProgram program,
        CancellationToken cancel
    )
    {
        System.IO.Directory.CreateDirectory(directory);
        using var held = await LockAsync(cancel);
        var previous = TryRead();
        if (previous?.Running.Any() == true)
            throw new CommandException(
                $"a formation is already running in {directory}; stop it with `failover down`, or use another --dir"
            );
        var formation = FormationPlan.Make(request, fresh ? null : previous, ports);
        if (fresh)
            FormationFiles.Delete(this, [.. formation.Nodes, .. previous?.Nodes ?? []]);
        if (formation.Nodes[0].Site is not null)
            System.IO.Directory.CreateDirectory(Path.Combine(directory, Witness));
        if (formation.Garnet is not null)
            Garnet.Prepare(directory, formation);
        // Saved after each start, so that `down` finds the started nodes even if this program crashes.
        foreach (var node in formation.Nodes)
            Write(formation = formation.With(Start(formation, node, program)));
        return formation;
    }

    public async Task<LocalNode> StartAsync(string name, NodeProgram program, CancellationToken cancel)
    {
        using var held = await LockAsync(cancel);
        var formation = Read();
        var node = Find(formation, name);
        if (node.Pid is not null)
            throw new CommandException($"{node} is already running");
        node = Start(formation, node, program);
        Write(formation.With(node));
        return node;
    }

    /// <summary>Ensures that the named node is running, and plans it first if it is new.</summary>
    /// <param name="like">The node from which a new one copies its role, its site and, unless given, its zone.</param>
    public async Task<LocalNode> AddAsync(
        string name,
        bool isMonitor,
        string? zone,
        string? like,
        PortReservations ports,
        NodeProgram program,
        CancellationToken cancel
    )
    {
        using var held = await LockAsync(cancel);
        var formation = Read();
        if (formation.Nodes.FirstOrDefault(each => each.Name == name) is not { } node)
        {
            if (formation.Garnet is not null)
                throw new CommandException("nodes cannot be added to a formation started with --garnet");
            var model = like is null ? null : Find(formation, like);
            // With two sites, the name's prefix selects the site: a-app3.
            var site = model?.Site
                ?? formation
                    .Nodes.FirstOrDefault(each => name.StartsWith($"{each.Site}-", StringComparison.Ordinal))
                    ?.Site;
            var member = formation.Running.FirstOrDefault(each => each.Site == site)
                ?? throw new CommandException(
                    formation.Nodes[0].Site is { } first && site is null
                        ? $"with two sites, the node name must start with the site name, as in {first}-{name}"
                        : "no node of this formation is running; start it with: failover up"
                );
            node = FormationPlan.Add(
                formation,
                name,
                isMonitor || model?.IsMonitor == true,
                zone ?? model?.Zone,
                member,
                ports
            );
            SetAside(node);
            formation = formation with { Nodes = [.. formation.Nodes, node] };
        }
        else if (zone is not null && zone != node.Zone)
        {
            throw new CommandException(
                $"{name} already exists in {(node.Zone is null ? "no zone" : $"zone {node.Zone}")}; to change its zone, remove it and add it again"
            );
        }

        if (node.Pid is null)
            node = Start(formation, node, program);
        Write(formation.With(node));
        return node;
    }

    /// <summary>Stops the removed nodes and drops them from the formation. Their directories stay.</summary>
    public async Task ForgetAsync(IReadOnlyCollection<string> names, CancellationToken cancel)
    {
        using var held = await LockAsync(cancel);
        var formation = Read();
        await Task.WhenAll(
            formation
                .Running.Where(node => names.Contains(node.Name))
                .Select(node => EndAsync(node, StopTime.Of(formation), cancel))
        );
        Write(formation with { Nodes = [.. formation.Nodes.Where(node => !names.Contains(node.Name))] });
    }

    /// <summary>A previous node of the same name may have left the only copy of some writes.</summary>
    private void SetAside(LocalNode node)
    {
        if (System.IO.Directory.Exists(DataOf(node)))
            System.IO.Directory.Move(DataOf(node), $"{DataOf(node)}.former-{DateTime.UtcNow:yyyyMMdd-HHmmss-fff}");
    }

    /// <summary>Stops one node gracefully, or kills it.</summary>
    /// <returns>The node with the process id that it had.</returns>
    public async Task<LocalNode> EndAsync(string name, bool atOnce, CancellationToken cancel)
    {
        using var held = await LockAsync(cancel);
        var formation = Read();
        var node = Find(formation, name);
        if (node.Pid is null)
            throw new CommandException($"{name} is not running");
        await EndAsync(node, StopTime.Of(formation), atOnce ? new(canceled: true) : cancel);
        Write(formation.With(node with { Pid = null }));
        return node;
    }

    /// <summary>Stops all running nodes gracefully, in parallel.</summary>
    /// <param name="cancel">Cancelling it kills the nodes that are still running.</param>
    /// <returns>The nodes that were running.</returns>
    public async Task<IReadOnlyList<LocalNode>> EndAllAsync(CancellationToken cancel)
    {
        using var held = await LockAsync(CancellationToken.None);
        var formation = Read();
        LocalNode[] running = [.. formation.Running];
        await Task.WhenAll(running.Select(node => EndAsync(node, StopTime.Of(formation), cancel)));
        Write(formation with { Nodes = [.. formation.Nodes.Select(node => node with { Pid = null })] });
        return running;
    }

    /// <summary>Waits until all these nodes respond and one response satisfies the condition.</summary>
    /// <remarks>The time limit restarts whenever a node reports progress in loading its data.</remarks>
    /// <returns>That response. After the timeout, one that shows all partitions accepting writes is enough.</returns>
    /// <exception cref="CommandException">A node exited, or the wait timed out; the message says which and why.</exception>
    public async Task<ClusterDocument> WaitAsync(
        FormationClient client,
        IReadOnlyList<LocalNode> nodes,
        Func<ClusterDocument, bool> isWanted,
        CancellationToken cancel
    )
    {
        var start = _time.GetTimestamp();
        HashSet<ProblemDocument> progress = [];
        var partitions = TryRead()?.Partitions ?? 0;
        var timeout = StartTimeout + (StartTimeoutPerPartition * partitions);
        while (true)
        {
            if (nodes.FirstOrDefault(node => !IsAlive(node)) is { } dead)
                throw new CommandException($"{dead.Name} exited during startup; {LastWordsOf(dead)}");
            var answers = await Task.WhenAll(
                nodes.Select(node => client.AskAsync(node.Endpoint, "/cluster", TimeSpan.FromSeconds(1), cancel))
            );
            if (answers.FirstOrDefault(answer => answer is { Status: 401 }) is not null)
                throw new CommandException("the nodes require a valid token; set FAILOVER_TOKEN");
            ClusterDocument[] reported =
            [
                .. answers
                    .Where(answer => answer is { IsSuccess: true })
                    .Select(answer => FormationApi.Parse(answer!, DocumentsContext.Default.ClusterDocument)),
            ];
            if (reported.Length == nodes.Count && reported.FirstOrDefault(isWanted) is { } wanted)
                return wanted;
            ProblemDocument[] loading =
            [
                .. answers
                    .Select(answer => answer is { Status: 503 } ? answer.Problem : null)
                    .OfType<ProblemDocument>()
                    .Where(problem => problem.Reason == "loading"),
            ];
            if (!progress.IsSupersetOf(loading))
                start = _time.GetTimestamp();
            progress.UnionWith(loading);
            if (_time.GetElapsedTime(start) > timeout)
                return reported.FirstOrDefault(cluster =>
                    cluster.Partitions is [_, ..] && cluster.Partitions.All(each => each.Serving)
                )
                    ?? throw new CommandException(
                        $"not ready after {timeout.TotalSeconds:0} s: {loading.FirstOrDefault()?.Detail ?? reported.SelectMany(StatusView.Faults).FirstOrDefault("no node is reachable")}; see the logs in {directory}"
                    );
            await Task.Delay(PollEvery + (PollPausePerPartition * partitions), cancel);
        }
    }

    private LocalNode Start(FormationDocument formation, LocalNode node, NodeProgram program)
    {
        var command = program.Command(formation, node, DataOf(node));
        if (node.Garnet is not null)
            command = Garnet.Beside(formation.Garnet!, directory, node, command);
        return node with
        {
            Pid = NodeProcess.Start(LogOf(node), command, new PrivateSettings(formation.Settings).Variables),
        };
    }

    private async Task EndAsync(LocalNode node, TimeSpan limit, CancellationToken cancel)
    {
        using var late = new CancellationTokenSource(limit, _time);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        await new NodeProcess(node.Pid!.Value, DataOf(node), LogOf(node)).EndAsync(timeout.Token);
    }

    private bool IsAlive(LocalNode node) =>
        node.Pid is { } pid && new NodeProcess(pid, DataOf(node), LogOf(node)).IsAlive;

    private static LocalNode Find(FormationDocument formation, string name) =>
        formation.Nodes.FirstOrDefault(node => node.Name == name)
        ?? throw new CommandException(
            $"no node '{name}' in this formation; it has {string.Join(", ", formation.Nodes.Select(node => node.Name))}"
        );

    // Renaming is atomic, so a reader sees the old file or the new one. The settings in it may include credentials.
    private void Write(FormationDocument formation)
    {
        File.Delete(FullName + ".new");
        using (var file = PrivateFiles.Open(FullName + ".new", FileMode.CreateNew, FileShare.None))
            JsonSerializer.Serialize(file, formation, FormationJsonContext.Default.FormationDocument);
        File.Move(FullName + ".new", FullName, overwrite: true);
    }

    /// <summary>Keeps other commands from changing the same formation until the result is disposed.</summary>
    private async Task<IDisposable> LockAsync(CancellationToken cancel)
    {
        for (var tries = 0; ; tries++)
        {
            try
            {
                return File.Open(
                    Path.Combine(directory, "formation.lock"),
                    FileMode.OpenOrCreate,
                    FileAccess.ReadWrite,
                    FileShare.None
                );
            }
            catch (DirectoryNotFoundException)
            {
                throw Missing();
            }
            catch (IOException) when (tries < 1_000)
            {
                await Task.Delay(PollEvery, cancel);
            }
        }
    }

    private CommandException Missing() => new($"no formation in {directory}; start one with: failover up");

    /// <summary>The end of what the node logged since it was last started.</summary>
    private string LastWordsOf(LocalNode node)
    {
        var lines = File.ReadAllLines(LogOf(node));
        var start = Array.FindLastIndex(lines, line =>
            line.StartsWith(NodeProcess.Beginning, StringComparison.Ordinal)
        );
        return $"last lines of {LogOf(node)}:\n{string.Join('\n', lines.Skip(start + 1).TakeLast(12))}";
    }
}
