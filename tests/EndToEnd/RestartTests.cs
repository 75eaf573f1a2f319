namespace Failover.EndToEnd;

[Collection(UsualFormation.Name)]
[Trait("Tier", "Slow")]
public sealed class RestartTests(UsualFormation usual)
{
    [Fact]
    public async Task Killing_all_processes_at_once_loses_nothing_and_a_second_up_goes_on_with_the_same_formation()
    {
        var (formation, before) = await usual.Whole();
        await using (var writer = new SteadyWriter(formation.Node(Entry).Http))
        {
            await writer.More(100, Patience);
            foreach (var node in formation.Nodes)
                formation.Kill(node.Name);
            await writer.Stop();
            await formation.Up();
            var after = await formation.Until(Entry, c => c.InSync().Length == 2, "both in sync", Patience);
            Assert.Equal(before.GetProperty("formation").GetString(), after.GetProperty("formation").GetString());
            Assert.Empty(writer.MissingFrom(await formation.StateOf("app1")));
            Assert.Empty(writer.MissingFrom(await formation.StateOf("app2")));
        }
    }

    [Fact]
    public async Task A_primary_that_leaves_the_cluster_hands_over_without_a_failed_write_ends_and_can_be_started_again()
    {
        var (formation, before) = await usual.Whole();
        var primary = before.Primary()!;
        await using var writer = new SteadyWriter(formation.Node(Entry).Http);
        await writer.More(20, Patience);
        using var process = System.Diagnostics.Process.GetProcessById(formation.Node(primary).Pid!.Value);

        (await formation.Run("cluster", "leave", primary)).Succeeded();
        await process.WaitForExitAsync().WaitAsync(Patience);
        await writer.FirstAfter(before.Epoch(), Patience);
        await formation.StartNode(primary);
        await formation.Until(Entry, c => c.InSync().Length == 2, $"{primary} in sync again", Patience);
        await writer.Stop();

        Assert.Equal(0, writer.Failures);
        Assert.Contains("has left the cluster as requested", formation.LogOf(primary), StringComparison.Ordinal);
        Assert.Equal(
            "switchover",
            Assert.Single(await formation.MovesAfter(before.Epoch())).GetProperty("kind").GetString()
        );
        Assert.Empty(writer.MissingFrom(await formation.StateOf(primary)));
    }
}
