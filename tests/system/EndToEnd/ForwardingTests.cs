using Failover.EndToEnd.Queues;

namespace Failover.EndToEnd;

/// <summary>Writes that reach a node other than their partition's primary.</summary>
[Trait("Tier", "Slow")]
public sealed class ForwardingTests
{
    private const int Partitions = 4;

    [Fact]
    public async Task Every_node_forwards_writes_once_also_after_a_peer_has_restarted()
    {
        await using var formation = await LocalFormation.Start("--partitions", $"{Partitions}");
        var count = 0;
        await IncrementThroughEveryNode();

        // The other data node has been sending on the connection that this one dialed.
        formation.Kill("app1");
        await formation.StartNode("app1");

        await IncrementThroughEveryNode();

        async Task IncrementThroughEveryNode()
        {
            await formation.Until(
                Entry,
                c => Enumerable.Range(0, Partitions).All(p => c.Serves(p) && c.InSync(p).Length == 2),
                "all partitions in sync",
                MaxWait
            );
            foreach (var node in formation.Nodes)
            {
                using var client = await Collections.Connect(formation, node.Name);
                count++;
                for (var key = 0; key < 32; key++)
                    Assert.Equal($":{count}", client.Ask("INCR", $"key{key}"));
            }
        }
    }
}
