using System.Net;

namespace Failover.EndToEnd;

[Trait("Tier", "Slow")]
public sealed class LoadingTests
{
    private const string HeapLimit = "DOTNET_GCHeapHardLimit";

    [Fact]
    [Trait("Suite", "Full")]
    public async Task A_node_with_too_little_memory_for_its_data_says_how_much_it_needs_and_loses_nothing()
    {
        await using var formation = await LocalFormation.Start();
        const string node = "app2";
        using (var client = await Connect())
        {
            for (var i = 0; i < 150; i++)
                Assert.Equal("+OK", client.Ask("SET", $"k{i}", new string('v', 1_000_000)));
        }

        await formation.StopNode(node);
        Environment.SetEnvironmentVariable(HeapLimit, $"0x{96 << 20:x}");
        var refused = await formation.Run("start", node);
        Environment.SetEnvironmentVariable(HeapLimit, null);

        Assert.Equal(1, refused.ExitCode);
        Assert.Matches(
            "error: .* does not fit into this process's 96 MiB of heap. The node needs about [23][0-9][0-9] MiB",
            formation.LogOf(node)
        );
        Assert.DoesNotContain("Exception", formation.LogOf(node), StringComparison.Ordinal);
        await formation.StartNode(node);
        using var again = await Connect();
        Assert.Equal(":150", again.Ask(["EXISTS", .. Enumerable.Range(0, 150).Select(i => $"k{i}")]));

        Task<RedisConversation> Connect() => RedisConversation.With(IPEndPoint.Parse(formation.Node(node).Redis));
    }
}
