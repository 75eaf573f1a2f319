using System.CommandLine;
using System.Diagnostics;
using Failover.Client.Api;
using Failover.Client.Local;
using Failover.Client.Output;

namespace Failover.Client.Commands;

/// <summary>Starts a local formation, shows its status, and stops it on Ctrl+C.</summary>
internal sealed class UpCommand(CommandEnvironment environment, LocalFormation local)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public static Command Create(CommandEnvironment environment, ConnectionOptions connection)
    {
        var nodes = OptionFactory.Number("--nodes", "number of data nodes [default: 2]", 1, 99);
        var monitors = OptionFactory.Number(
            "--monitors",
            "number of monitors; with 0, three equal nodes by default [default: 1]",
            0,
            9
        );
        var partitions = OptionFactory.Number("--partitions", "number of partitions [default: 1]", 1, 1024);
        var zones = OptionFactory.Number("--zones", "spread the nodes over this many zones", 1, 99);
        var sites = OptionFactory.Number(
            "--sites",
            "number of sites; with 2, a second formation follows the first [default: 1]",
            1,
            2
        );
        var httpPort = OptionFactory.Number(
            "--http-port",
            "HTTP port of the first node, incremented for the others; 0 picks free ports",
            0,
            65_000,
            otherwise: 8080
        );
        var settings = new Option<string[]>("--set")
        {
            Description = "a setting for every node, such as failover.replication.durability=memory; repeatable",
            HelpName = "KEY=VALUE",
            DefaultValueFactory = _ => [],
        };
        settings.Validators.Add(result =>
        {
            if (
                result.Tokens.FirstOrDefault(token => !token.Value.Contains('=', StringComparison.Ordinal)) is { } wrong
            )
                result.AddError($"--set takes KEY=VALUE, not '{wrong.Value}'");
        });
        var logs = OptionFactory.Flag("--logs", "also run the log pipeline on the nodes; see `failover logs`");
        var garnet = OptionFactory.Flag(
            "--garnet",
            "run Garnet, a Redis-compatible server, next to each data node and fail over with it"
        );
        var fresh = OptionFactory.Flag("--fresh", "delete any existing formation data in DIR");
        var empty = OptionFactory.Flag(
            "--empty",
            "start a new formation without the demo keys, for example to restore a backup"
        );
        var detach = OptionFactory.Flag(
            "--detach",
            "run in the background and return once the formation is ready; stop it with `down`"
        );
        var verbose = OptionFactory.Flag("--verbose", "show all node events, not only decisions");
        var up = OptionFactory.Command(
            "up",
            "Start a local formation with one process per node; Ctrl+C stops it",
            nodes,
            monitors,
            partitions,
            sites,
            zones,
            httpPort,
            connection.Directory,
            logs,
            garnet,
            settings,
            fresh,
            empty,
            detach,
            verbose
        );
        up.SetAction(
            async (parsed, cancel) =>
                await new UpCommand(environment, connection.Local(parsed)).RunAsync(
                    new UpRequest(
                        (int?)parsed.GetValue(nodes),
                        (int?)parsed.GetValue(monitors),
                        (int?)parsed.GetValue(partitions),
                        parsed.GetResult(httpPort) is { Implicit: false } ? (int?)parsed.GetValue(httpPort) : null,
                        parsed.GetValue(logs),
                        (int?)parsed.GetValue(sites),
                        parsed.GetValue(garnet)
                            ? await Garnet.FindAsync(NodeProgram.BesideThisOne.Dotnet, environment, cancel)
                            : null,
                        parsed.GetValue(settings)!
                    )
                    {
                        Zones = (int?)parsed.GetValue(zones),
                    },
                    parsed.GetValue(fresh),
                    parsed.GetValue(empty),
                    parsed.GetValue(detach),
                    parsed.GetValue(verbose),
                    cancel
                )
        );
        return up;
    }

    private async Task<int> RunAsync(
        UpRequest request,
        bool fresh,
        bool empty,
        bool detach,
        bool verbose,
        CancellationToken cancel
    )
    {
        var start = Stopwatch.GetTimestamp();
        var isNew = fresh || local.TryRead() is null;
        using var ports = new PortReservations();
        var formation = await local.StartAllAsync(request, fresh, ports, NodeProgram.BesideThisOne, cancel);
        var isDetached = false;
        try
        {
            environment.Out.WriteLine($"starting {string.Join(", ", formation.Nodes.Select(node => node.Name))} …");
            using var client = Endpoints.Connect([], local.Directory, TimeSpan.FromSeconds(30), environment);
            var api = new FormationApi(client);
            var clusters = await ReadyAsync();
            // Only a new formation is checked, because an existing one may hold too much data to read here.
            if (isNew && !empty && await SeedAsync(api, clusters[0].Partitions.Count, cancel))
                clusters = await ReadyAsync();
            if (formation.Garnet is not null)
                await Garnet.ReadyAsync(api, formation, clusters[0].Partitions[0].Epoch, cancel);
            ports.Release();
            environment.Out.WriteLine($"ready after {Stopwatch.GetElapsedTime(start).TotalSeconds:0.0} s");
            foreach (var cluster in clusters)
                environment.Console.Write(StatusView.Of(cluster, environment.Console.Profile.Width));
            environment.Out.WriteLine($"Redis clients: {Addresses(node => node.Redis)}");
            if (formation.Garnet is not null)
                environment.Out.WriteLine($"Garnet clients: {Addresses(node => node.Garnet)}\n{Garnet.Advice}");
            Suggest(detach);
            isDetached = detach;
            if (!detach)
                await FollowAsync(api, verbose, cancel);
            return ExitCode.Done;

            string Addresses(Func<LocalNode, string?> of) =>
                string.Join(' ', formation.Nodes.Select(of).OfType<string>());

            Task<ClusterDocument[]> ReadyAsync() =>
                Task.WhenAll(
                    formation.Sites.Select(nodes =>
                        local.WaitAsync(
                            client,
                            nodes,
                            cluster => IsReady(cluster, nodes.Count, formation.Partitions),
                            cancel
                        )
                    )
                );
        }
        finally
        {
            // Stop the nodes before printing: that fails if the terminal was closed.
            if (!isDetached && await local.EndAllAsync(environment.Shutdown.Insisted) is [_, ..] stopped)
                environment.Out.WriteLine($"stopped {string.Join(", ", stopped)}");
        }
    }

    private static bool IsReady(ClusterDocument cluster, int nodes, int partitions) =>
        cluster.Nodes.Count == nodes
        && cluster.Partitions.Count == partitions
        && (cluster.Site?.Following is not null || cluster.Partitions.All(partition => partition.Serving))
        && cluster
            .Nodes.SelectMany(node => node.Replicas)
            .All(replica => replica.Reported == replica.Assigned && replica.Assigned is "primary" or "standby");

    /// <summary>Prints decisions until Ctrl+C, or until another command has stopped the last node.</summary>
    private async Task FollowAsync(FormationApi api, bool verbose, CancellationToken cancel)
    {
        var events = verbose ? EventStream.FollowAsync(api.Client, environment.Out.WriteLine, cancel) : null;
        var seen = (await api.HistoryAsync(cancel)).Events.Max(one => one.Version);
        while (!cancel.IsCancellationRequested && local.TryRead()?.Running.Any() == true)
        {
            try
            {
                foreach (var one in DecisionView.After(seen, (await api.HistoryAsync(cancel)).Events))
                {
                    environment.Out.WriteLine(DecisionView.Line(one));
                    seen = one.Version;
                }
            }
            catch (Exception e) when (e is CommandException or OperationCanceledException)
            {
                // No node is responding, or the user pressed Ctrl+C.
            }

            await Task.Delay(PollInterval, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Gives a new formation a sample record.</summary>
    /// <returns>False when there is data already.</returns>
    private static async Task<bool> SeedAsync(FormationApi api, int partitions, CancellationToken cancel)
    {
        if ((await api.StateAsync("primary", cancel)).EnumerateObject().Any(entry => entry.Name != Garnet.InSync))
            return false;
        using var sample = new StreamReader(
            typeof(UpCommand).Assembly.GetManifestResourceStream("customer.properties")!
        );
        var entries = UpdateFile.Parse((await sample.ReadToEndAsync(cancel)).Split('\n'), "customer.properties");
        // An update must stay within one partition, so with several the entries are written one by one.
        if (partitions == 1)
            await api.UpdateAsync(entries, cancel);
        else
            foreach (var (key, value) in entries)
                await api.PutAsync(key, ValueText.Quote(value), null, null, cancel);
        return true;
    }

    private void Suggest(bool isDetached)
    {
        var command = File.Exists(Path.Combine(environment.WorkingDirectory, "failover")) ? "./failover" : "failover";
        var directory =
            local.Directory == LocalFormation.In(null, environment).Directory ? "" : $" --dir {local.Directory}";
        environment.Out.WriteLine(
            $"""
            try {(isDetached ? "this" : "this in another terminal")}:
              {command} get-state primary{directory}   show the data
              {command} kill-primary{directory}        watch the standby take over
              {command} history{directory}             see why, and how long it took
              {command} down{directory}                stop the formation{(isDetached ? "" : " (or press Ctrl+C here)")}
            """
        );
    }
}
