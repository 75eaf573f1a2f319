using System.Diagnostics;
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
/// <c>samples/billing</c> as three processes with a shared ledger, or as two: then each is a site. Who is root gives each a
/// network of its own, so that one can be cut off.
/// </summary>
internal sealed class BillingNodes(bool areSites) : IAsyncDisposable
{
    /// <summary>In the place of a third node: what decides between two sites.</summary>
    public const int Witness = 2;
    private const int Count = 3;
    private const int FirstPort = 24_053;
    public static readonly TimeSpan TakeoverAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);

    private int Running => areSites ? Witness : Count;

    private static readonly HostNetwork Network = new("failover-n", "10.79.53", Count);

    private static readonly string Program = typeof(BillingNodes)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(a => a.Key == "BillingProgram")
        .Value!;

    private readonly string _directory = Directory.CreateTempSubdirectory("failover-").FullName;
    private readonly Process[] _processes = new Process[Count];
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(2) };

    /// <param name="roundTrip">Between any two nodes; null for no delay.</param>
    public static async Task<BillingNodes> Start(bool areSites = false, TimeSpan? roundTrip = null)
    {
        var nodes = new BillingNodes(areSites);
        try
        {
            await nodes.StartAll(roundTrip);
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    public static bool CanCut => HostNetwork.CanMake;

    public IReadOnlyList<Bill> Ledger
    {
        get
        {
            var path = Path.Combine(_directory, "ledger");
            if (!File.Exists(path))
                return [];
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            using var reader = new StreamReader(file);
            return [.. reader.ReadToEnd().Split('\n')[..^1].Select(Parse)];
        }
    }

    /// <summary>How often a node wrote although a newer one had begun.</summary>
    public int Refused =>
        Enumerable
            .Range(0, Running)
            .Sum(i => File.ReadLines(Log(i)).Count(l => l.Contains("is over", StringComparison.Ordinal)));

    public IReadOnlyList<int> Pids => [.. _processes.Take(Running).Select(p => p.Id)];

    public int NodeOf(int pid) => Array.FindIndex(_processes, p => p.Id == pid);

    /// <returns>The first thing that was billed in a later epoch.</returns>
    public async Task<Bill> FirstAfter(long epoch)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            if (Ledger.FirstOrDefault(b => b.Epoch > epoch) is { } first)
                return first;
            await Task.Delay(LookEvery, patience.Token);
        }
    }

    /// <summary>Waits until every node is in sync, as all of them see it.</summary>
    public async Task Settled()
    {
        using var patience = new CancellationTokenSource(Patience);
        for (var i = 0; i < Count; )
        {
            if (await ClusterFrom(i) is { } cluster && cluster.InSync().Length == Count)
                i++;
            else
                await Task.Delay(LookEvery, patience.Token);
        }
    }

    public void Kill(int node) => ProcessSignal.Kill(_processes[node].Id);

    public void Freeze(int node) => ProcessSignal.Freeze(_processes[node].Id);

    public void Thaw(int node) => ProcessSignal.Thaw(_processes[node].Id);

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
                $"-n {Network.Host(from)} neigh replace {Host(to)} lladdr 02:00:00:00:00:01 dev eth0 nud permanent"
            );
    }

    public void Mend(int from, int to)
    {
        if (to == Witness)
            File.CreateSymbolicLink(WitnessOf(from), Path.Combine(_directory, "witness"));
        else
            HostNetwork.Ip($"-n {Network.Host(from)} neigh del {Host(to)} dev eth0");
    }

    public static string Http(int node) => $"http://{Host(node)}:{FirstPort + 10 + node}";

    public void StartNode(int node)
    {
        string[] inside = CanCut ? Network.On(node) : [];
        _processes[node] = Process.Start(
            new ProcessStartInfo(
                "sh",
                ["-c", $"exec \"$@\" >> {Log(node)} 2>&1", "sh", .. inside, Program, "--ledger=../ledger"]
            )
            {
                WorkingDirectory = Path.Combine(_directory, $"n{node}"),
            }
        )!;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes.OfType<Process>())
        {
            process.Kill();
            await process.WaitForExitAsync();
        }

        if (CanCut)
            Network.Remove();
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task StartAll(TimeSpan? roundTrip)
    {
        if (CanCut)
            Network.Make(roundTrip);
        Directory.CreateDirectory(Path.Combine(_directory, "witness"));
        for (var node = 0; node < Running; node++)
        {
            Directory.CreateDirectory(Path.Combine(_directory, $"n{node}"));
            await File.WriteAllTextAsync(
                Path.Combine(_directory, $"n{node}", "node.conf"),
                Settings(node) + (areSites ? SiteOf(node) : "")
            );
            if (areSites)
                Mend(node, Witness);
            StartNode(node);
        }

        await FirstAfter(0);
    }

    private string Settings(int node)
    {
        var formation = areSites ? [node] : Enumerable.Range(0, Count).ToArray();
        var seeds = formation.Select(i => $"\"akka.tcp://failover@{Host(i)}:{FirstPort + i}\"");
        return $$"""
            failover {
              node = n{{node}}, voters = [{{string.Join(", ", formation.Select(i => $"n{i}"))}}], data-dir = data
              http { host = "{{Host(node)}}", port = {{FirstPort + 10 + node}} }
              probe.host = "{{Host(node)}}"
            }
            akka {
              remote.dot-netty.tcp { hostname = "{{Host(node)}}", port = {{FirstPort + node}} }
              cluster { roles = [data, monitor], seed-nodes = [{{string.Join(", ", seeds)}}] }
            }

            """;
    }

    private string SiteOf(int node) =>
        $$"""
            failover.site {
              name = n{{node}}, first = {{(node == 0 ? "on" : "off")}}, follow = ["{{Http(1 - node)}}"]
              witness = "{{WitnessOf(node)}}", takeover = automatic, takeover-after = {{TakeoverAfter.TotalSeconds}} s
            }
            """;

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

    private static Bill Parse(string line)
    {
        var words = line.Split(' ');
        return new Bill(
            long.Parse(words[0], CultureInfo.InvariantCulture),
            DateTime.Parse(words[1], CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind),
            int.Parse(words[2], CultureInfo.InvariantCulture)
        );
    }

    private string WitnessOf(int node) => Path.Combine(_directory, $"witness-of-n{node}");

    private static string Host(int node) => CanCut ? Network.Address(node) : "127.0.0.1";

    private string Log(int node) => Path.Combine(_directory, $"n{node}.log");
}
