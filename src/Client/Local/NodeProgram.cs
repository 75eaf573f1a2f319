using System.Runtime.InteropServices;

namespace Failover.Client.Local;

/// <summary>The node's program, which is built and packed beside this one.</summary>
/// <param name="Dotnet">The program that runs the assembly. Null: the program brings its own runtime.</param>
internal sealed record NodeProgram(string? Dotnet, string Assembly)
{
    public static NodeProgram BesideThisOne { get; } =
        In(AppContext.BaseDirectory, RuntimeEnvironment.GetRuntimeDirectory());

    /// <param name="runtime">The one we run on, so that both use the same: three levels below its <c>dotnet</c>, or among our own files.</param>
    public static NodeProgram In(string folder, string runtime) =>
        Path.GetFullPath(Path.Combine(runtime, ".")) == Path.GetFullPath(Path.Combine(folder, "."))
            ? new(null, Path.Combine(folder, "Failover.Node"))
            : new(
                Path.GetFullPath(Path.Combine(runtime, "..", "..", "..", "dotnet")),
                Path.Combine(folder, "Failover.Node.dll")
            );

    /// <summary>The whole command of one node.</summary>
    public string[] Command(FormationDocument formation, LocalNode node, string dataDirectory) =>
        [.. Dotnet is null ? [] : new[] { Dotnet }, .. Arguments(formation, node, dataDirectory)];

    /// <summary>The command line of one node.</summary>
    public IReadOnlyList<string> Arguments(FormationDocument formation, LocalNode node, string dataDirectory)
    {
        // With TLS, remoting's addresses have another scheme.
        var scheme = formation.Settings.Any(SwitchesTlsOn) ? "akka.ssl.tcp" : "akka.tcp";
        var site = formation.Nodes.Where(each => each.Site == node.Site).ToArray();
        // An even number survives no more failures than the odd one below it. What counts is the list of the monitor, which founds the
        // formation; a node that is not on it must all the same name itself.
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

    /// <summary>The first site begins, and a directory beside the nodes' own is the witness.</summary>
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

    /// <summary>A node that also runs the log pipeline. It lies beside this program if it was published there, or where src/Logs was built.</summary>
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
