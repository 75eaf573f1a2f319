namespace Failover.Bench.Failover.Scenarios;

/// <summary>
/// A service that must run once, in a program of one's own: how long nobody bills after the primary is lost, and whether two
/// ever did at once.
/// </summary>
/// <remarks>From the signal or the cut to the time of the first entry that the successor writes.</remarks>
internal static class Service
{
    /// <summary>See <see cref="Losses"/>.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromMilliseconds(700);

    public static async Task<Row> Run(Order order)
    {
        await using var nodes = await BillingNodes.Start();
        var few = (order.Rounds + 2) / 3;
        var broken = new List<string>();
        var kills = await Lose(nodes, order.Rounds, node => nodes[node].Kill(), node => nodes[node].Restart());
        var cuts = BillingNodes.CanCut ? await Lose(nodes, few, BillingNodes.Cut, BillingNodes.Mend) : [];
        if (nodes.Refused is > 0 and var refused)
            broken.Add($"{refused} times a node billed although a newer primary had begun");
        // Who is frozen in the middle of something goes on with it when it wakes up: that is what the epoch is for.
        var freezes = await Lose(nodes, few, node => nodes[node].Freeze(), node => nodes[node].Thaw());

        var ledger = nodes.Ledger;
        var workers = ledger.GroupBy(b => b.Epoch).ToArray();
        broken.AddRange(workers.Where(e => e.DistinctBy(b => b.Pid).Count() > 1).Select(e => $"two billed in {e.Key}"));
        if (!ledger.Select(b => b.Epoch).SequenceEqual(ledger.Select(b => b.Epoch).Order()))
            broken.Add("an older primary billed after a newer one");
        return new Row(
            "service",
            [
                .. Columns("kills", kills),
                .. Columns("cuts", cuts),
                .. Columns("freezes", freezes),
                ("refused after a freeze", Row.Number(nodes.Refused)),
                ("billed", Row.Number(ledger.Count)),
            ],
            broken
        );
    }

    private static IEnumerable<(string, string)> Columns(string what, List<TimeSpan> times) =>
        times.Count == 0
            ? [(what, "0")]
            : [(what, Row.Number(times.Count)), ("p50", Row.Ms(times, 0.5)), ("max", Row.Ms(times, 1))];

    private static async Task<List<TimeSpan>> Lose(
        BillingNodes nodes,
        int rounds,
        Action<int> lose,
        Action<int> bringBack
    )
    {
        var times = new List<TimeSpan>();
        for (var round = 0; round < rounds; round++)
        {
            await nodes.Settled();
            await Task.Delay(Settled + TimeSpan.FromMilliseconds(Random.Shared.Next(100)));
            var last = nodes.Ledger[^1];
            var node = nodes.NodeOf(last.Pid);
            var lostAt = DateTime.UtcNow;
            lose(node);
            var first = await nodes.FirstAfter(last.Epoch);
            times.Add(first.At - lostAt);
            bringBack(node);
        }

        return times;
    }
}
