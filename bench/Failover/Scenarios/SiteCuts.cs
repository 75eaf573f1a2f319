using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Cuts the ways between two sites and their witness: one site goes on, and never do both acknowledge, or bill.</summary>
internal static class SiteCuts
{
    private const int Active = 0;
    private const int Other = 1;
    private const int Witness = BillingNodes.Witness;

    private static readonly (string What, bool Moves, (int From, int To)[] Ways)[] Cuts =
    [
        ("between the sites", false, [(Active, Other), (Other, Active)]),
        ("from the active site to the other", false, [(Active, Other)]),
        ("from the other site to the active one", false, [(Other, Active)]),
        ("to the witness", false, [(Active, Witness), (Other, Witness)]),
        ("around the active site", true, [(Active, Other), (Other, Active), (Active, Witness)]),
        ("from the active site to both", true, [(Active, Other), (Active, Witness)]),
    ];

    private sealed record Ack(int Site, long Epoch, TimeSpan SentAt, TimeSpan At);

    public static async Task<Row> Run(Order order)
    {
        if (!BillingNodes.CanCut)
            throw new InvalidOperationException("only root can cut networks, and not in every container");
        await using var nodes = await BillingNodes.Start(areSites: true);
        var (acks, clock, broken) = (new ConcurrentQueue<Ack>(), Stopwatch.StartNew(), new List<string>());
        var (delays, takeovers) = (new List<TimeSpan>(), new List<TimeSpan>());
        using var end = new CancellationTokenSource();
        var writers = Enumerable.Range(0, 2).Select(site => Write(nodes, site, clock, acks, end.Token)).ToArray();
        for (var round = 0; round < order.Rounds; round++)
        {
            foreach (var (what, moves, ways) in Cuts)
            {
                var active = await Settled(nodes);
                var cut = ways.Select(w => (w.From ^ active, w.To == Witness ? Witness : w.To ^ active)).ToArray();
                var cutAt = clock.Elapsed;
                foreach (var (from, to) in cut)
                    nodes.Cut(from, to);
                await Task.Delay(BillingNodes.TakeoverAfter * 2.5);
                foreach (var (from, to) in cut)
                    nodes.Mend(from, to);
                var during = acks.Where(a => a.At > cutAt).OrderBy(a => a.At).ToArray();
                var site = moves ? active ^ 1 : active;
                if (during.FirstOrDefault(a => a.Site == site) is not { } first || during[^1].Site != site)
                    broken.Add($"cut {what}: n{site} did not acknowledge in the end");
                else
                    (moves ? takeovers : delays).Add(
                        moves ? first.At - cutAt : during.Zip(during.Skip(1), (a, b) => b.At - a.At).Max()
                    );
            }
        }

        await end.CancelAsync();
        await Task.WhenAll(writers);
        var newest = TimeSpan.MaxValue;
        foreach (var epoch in acks.GroupBy(a => a.Epoch).OrderByDescending(e => e.Key))
        {
            if (epoch.Max(a => a.SentAt) > newest)
                broken.Add($"a write was acknowledged in epoch {epoch.Key} that was sent after one of a later epoch");
            newest = epoch.Min(a => a.At) is var first && first < newest ? first : newest;
        }

        if (nodes.Refused is > 0 and var refused)
            broken.Add($"{refused} times a site billed although the other one had begun");
        return new Row(
            "site-cuts",
            [
                ("cuts", Row.Number(order.Rounds * Cuts.Length)),
                ("longest wait", Row.Ms(delays, 1)),
                ("takeovers p50", Row.Ms(takeovers, 0.5)),
                ("max", Row.Ms(takeovers, 1)),
                ("acknowledged", Row.Number(acks.Count)),
                ("billed", Row.Number(nodes.Ledger.Count)),
            ],
            broken
        );
    }

    /// <returns>The active site, once the other one follows and has what it wrote.</returns>
    /// <remarks>A site that was cut off takes itself for the active one for a moment longer.</remarks>
    private static async Task<int> Settled(BillingNodes nodes)
    {
        using var timeout = new CancellationTokenSource(Stage.Timeout);
        for (var node = 0; ; node ^= 1)
        {
            if (
                await SiteOf(nodes, node) is { } active
                && active.GetProperty("following").ValueKind == JsonValueKind.Null
                && active.GetProperty("lag").ValueKind == JsonValueKind.Number
                && active.GetProperty("lastHeard").GetDouble() < 1
                && await SiteOf(nodes, node ^ 1) is { } other
                && other.GetProperty("following").GetString() == $"n{node}"
            )
                return node;
            await Task.Delay(100, timeout.Token);
        }
    }

    private static async Task<JsonElement?> SiteOf(BillingNodes nodes, int node) =>
        (await nodes.ClusterFrom(node))?.GetProperty("site");

    private static async Task Write(
        BillingNodes nodes,
        int site,
        Stopwatch clock,
        ConcurrentQueue<Ack> acks,
        CancellationToken end
    )
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(2) };
        while (!end.IsCancellationRequested)
        {
            var sentAt = clock.Elapsed;
            try
            {
                using var body = new StringContent("""{"value":1}""", Encoding.UTF8, "application/json");
                using var answer = await http.PutAsync($"{nodes.Http(site)}/kv-store/v1/kv/n{site}", body, end);
                if (answer.IsSuccessStatusCode)
                {
                    var written = await answer.Content.ReadFromJsonAsync<JsonElement>(end);
                    acks.Enqueue(new Ack(site, written.GetProperty("epoch").GetInt64(), sentAt, clock.Elapsed));
                }
            }
            catch (Exception silent)
                when (silent is HttpRequestException or SocketException or OperationCanceledException) { }

            await Task.Delay(20, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
