using System.Globalization;

namespace Failover.Client.Local;

/// <summary>The options of <c>up</c>; null where not specified.</summary>
/// <param name="HttpPort">The first node's HTTP port, incremented for the others. 0 picks free ports.</param>
/// <param name="Logs">Whether the nodes run the log pipeline.</param>
/// <param name="Garnet">The program that runs beside each data node, if any.</param>
internal sealed record UpRequest(
    int? Nodes = null,
    int? Monitors = null,
    int? Partitions = null,
    int? HttpPort = null,
    bool Logs = false,
    int? Sites = null,
    string? Garnet = null,
    params IReadOnlyList<string> Settings
)
{
    /// <summary>The nodes are assigned round-robin to this many zones.</summary>
    public int? Zones { get; init; }
}

/// <summary>Decides the nodes of a formation and their ports.</summary>
internal static class FormationPlan
{
    private const int FirstHttpPort = 8080;
    private const int FirstRedisPort = 6380;
    private const int FirstGarnetPort = 7001;

    /// <param name="previous">The formation previously started in this directory, if any. Its data requires the same nodes.</param>
    public static FormationDocument Make(UpRequest request, FormationDocument? previous, PortReservations ports)
    {
        var monitors = Choose("--monitors", request.Monitors, previous?.Sites.First().Count(node => node.IsMonitor), 1);
        var apps = Choose(
            "--nodes",
            request.Nodes,
            previous?.Sites.First().Count(node => !node.IsMonitor),
            monitors == 0 ? 3 : 2
        );
        // The nodes apply --set last, and only when they bootstrap.
        var partitions = (previous is null ? PartitionsIn(request.Settings) : null)
            ?? Choose("--partitions", request.Partitions, previous?.Partitions, 1);
        var sites = Choose("--sites", request.Sites, previous?.Sites.Count(), 1);
        if (sites == 2 && request.Garnet is not null)
            throw new CommandException("--garnet supports only one site", ExitCode.BadUsage);
        string?[] siteNames = sites == 1 ? [null] : ["a", "b"];
        (string Name, string? Site)[] nodes = previous is not null
            ? [.. previous.Nodes.Select(node => (node.Name, node.Site))]
            :
            [
                .. siteNames.SelectMany(site =>
                    Enumerable
                        .Range(1, monitors)
                        .Select(number => $"monitor{number}")
                        .Concat(Enumerable.Range(1, apps).Select(number => $"app{number}"))
                        .Select(name => (site is null ? name : $"{site}-{name}", site))
                ),
            ];
        int[] http = request.HttpPort is { } first
            ? first == 0
                ? []
                : [.. Enumerable.Range(first, nodes.Length)]
            : previous is null
                ? [.. Enumerable.Range(FirstHttpPort, nodes.Length)]
                : [.. previous.Nodes.Select(node => node.Endpoint.Port)];
        HashSet<int> taken = [.. http, .. previous?.Nodes.SelectMany(PortsOf) ?? []];
        var scheme = request.Settings.Any(s => s.StartsWith("failover.http.certificate.path", StringComparison.Ordinal))
            ? "https"
            : "http";
        return new([.. nodes.Select(Node)], partitions, request.Settings, request.Logs, request.Garnet);

        LocalNode Node((string Name, string? Site) node, int index)
        {
            var (name, site) = node;
            var kept = previous?.Nodes.FirstOrDefault(each => each.Name == name);
            var isMonitor = kept?.IsMonitor ?? index % (monitors + apps) < monitors;
            if (http.Length > 0 && !ports.TryReserve(http[index]))
                throw InUse(http[index], "HTTP");
            var port = http.Length > 0 ? http[index] : Keep(kept?.Endpoint.Port) ?? FreePort(taken, ports);
            var remote = Keep(kept?.RemotePort) ?? FreePort(taken, ports);
            return new LocalNode(
                name,
                kept?.Roles ?? RolesOf(isMonitor, areEqual: monitors == 0),
                $"{scheme}://127.0.0.1:{port}",
                Pid: null,
                remote,
                AddressFor("Redis", kept?.Redis, FirstRedisPort + index),
                site,
                request.Garnet is null || isMonitor
                    ? null
                    : AddressFor("Garnet", kept?.Garnet, FirstGarnetPort + index - monitors),
                kept?.Zone ?? (request.Zones is { } zones ? $"zone{(index % zones) + 1}" : null),
                kept?.Joined
            );

            // Clients know this address. If another formation has taken the port meanwhile, they would write to that one.
            string AddressFor(string what, string? known, int defaultPort)
            {
                var before = known is null ? (int?)null : PortOf(known);
                if (http.Length > 0 && before is { } lost && !ports.TryReserve(lost))
                    throw InUse(lost, what);
                var isDefault =
                    before is null && http.Length > 0 && ports.TryReserve(defaultPort) && taken.Add(defaultPort);
                return $"127.0.0.1:{(isDefault ? defaultPort : Keep(before) ?? FreePort(taken, ports))}";
            }

            CommandException InUse(int port, string what) =>
                new(
                    $"port {port}, the {what} port of {name}, is in use; choose another with --http-port (0 picks free ports)"
                );
        }

        int? Keep(int? port) => port is { } known && !http.Contains(known) && ports.TryReserve(known) ? known : null;
    }

