using System.Runtime;
using Failover.Testing;

namespace Failover.MultiNode;

public sealed class GarbageCollectionSpecs
{
    [Fact]
    public async Task An_embedded_node_leaves_the_latency_mode_of_its_application_alone()
    {
        await using var formation = await TestFormation.StartAsync(new TestFormationOptions { DataNodes = 1 });

        Assert.Equal(GCLatencyMode.Interactive, GCSettings.LatencyMode);
    }
}
