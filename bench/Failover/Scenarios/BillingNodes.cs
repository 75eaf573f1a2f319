using System.Globalization;
using System.Reflection;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>One line of the ledger that the sample writes to.</summary>
internal sealed record Bill(long Epoch, DateTime At, int Pid);

/// <summary>
/// <c>samples/billing</c> as three nodes with a shared ledger, or as two sites of one node each. As root, each node gets a
/// network of its own, so that it can be cut off.
/// </summary>
internal sealed class BillingNodes : EmbeddedNodes
{
    /// <summary>In the place of a third node: what decides between two sites.</summary>
    public const int Witness = 2;

    /// <summary>As in ASP.NET Core's project templates.</summary>
    private const string NoRequestLog = "--Logging:LogLevel:Microsoft.AspNetCore=Warning";
    public static readonly TimeSpan TakeoverAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private static readonly HostNetwork Network = new("failover-n", "10.79.53", Count);

    private static readonly string Program = typeof(BillingNodes)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(a => a.Key == "BillingProgram")
        .Value!;

    private BillingNodes(TimeSpan? roundTrip)
        : base(CanCut ? Network : null, roundTrip) { }

    /// <param name="roundTrip">Between any two nodes; null for no delay.</param>
    public static async Task<BillingNodes> Start(bool areSites = false, TimeSpan? roundTrip = null)
    {
        var nodes = new BillingNodes(roundTrip);
        try
        {
            await nodes.StartAll(areSites);
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    public static bool CanCut => HostNetwork.CanMake;

    public IReadOnlyList<Bill> Ledger => [.. Read("ledger").Select(Parse)];

    /// <summary>How often a node wrote although a newer one had begun.</summary>
    public int Refused =>
        Processes.Sum(node => File.ReadLines(node.LogFile).Count(l => l.Contains("is over", StringComparison.Ordinal)));

    public IReadOnlyList<int> Pids => [.. Processes.Select(p => p.Id)];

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

    public Task Settled() => UntilInSync(Timeout);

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
            File.CreateSymbolicLink(WitnessOf(from), FileOf("witness"));
        else
            HostNetwork.Ip($"-n {Network.Host(from)} neigh del {Host(to)} dev eth0");
    }

    private async Task StartAll(bool areSites)
    {
        Directory.CreateDirectory(FileOf("witness"));
        for (var node = 0; node < (areSites ? Witness : Count); node++)
        {
            if (areSites)
                Mend(node, Witness);
            Add([Program, "--ledger=../ledger", NoRequestLog], areSites ? [node] : All, areSites ? SiteOf(node) : "");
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

    private string WitnessOf(int node) => FileOf($"witness-of-n{node}");
}