    /// <summary>A node to add to a running formation. Its ports follow those of the last node where they are free.</summary>
    /// <param name="member">A running node of the site that it joins.</param>
    public static LocalNode Add(
        FormationDocument formation,
        string name,
        bool isMonitor,
        string? zone,
        LocalNode member,
        PortReservations ports
    )
    {
        HashSet<int> taken = [.. formation.Nodes.SelectMany(PortsOf)];
        var last = formation.Nodes[^1];
        return new LocalNode(
            name,
            RolesOf(isMonitor, areEqual: formation.Nodes.Any(node => node.Roles.Count > 1)),
            $"{last.Endpoint.Scheme}://127.0.0.1:{After(last.Endpoint.Port)}",
            Pid: null,
            FreePort(taken, ports),
            last.Redis is null ? null : $"127.0.0.1:{After(PortOf(last.Redis))}",
            member.Site,
            Zone: zone,
            Joined: $"127.0.0.1:{member.RemotePort}"
        );

        int After(int port) => ports.TryReserve(port + 1) && taken.Add(port + 1) ? port + 1 : FreePort(taken, ports);
    }

    private static string[] RolesOf(bool isMonitor, bool areEqual) =>
        isMonitor ? ["monitor"]
        : areEqual ? ["data", "monitor"]
        : ["data"];

    private static IEnumerable<int> PortsOf(LocalNode node) =>
        [node.RemotePort, node.Endpoint.Port, .. new[] { node.Redis, node.Garnet }.OfType<string>().Select(PortOf)];

    private static int PortOf(string address) => int.Parse(address.Split(':')[1], CultureInfo.InvariantCulture);

    private static int? PartitionsIn(IEnumerable<string> settings) =>
        settings
            .Select(setting => setting.Split('=', 2, StringSplitOptions.TrimEntries))
            .LastOrDefault(pair => pair[0] == "failover.partitions")
            is [_, var value]
        && int.TryParse(value.Trim('"'), CultureInfo.InvariantCulture, out var count)
            ? count
            : null;

    private static int Choose(string option, int? asked, int? kept, int otherwise) =>
        asked is null || kept is null || asked == kept
            ? asked ?? kept ?? otherwise
            : throw new CommandException(
                $"{option} {asked} does not match the existing formation in this directory, which has {kept}; add --fresh to discard its data, or use another --dir"
            );

    // Below the ephemeral port range: an outgoing connection could take such a port while its node is down, and the node could not bind
    // it again.
    private static int FreePort(HashSet<int> taken, PortReservations ports)
    {
        while (true)
        {
            var port = Random.Shared.Next(10_240, 32_768);
            if (ports.TryReserve(port) && taken.Add(port))
                return port;
        }
    }
}
