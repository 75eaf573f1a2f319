using System.Runtime.InteropServices;

namespace Failover.Client.Local;

/// <summary>The node executable, which is built and packaged beside the CLI.</summary>
/// <param name="Dotnet">The host that runs the assembly; null if the program is self-contained.</param>
internal sealed record NodeProgram(string? Dotnet, string Assembly)
{
    public static NodeProgram BesideThisOne { get; } =
        In(AppContext.BaseDirectory, RuntimeEnvironment.GetRuntimeDirectory());

    /// <param name="runtime">Our runtime, which the node uses too: three levels below <c>dotnet</c>, or beside us if self-contained.</param>
    public static NodeProgram In(string folder, string runtime) =>
        Path.GetFullPath(Path.Combine(runtime, ".")) == Path.GetFullPath(Path.Combine(folder, "."))
            ? new(null, Path.Combine(folder, "Failover.Node"))
            : new(
                Path.GetFullPath(Path.Combine(runtime, "..", "..", "..", "dotnet")),
                Path.Combine(folder, "Failover.Node.dll")
            );

    /// <summary>A node's arguments, preceded by the host if there is one.</summary>
    public string[] Command(FormationDocument formation, LocalNode node, string dataDirectory) =>
        [.. Dotnet is null ? [] : new[] { Dotnet }, .. Arguments(formation, node, dataDirectory)];

    public IReadOnlyList<string> Arguments(FormationDocument formation, LocalNode node, string dataDirectory)
    {
        // Remoting addresses have a different scheme with TLS.
        var scheme = formation.Settings.Any(SwitchesTlsOn) ? "akka.ssl.tcp" : "akka.tcp";
        var site = formation.Nodes.Where(each => each.Site == node.Site).ToArray();
        // An even number of voters tolerates no more failures than one fewer. Only the list of the monitor that bootstraps the formation
        // counts, but a node that is not on it must still list itself.
        var voters = site.Take((site.Length - 1) | 1).Append(node).Select(each => Quote(each.Name)).Distinct();
        // Monitors first: the first seed forms the cluster, and the others find it there.
        var seeds = site.OrderBy(each => !each.IsMonitor)
            .Select(each => Quote($"{scheme}://failover@127.0.0.1:{each.RemotePort}"));
        string[] settings =
        [
            $"failover.node={node.Name}",
            DataDirectory(dataDirectory),
            $"failover.http.port={node.Endpoint.Port}",
            .. node.Redis is { } redis ? new[] { $"failover.redis.port={redis.Split(':')[1]}" } : [],
            $"akka.remote.dot-netty.tcp.port={node.RemotePort}",
            $"failover.voters=[{string.Join(',', voters)}]",
            $"akka.cluster.seed-nodes=[{string.Join(',', seeds)}]",
            .. node.Roles.Count > 1 ? new[] { $"akka.cluster.roles=[{string.Join(',', node.Roles)}]" } : [],
            .. node.Joined is null ? [] : new[] { $"failover.join={node.Joined}" },
            .. node.Zone is null ? [] : new[] { $"failover.zone={node.Zone}" },
            $"failover.partitions={formation.Partitions}",
            .. node.Site is null ? [] : OfSite(formation, node, dataDirectory),
            .. node.Garnet is null ? [] : Garnet.Settings(Path.GetDirectoryName(dataDirectory)!),
            .. new PrivateSettings(formation.Settings).Arguments,
        ];
        var hocon = Path.Combine(
            Path.GetDirectoryName(Assembly)!,
            "hocon",
            node.IsMonitor ? "monitor.conf" : "app.conf"
        );
        return
        [
            formation.Logs ? LogPipeline : Assembly,
            "--config",
            hocon,
            .. settings.SelectMany(setting => new[] { "--set", setting }),
        ];
    }

    /// <summary>The first site starts as the active one. The witness is a directory beside the nodes' data directories.</summary>
    private static string[] OfSite(FormationDocument formation, LocalNode node, string dataDirectory)
    {
        var other = formation
            .Nodes.Where(each => each.Site != node.Site && !each.IsMonitor)
            .Select(each => Quote(each.Http));
        return
        [
            $"failover.site.name={node.Site}",
            $"failover.site.follow=[{string.Join(',', other)}]",
            $"failover.site.first={(node.Site == formation.Nodes[0].Site ? "on" : "off")}",
            $"failover.site.witness={Quote(Path.Combine(Path.GetDirectoryName(dataDirectory)!, LocalFormation.Witness))}",
            "failover.site.takeover=automatic",
        ];
    }

    /// <summary>The setting by which a running process is recognised as this node.</summary>
    public static string DataDirectory(string directory) => $"failover.data-dir={Quote(directory)}";

    /// <summary>The node assembly that includes the log pipeline: published beside this program, or in the build output of src/Logs.</summary>
    private string LogPipeline
    {
        get
        {
            if (Dotnet is null)
                throw new CommandException(
                    "the log pipeline is not part of this installation; in a source checkout, run: ./failover up --logs"
                );
            const string Program = "Failover.Logs.dll";
            var here = new DirectoryInfo(AppContext.BaseDirectory);
            var built = Path.Combine(here.FullName, "../../../../Logs/bin", here.Parent!.Name, here.Name, Program);
            return new[] { Path.Combine(here.FullName, Program), Path.GetFullPath(built) }.FirstOrDefault(File.Exists)
                ?? throw new CommandException(
                    $"the log pipeline is not installed; in a source checkout, run: dotnet publish src/Logs -c Release -o {here.FullName}"
                );
        }
    }

    private static bool SwitchesTlsOn(string setting) =>
        setting.Split('=', 2, StringSplitOptions.TrimEntries)
            is ["akka.remote.dot-netty.tcp.enable-ssl", "on" or "true" or "yes"];

    public static string Quote(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
