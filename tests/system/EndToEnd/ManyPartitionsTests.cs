using System.Net;
using Failover.Core.Store;
using Failover.EndToEnd.Outages;

namespace Failover.EndToEnd;

[Trait("Tier", "Slow")]
public sealed class ManyPartitionsTests
{
    private const int Count = 1024;

    private static readonly string[] Keys =
    [
        .. Enumerable.Range(0, Count * 20).Select(i => $"key-{i}").DistinctBy(key => HashSlot.PartitionOf(key, Count)),
    ];

    [Fact]
    [Trait("Suite", "Full")]
    public async Task All_partitions_survive_a_kill_and_messages_count_them()
    {
        await using var formation = await LocalFormation.Start("--partitions", $"{Count}");
        await formation.Until(Entry, c => c.AllServe(copies: 2), "all in sync", MaxWait);
        (await formation.Run("rebalance", "--timeout", "50")).Succeeded();
        Assert.Equal(Count, Keys.Length);
        await WriteAll(formation, HttpStatusCode.Created);

        formation.Kill("app1");

        await WriteAll(formation, HttpStatusCode.OK);
        await formation.StartNode("app1");
        await formation.Until(Entry, c => c.AllServe(copies: 2), "app1 in sync again", MaxWait);
        var status = (await formation.Run("status")).Succeeded().Output;
        Assert.Contains("(1024)", status, StringComparison.Ordinal);
        Assert.InRange(status.Split('\n').Length, 1, 20);
        Assert.Contains(
            "more partitions)",
            (await formation.Run("history")).Succeeded().Output,
            StringComparison.Ordinal
        );
        Assert.InRange(formation.LogOf("app2").Split('\n').Length, 1, Count / 2);
        var rebalanced = (await formation.Run("rebalance", "--timeout", "50")).Succeeded().Output;
        Assert.Equal("app1 took over 512 partitions", rebalanced.Trim());
    }

    [Fact]
    public async Task One_command_ends_the_recovery_wait_of_all_partitions()
    {
        await using var formation = await LocalFormation.Start(
            "--partitions",
            "64",
            "--set",
            "failover.monitor.recovery-wait=1h"
        );
        await formation.Until(Entry, c => c.AllServe(copies: 2), "all in sync", MaxWait);
        await formation.CutPower("app1", "app2");
        await formation.StartNode("app2");
        await formation.Until(
            Entry,
            c =>
                c.List("outages") is [var only]
                && only.GetProperty("cause").ValueEquals("recovery-wait")
                && only.List("partitions").Length == 64,
            "all wait for app1",
            MaxWait
        );

        var done = (await formation.Run("failover")).Succeeded().Output;

        Assert.Equal("app2 took over 64 partitions", done.Trim());
        await formation.Until(Entry, c => c.AllServe(copies: 1), "all serve", MaxWait);
    }

    private static Task WriteAll(LocalFormation formation, HttpStatusCode expected) =>
        Parallel.ForEachAsync(Keys, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (key, _) =>
            Assert.Equal(expected, await formation.Put(key, "value"))
        );
}
