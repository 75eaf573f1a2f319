using Failover.Node.Routing;

namespace Failover.MultiNode;

public sealed class PartitionCountSpecs : MultiNodeSpec
{
    private static readonly Dictionary<string, string> Keys = Enumerable
        .Range(0, 20)
        .ToDictionary(i => $"k{i}", i => $"{i}");

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_node_with_another_count_adopts_the_formations_and_serves_every_key()
    {
        await using var formation = await StartFormation(With(3));
        foreach (var (key, value) in Keys)
            await formation.Put("app1", key, value);

        foreach (
            var (node, count, isEmpty) in new[]
            {
                ("app1", 1, false),
                ("monitor1", 2, false),
                ("app2", 1, true),
                ("app2", 5, true),
            }
        )
        {
            await formation.Stop(node);
            if (isEmpty)
                formation.LoseDisk(node);
            formation.Plan = With(count);
            await formation.Start(node);

            Assert.Equal(Keys.Values, await Task.WhenAll(Keys.Keys.Select(key => formation.Get(node, key))));
            await formation.AwaitInSync();
            await formation.AwaitEntries(Keys, "app1", "app2");
        }
    }

    [Fact]
    public async Task Nodes_with_different_counts_bootstrap_and_hold_early_writes_until_they_agree()
    {
        await using var formation = await StartFormation();
        foreach (var node in formation.Names)
        {
            await formation.Kill(node);
            formation.LoseDisk(node);
        }

        formation.Plan = With(1);
        await formation.Start("app1");
        var unrouted = await formation["app1"].Service.Read("k1", stale: true, TimeSpan.Zero, CancellationToken.None);
        var early = Task.WhenAll(Keys.Select(entry => formation.Put("app1", entry.Key, entry.Value)));
        formation.Plan = With(3);
        await formation.Start("app2");
        formation.Plan = With(4);
        await formation.Start("monitor1");
        await early;
        await formation.AwaitInSync();

        Assert.Equal(RefusalReason.NoPrimary, unrouted.Refusal?.Reason);
        Assert.Equal(3, formation.State.Views.Count);
        Assert.Equal(Keys.Values, await Task.WhenAll(Keys.Keys.Select(key => formation.Get("monitor1", key))));
    }

    private static FormationPlan With(int partitions) =>
        new FormationPlan().With($"failover.partitions = {partitions}");
}
