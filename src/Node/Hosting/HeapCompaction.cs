using System.Diagnostics;
using System.Runtime;
using System.Runtime.InteropServices;

namespace Failover.Node.Hosting;

/// <summary>Replaces the runtime's rule for compacting the heap, which stops all threads, with one that ignores deletions.</summary>
/// <remarks>
/// The runtime compacts once two thirds of the old generation are free, so a large deletion would stop every replica at once.
/// <see cref="GCLatencyMode.SustainedLowLatency"/> disables that rule. But then a few long-lived objects keep the regions of
/// short-lived buffers in use, and the heap grows until memory runs out. This rule compares the size with the peak of the live data.
/// </remarks>
/// <param name="factor">The size that the old generation may reach, as a multiple of that peak.</param>
internal sealed partial class HeapCompaction(double factor)
{
    /// <summary>Without it, a small heap would be compacted for little gain.</summary>
    public const long SlackBytes = 16 << 20;

    private const int PinnedHeap = 4;

    private ILogger? _log;
    private long _peakLive;

    /// <summary>Replicas fragment at similar rates, and the random factor keeps them from pausing together.</summary>
    public static HeapCompaction OfProcess { get; } = new(factor: 3 + (Random.Shared.NextDouble() / 2));

    /// <summary>
    /// Leaves the default latency mode, and checks the heap after each full collection while this object lives.
    /// A later call replaces the logger.
    /// </summary>
    public void Start(ILogger log)
    {
        if (GCSettings.LatencyMode == GCLatencyMode.Interactive)
            GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        if (Interlocked.Exchange(ref _log, log) is null)
            _ = new Watcher(this);
    }

    /// <summary>Takes the old generation's size and free space after a full collection.</summary>
    /// <param name="pinnedBytes">The size of the pages. A node with much data takes longer to compact, and tolerates more free space.</param>
    /// <returns>Whether to compact now. If so, a new peak begins.</returns>
    public bool IsDue(long sizeBytes, long freeBytes, long pinnedBytes = 0)
    {
        _peakLive = Math.Max(_peakLive, sizeBytes - freeBytes);
        if (sizeBytes <= SlackBytes + (pinnedBytes / 2) + (factor * _peakLive))
            return false;
        _peakLive = 0;
        return true;
    }

    /// <summary>Large objects are left out, because the runtime does not move them.</summary>
    private static GCGenerationInfo OldGeneration() => AfterFullCollection(GC.MaxGeneration);

    private static GCGenerationInfo AfterFullCollection(int generation)
    {
        var (background, blocking) = (GC.GetGCMemoryInfo(GCKind.Background), GC.GetGCMemoryInfo(GCKind.FullBlocking));
        return (background.Index > blocking.Index ? background : blocking).GenerationInfo[generation];
    }

    private void Check()
    {
        // In other modes the runtime's own rule applies.
        if (GCSettings.LatencyMode != GCLatencyMode.SustainedLowLatency)
            return;
        var before = OldGeneration();
        if (
            !IsDue(
                before.SizeAfterBytes,
                before.FragmentationAfterBytes,
                AfterFullCollection(PinnedHeap).SizeAfterBytes
            )
        )
            return;
        var start = Stopwatch.GetTimestamp();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: true);
        var milliseconds = (long)Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        LogCompacted(_log!, before.SizeAfterBytes >> 20, OldGeneration().SizeAfterBytes >> 20, milliseconds);
    }

    [LoggerMessage(
        1,
        LogLevel.Information,
        "Compacted a fragmented heap from {Before} to {After} MiB in {Milliseconds} ms"
    )]
    private static partial void LogCompacted(ILogger log, long before, long after, long milliseconds);

    /// <summary>Garbage that ages into the old generation, so that each full collection runs its finalizer.</summary>
    private sealed class Watcher(HeapCompaction owner)
    {
        /// <summary>A <see cref="WeakReference"/> would be finalized together with this object.</summary>
        private WeakGCHandle<HeapCompaction> _owner = new(owner);

        ~Watcher()
        {
            try
            {
                if (!_owner.TryGetTarget(out var compaction))
                {
                    _owner.Dispose();
                    return;
                }

                GC.ReRegisterForFinalize(this);
                compaction.Check();
            }
            catch (Exception failed) when (failed is OutOfMemoryException or AggregateException)
            {
                // The runtime compacts by itself when memory runs out, and a stopped host's logger may throw.
            }
        }
    }
}
