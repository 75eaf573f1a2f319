using System.Net.Http.Json;
using System.Text.Json;

namespace Failover.EndToEnd.Outages;

/// <summary>The simulator covers the decisions. This covers the measurements of real processes, and what operators see.</summary>
[Trait("Tier", "Slow")]
public sealed class SlowNodeTests
{
    [StraceTheory]
    [InlineData(true, Shortage.DiskSpeed)]
    [InlineData(false, Shortage.Processor)]
    public async Task One_slow_node_of_three_leaves_the_write_path_and_is_named(bool isPrimary, string shortage)
    {
        await using var formation = await LocalFormation.Start("--nodes", "3");
        var before = await formation.Until(Entry, c => c.InSync().Length == 3 && c.Serves(), "all in sync", MaxWait);
        var slow = formation.Node(before.InSync().First(node => (node == before.Primary()) == isPrimary));
        var http = formation.Node(Entry).Http;
        await using var writer = new SteadyWriter(http);
        await writer.More(20, MaxWait);

        await using (await Shortage.Begin(shortage, slow.Pid!.Value))
        {
            await formation.Until(
                Entry,
                c => !c.InSync().Contains(slow.Name) && c.NamesAsSlow(slow.Name),
                "the slow node is out of the in-sync set, with an alarm",
                MaxWait
            );
            await writer.More(100, MaxWait);

            var history = await formation.Http.GetFromJsonAsync<JsonElement>($"{http}/history");
            var events = history
                .GetProperty("events")
                .EnumerateArray()
                .ToLookup(e => e.GetProperty("kind").GetString());
            var entry = Assert.Single(events["node-slow"]);
            Assert.Equal(slow.Name, entry.GetProperty("to").GetString());
            Assert.Contains("its peers", entry.GetProperty("evidence")[0].GetString());
            Assert.Contains(
                $"failover_node_slow{{node=\"{slow.Name}\"}} 1",
                await formation.Http.GetStringAsync($"{http}/metrics")
            );
        }

        await writer.Stop();
        Assert.Equal(0, writer.Failures);
        Assert.Empty(
            writer.MissingFrom(await formation.StateOf((await formation.ClusterFrom(Entry))!.Value.Primary()!))
        );
    }
}
