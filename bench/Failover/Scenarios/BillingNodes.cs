using System.Globalization;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Reflection;
using System.Text.Json;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>One line of the ledger that the sample writes to.</summary>
internal sealed record Bill(long Epoch, DateTime At, int Pid);

/// <summary>
/// <c>samples/billing</c> as three nodes with a shared ledger, or as two sites of one node each. As root, each node gets a
/// network of its own, so that it can be cut off.
/// </summary>
internal sealed class BillingNodes : IAsyncDisposable
{
    /// <summary>In the place of a third node: what decides between two sites.</summary>
    public const int Witness = 2;

    /// <summary>As in ASP.NET Core's project templates.</summary>
    private const string NoRequestLog = "--Logging:LogLevel:Microsoft.AspNetCore=Warning";
    public static readonly TimeSpan TakeoverAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private static readonly HostNetwork Network = new("failover-n", "10.79.53", EmbeddedNodes.Count);

    private static readonly string Program = typeof(BillingNodes)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(a => a.Key == "BillingProgram")
        .Value!;

    private readonly EmbeddedNodes _nodes = new(CanCut ? Network.Address : null);
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(2) };

    /// <param name="roundTrip">Between any two nodes; null for no delay.</param>
    public static async Task<BillingNodes> Start(bool areSites = false, TimeSpan? roundTrip = null)
    {
        var nodes = new BillingNodes();
        try
        {
            await nodes.StartAll(areSites, roundTrip);
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    public static bool CanCut => HostNetwork.CanMake;

    public IReadOnlyList<Bill> Ledger => [.. _nodes.Read("ledger").Select(Parse)];

    /// <summary>How often a node wrote although a newer one had begun.</summary>
    public int Refused =>
        _nodes.Processes.Sum(node =>
            File.ReadLines(node.LogFile).Count(l => l.Contains("is over", StringComparison.Ordinal))
        );

    public IReadOnlyList<int> Pids => [.. _nodes.Processes.Select(p => p.Id)];

    public NodeProcess this[int node] => _nodes[node];

    public int NodeOf(int pid) => _nodes.NodeOf(pid);

    public string Http(int node) => _nodes.Http(node);

    /// <returns>The first thing that was billed in a later epoch.</returns>
    public async Task<Bill> FirstAfter(long epoch)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (true)
        {
            if (Ledger.FirstOrDefault(b => b.Epoch > epoch) is { } first)
                return first;
            await Task.Delay(PollInterval, timeout.Token);
        }
    }

    /// <summary>Waits until every node is in sync, as all of them see it.</summary>
    public async Task Settled()
    {
        using var timeout = new CancellationTokenSource(Timeout);
        for (var i = 0; i < EmbeddedNodes.Count; )
        {
            if (await ClusterFrom(i) is { } cluster && cluster.InSync().Length == EmbeddedNodes.Count)
                i++;
            else
                await Task.Delay(PollInterval, timeout.Token);
        }
    }

    public static void Cut(int node) => HostNetwork.Ip($"link set {Network.Host(node)} down");

    public static void CutFromPeers(int node) => Network.CutFromPeers(node);

    public static void Mend(int node) => HostNetwork.Ip($"link set {Network.Host(node)} up");

    /// <summary>What one sends to the other is lost on its way.</summary>
    public void Cut(int from, int to)
    {
        if (to == Witness)
            File.Delete(WitnessOf(from));
        else
            HostNetwork.Ip(
                $"-n {Network.Host(from)} neigh replace {_nodes.Host(to)} lladdr 02:00:00:00:00:01 dev eth0 nud permanent"
            );
    }

    public void Mend(int from, int to)
    {
        if (to == Witness)
            File.CreateSymbolicLink(WitnessOf(from), _nodes.FileOf("witness"));
        else
            HostNetwork.Ip($"-n {Network.Host(from)} neigh del {_nodes.Host(to)} dev eth0");
    }

    public async Task<JsonElement?> ClusterFrom(int node)
    {
        try
        {
            return await _http.GetFromJsonAsync<JsonElement>($"{Http(node)}/cluster");
        }
        catch (Exception silent)
            when (silent is HttpRequestException or SocketException or TaskCanceledException or JsonException)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _nodes.DisposeAsync();
        if (CanCut)
            Network.Remove();
        _http.Dispose();
    }

    private async Task StartAll(bool areSites, TimeSpan? roundTrip)
    {
        if (CanCut)
            Network.Make(roundTrip);
        Directory.CreateDirectory(_nodes.FileOf("witness"));
        for (var node = 0; node < (areSites ? Witness : EmbeddedNodes.Count); node++)
        {
            string[] command = [.. CanCut ? Network.On(node) : [], Program, "--ledger=../ledger", NoRequestLog];
            if (areSites)
                Mend(node, Witness);
            _nodes.Add(command, areSites ? [node] : EmbeddedNodes.All, areSites ? SiteOf(node) : "");
        }

        await FirstAfter(0);
    }

    private string SiteOf(int node) =>
        $$"""
            failover.site {
              name = n{{node}}, first = {{(node == 0 ? "on" : "off")}}, follow = ["{{Http(1 - node)}}"]
              witness = "{{WitnessOf(node)}}", takeover = automatic, takeover-after = {{TakeoverAfter.TotalSeconds}} s
            }
            """;

    private static Bill Parse(string[] words) =>
        new(
            long.Parse(words[0], CultureInfo.InvariantCulture),
            DateTime.Parse(words[1], CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind),
            int.Parse(words[2], CultureInfo.InvariantCulture)
        );

    private string WitnessOf(int node) => _nodes.FileOf($"witness-of-n{node}");
}
