using System.Globalization;
using Failover.Linearizability;
using Xunit.Abstractions;

namespace Failover.EndToEnd;

[Trait("Tier", "Slow")]
public sealed class RedisHistoryTests(ITestOutputHelper output)
{
    private static readonly int Kills = int.Parse(
        Environment.GetEnvironmentVariable("FAILOVER_KILLS") ?? "3",
        CultureInfo.InvariantCulture
    );

    [Fact]
    public async Task Transactions_scripts_and_expiry_are_linearizable_while_nodes_are_killed()
    {
        await using var formation = await LocalFormation.Start();
        await using var load = new RedisHistory([
            .. new[] { "app1", "app1", "app2", "app2", Entry }.Select(node => formation.Node(node).Redis),
        ]);
        for (var kill = 0; kill < Kills; kill++)
        {
            await load.More(1_000, Patience);
            var cluster = await formation.Whole(Patience);
            var victim = cluster.InSync().Single(node => (node == cluster.Primary()) == (kill % 3 != 2));
            formation.Kill(victim);
            await load.More(500, Patience);
            await formation.StartNode(victim);
        }

        await load.More(1_000, Patience);
        var history = await load.Stop();

        output.WriteLine(
            $"{Kills} kills, {history.Count} operations, {history.Count(o => o.ReturnedAt is null)} without a reply"
        );
        if (Checker.FindViolation(history) is { } key)
        {
            var group = history.Where(o => o.Key.Split('}')[0] == key.Split('}')[0]);
            Assert.Fail(
                $"No order explains:\n{string.Join('\n', group.Select(o => $"{o.InvokedAt}..{o.ReturnedAt} {string.Join(' ', o.Accesses)}"))}"
            );
        }
    }
}
