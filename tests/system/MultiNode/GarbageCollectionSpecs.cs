using System.Runtime;
using Failover.Testing;

namespace Failover.MultiNode;

/// <summary>The latency mode belongs to the process, so no other node may start meanwhile.</summary>
[CollectionDefinition(nameof(GarbageCollectionSpecs), DisableParallelization = true)]
[Collection(nameof(GarbageCollectionSpecs))]
public sealed class GarbageCollectionSpecs : IDisposable
{
    private readonly GCLatencyMode _original = GCSettings.LatencyMode;

    [Theory]
    [InlineData(GCLatencyMode.Interactive, GCLatencyMode.SustainedLowLatency)]
    [InlineData(GCLatencyMode.Batch, GCLatencyMode.Batch)]
    public async Task A_data_node_avoids_blocking_collections_unless_the_application_chose_a_mode(
        GCLatencyMode before,
        GCLatencyMode expected
    )
    {
        GCSettings.LatencyMode = before;

        await using var formation = await TestFormation.StartAsync(new TestFormationOptions { DataNodes = 1 });

        Assert.Equal(expected, GCSettings.LatencyMode);
    }

    public void Dispose() => GCSettings.LatencyMode = _original;
}
