using System.Diagnostics;
using System.Globalization;
using Failover.Client.Api;
using Failover.Storage.Disk;

namespace Failover.Client.Local;

/// <summary>Runs a Garnet server beside each data node. The Redis handler keeps it in its node's role, as on separate machines.</summary>
internal static class Garnet
{
    /// <summary>Printed when the servers are ready.</summary>
    public const string Advice =
        "  Connect in Redis Cluster mode: redis-cli -c. Garnet replicates asynchronously, so a primary that crashes\n  loses its most recent writes, usually a few milliseconds' worth.";

    /// <summary>The version that the handler was tested with.</summary>
    private const string Version = "2.2.13";

    /// <summary>The key in which the primary records the epoch and the in-sync nodes, the primary first.</summary>
    public const string InSync = "application-in-sync";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    // The shell starts a watcher and a loop that restarts the server, and then execs the node. The node holds the write end of a pipe,
    // which closes however the node exits. The watcher then has the server killed.
    private const string Script = """
        folder=$1 port=$2 garnet=$3
        shift 3
        mkdir -p "$folder"
        rm -f "$folder/parent-pipe"
        mkfifo "$folder/parent-pipe"
        case $1 in */dotnet) export DOTNET_ROOT="${1%/*}" ;; esac
        (
            trap 'kill -KILL $server; wait; exit' TERM
            while :; do
                "$garnet" --bind 127.0.0.1 --port "$port" --checkpointdir "$folder" --cluster \
                    --clean-cluster-config --aof --recover --device-type RandomAccess --memory 256m &
                server=$!
                wait $server
                sleep 0.2
            done
        ) >>"$folder.log" 2>&1 &
        keeper=$!
        (read -r _ <"$folder/parent-pipe"; kill $keeper) &
        exec "$@" 9>"$folder/parent-pipe"
        """;

    /// <returns>The server's executable: from PATH, or else installed for this user.</returns>
    /// <param name="dotnet">The program that installs it; null if there is none.</param>
    public static async Task<string> FindAsync(string? dotnet, CommandEnvironment environment, CancellationToken cancel)
    {
        if (InPath("redis-cli") is null)
            throw new CommandException("--garnet needs redis-cli: apt-get install redis-tools");
        if (InPath("garnet-server") is { } found)
            return found;
        var folder = Path.Combine(
            Environment.GetFolderPath(
                Environment.SpecialFolder.LocalApplicationData,
                Environment.SpecialFolderOption.DoNotVerify
            ),
            "failover",
            $"garnet-{Version}"
        );
        var program = Path.Combine(folder, "garnet-server");
        if (File.Exists(program))
            return program;
        if (dotnet is null)
            throw new CommandException(
                $"garnet-server not found in PATH; install it with the .NET SDK: dotnet tool install --global garnet-server --version {Version}"
            );
        environment.Out.WriteLine($"installing Garnet {Version} in {folder} (first run only) …");
        string[] install = ["tool", "install", "garnet-server", "--version", Version, "--tool-path", folder];
        using var process = Process.Start(
            new ProcessStartInfo(dotnet, install) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        var wrong = process.StandardError.ReadToEndAsync(cancel);
        var said = await process.StandardOutput.ReadToEndAsync(cancel);
        await process.WaitForExitAsync(cancel);
        return process.ExitCode == 0
            ? program
            : throw new CommandException(
                $"Garnet could not be installed, and garnet-server is not in PATH: {said}{await wrong}".Trim()
            );

        string? InPath(string name) =>
            environment
                .Variable("PATH")
                ?.Split(':')
                .Select(folder => Path.Combine(folder, name))
                .FirstOrDefault(File.Exists);
    }

    /// <summary>Copies the handler into the formation's directory, and configures it with the servers' ports.</summary>
    public static void Prepare(string directory, FormationDocument formation)
    {
        var (from, to) = (Path.Combine(AppContext.BaseDirectory, "handlers"), Handlers(directory));
        Directory.CreateDirectory(Path.Combine(to, "redis"));
        // The servers create their data files with the user's umask.
        PrivateFiles.Restrict(Path.Combine(directory, "garnet"));
        foreach (var file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
            File.Copy(file, Path.Combine(to, Path.GetRelativePath(from, file)), overwrite: true);
        var ports = formation
            .Nodes.Where(node => node.Garnet is not null)
            .Select(node => $"{node.Name}) echo {PortOf(node)} ;;");
        File.WriteAllText(
            Path.Combine(to, "redis", "handler.conf"),
            $$"""
            port_of() { case $1 in {{string.Join(' ', ports)}} esac; }
            . "$directory/garnet.sh"

            """
        );
    }

    /// <summary>The settings that make a node manage its server's role.</summary>
    public static string[] Settings(string directory) =>
        [
            $"failover.application.become-primary=[sh,{NodeProgram.Quote($"{Handlers(directory)}/redis/become-primary")}]",
            $"failover.application.become-standby=[sh,{NodeProgram.Quote($"{Handlers(directory)}/redis/become-standby")}]",
            "failover.application.repeat=1s",
            "failover.application.wait=3s",
        ];

    /// <returns>A command that execs the node, and runs a server until the node exits.</returns>
    public static string[] Beside(string program, string directory, LocalNode node, IEnumerable<string> command) =>
        [
            "/bin/sh",
            "-c",
            Script,
            "sh",
            Path.Combine(directory, "garnet", node.Name),
            PortOf(node),
            program,
            .. command,
        ];

    /// <summary>Waits until one server is primary and all others replicate from it.</summary>
    /// <param name="epoch">The epoch in which the formation's primary was seen.</param>
    public static async Task ReadyAsync(
        IMapClient map,
        FormationDocument formation,
        long epoch,
        CancellationToken cancel
    )
    {
        var start = Stopwatch.GetTimestamp();
        var servers = formation.Nodes.Where(node => node.Garnet is not null).Select(node => node.Name).ToArray();
        while (true)
        {
            var noted = (await map.GetAsync(InSync, stale: false, cancel))
                ?.GetProperty("value")
                .GetString()
                ?.Split(' ');
            if (
                noted is [var led, .. var nodes]
                && long.Parse(led, CultureInfo.InvariantCulture) >= epoch
                && !servers.Except(nodes).Any()
            )
                return;
            if (Stopwatch.GetElapsedTime(start) > Timeout)
                throw new CommandException(
                    $"not all Garnet servers are replicating from the primary after {Timeout.TotalSeconds} s; see the logs"
                );
            await Task.Delay(PollInterval, cancel);
        }
    }

    private static string Handlers(string directory) => Path.Combine(directory, "garnet", "handlers");

    private static string PortOf(LocalNode node) => node.Garnet!.Split(':')[1];
}
