using System.Globalization;
using System.Runtime;
using Failover.Node.Hosting;
using Microsoft.Extensions.Logging.Testing;

namespace Failover.Node.Tests.Hosting;

/// <summary>The heap and the latency mode belong to the process, so no other test may run meanwhile.</summary>
[CollectionDefinition(nameof(HeapCompactionTests), DisableParallelization = true)]
[Collection(nameof(HeapCompactionTests))]
public sealed class HeapCompactionTests : IDisposable
{
    private const long MiB = 1 << 20;

    private readonly GCLatencyMode _original = GCSettings.LatencyMode;

    [Fact]
    public void A_heap_that_grows_around_the_same_live_data_is_compacted_beyond_its_limit()
    {
        var compaction = new HeapCompaction(factor: 3);
        const long live = 100 * MiB;
        const long limit = (3 * live) + HeapCompaction.SlackBytes;

        Assert.False(compaction.IsDue(limit, limit - live));
        Assert.True(compaction.IsDue(limit + 1, limit + 1 - live));
    }

    [Fact]
    public void A_large_deletion_causes_no_compaction()
    {
        var compaction = new HeapCompaction(factor: 3);

        Assert.False(compaction.IsDue(1200 * MiB, freeBytes: 200 * MiB));
        Assert.False(compaction.IsDue(1200 * MiB, freeBytes: 1190 * MiB));
    }

    [Fact]
    public void A_compaction_forgets_the_earlier_peak()
    {
        var compaction = new HeapCompaction(factor: 3);
        compaction.IsDue(1000 * MiB, freeBytes: 0);

        Assert.True(compaction.IsDue(4000 * MiB, freeBytes: 3990 * MiB));
        Assert.True(compaction.IsDue(100 * MiB, freeBytes: 90 * MiB));
    }

    [Theory]
    [InlineData(GCLatencyMode.Interactive)]
    [InlineData(GCLatencyMode.SustainedLowLatency)]
    public void Regions_that_a_few_small_objects_keep_in_use_are_reclaimed(GCLatencyMode modeOfApplication)
    {
        GCSettings.LatencyMode = modeOfApplication;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: true);
        // With this factor, only the slack may be free, whatever earlier tests have left on the heap.
        var (compaction, log) = (new HeapCompaction(factor: 1), new FakeLogger());
        compaction.Start(log);
        List<object> survivors = [];

        for (var round = 0; round < 40 && log.Collector.Count == 0; round++)
        {
            AgeBuffersAmong(survivors);
            CollectInBackground();
        }

        Assert.NotEqual(0, log.Collector.Count);
        Assert.InRange(Logged("Before") - Logged("After"), HeapCompaction.SlackBytes / MiB / 2, long.MaxValue);
        GC.KeepAlive(compaction);
        GC.KeepAlive(survivors);

        long Logged(string name) =>
            long.Parse(log.Collector.GetSnapshot()[0].GetStructuredStateValue(name)!, CultureInfo.InvariantCulture);
    }

    public void Dispose() => GCSettings.LatencyMode = _original;

    /// <summary>Like the pieces of a log, the buffers die after they have reached the old generation.</summary>
    private static void AgeBuffersAmong(List<object> survivors)
    {
        List<byte[]> buffers = [];
        for (var i = 0; i < 256; i++)
        {
            buffers.Add(new byte[32 << 10]);
            survivors.Add(new object());
        }

        GC.Collect(1);
        GC.Collect(1);
        buffers.Clear();
    }

    private static void CollectInBackground()
    {
        var before = LastFull();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        Assert.True(SpinWait.SpinUntil(() => LastFull() != before, TimeSpan.FromMinutes(1)));
        GC.WaitForPendingFinalizers();

        // The runtime sometimes blocks instead.
        static long LastFull() =>
            Math.Max(GC.GetGCMemoryInfo(GCKind.Background).Index, GC.GetGCMemoryInfo(GCKind.FullBlocking).Index);
    }
}
