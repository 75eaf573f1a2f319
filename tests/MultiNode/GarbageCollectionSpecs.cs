using System.Runtime;
using Failover.Node.Hosting;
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

    [Fact]
    public async Task Only_on_dotnet_10_do_full_collections_start_from_a_thread_that_preempts_no_other()
    {
        await using var formation = await TestFormation.StartAsync(new TestFormationOptions { DataNodes = 1 });
        Assert.Empty(Policies());

        EarlyCollections.Start(new Version(10, 0));

        const string batch = "3";
        Assert.True(SpinWait.SpinUntil(() => Policies() is [batch], TimeSpan.FromSeconds(30)));

        // The policy is field 41 of a thread's stat; the first two end with its name.
        static string[] Policies() =>
            [
                .. Directory
                    .GetDirectories("/proc/self/task")
                    .Select(StatOf)
                    .Where(stat => stat.Contains($"({EarlyCollections.ThreadName})", StringComparison.Ordinal))
                    .Select(stat => stat.Split(") ")[1].Split(' ')[41 - 3]),
            ];

        static string StatOf(string thread)
        {
            try
            {
                return File.ReadAllText($"{thread}/stat");
            }
            catch (IOException)
            {
                return "exited";
            }
        }
    }

    public void Dispose() => GCSettings.LatencyMode = _original;
}
