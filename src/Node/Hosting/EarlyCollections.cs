using System.Runtime;
using System.Runtime.InteropServices;

namespace Failover.Node.Hosting;

/// <summary>
/// Starts an infrequent full garbage collection shortly before the runtime would, so that it runs in the background.
/// </summary>
/// <remarks>
/// The workstation collector's background thread exits after 20 idle seconds. .NET 10 then creates a new one, and falls back to
/// a blocking collection if the creator wakes up before the new thread has registered (dotnet/runtime#119383). That is common,
/// because the woken creator preempts the new thread. A creator with the policy SCHED_BATCH preempts no thread.
/// </remarks>
/// <param name="lastBackground">The index of the latest background collection, or 0.</param>
/// <param name="collectIfNearlyDue">Starts a background collection if most of the allocation budget is used.</param>
internal sealed partial class EarlyCollections(TimeProvider time, Func<long> lastBackground, Action collectIfNearlyDue)
{
    public const string ThreadName = "failover-gc";

    private const int BatchPolicy = 3; // SCHED_BATCH

    /// <summary>Until then the background thread is alive, and earlier collections would only cost CPU time.</summary>
    private static readonly TimeSpan ThreadIsAliveFor = TimeSpan.FromSeconds(17);

    /// <summary>Large objects use up their budget without causing collections of the young generations.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private static readonly AutoResetEvent Collected = new(initialState: false);
    private static int _started;

    private long _index;
    private long? _seenAt;

    /// <summary>Starts one background thread per process, if its runtime has the defect. .NET 11 does not.</summary>
    public static void Start(Version runtime)
    {
        if (
            OperatingSystem.IsLinux()
            && runtime.Major == 10
            && !GCSettings.IsServerGC
            && GCSettings.LatencyMode != GCLatencyMode.Batch
            && Interlocked.Exchange(ref _started, 1) == 0
        )
            new Thread(Run) { Name = ThreadName, IsBackground = true }.Start();
    }

    public void Check()
    {
        if (lastBackground() is var index && index != _index)
            (_index, _seenAt) = (index, time.GetTimestamp());
        if (_seenAt is not { } seen || time.GetElapsedTime(seen) >= ThreadIsAliveFor)
            collectIfNearlyDue();
    }

    private static void Run()
    {
        if (SetScheduler(0, BatchPolicy, priority: 0) != 0)
            return;
        var collections = new EarlyCollections(
            TimeProvider.System,
            () => GC.GetGCMemoryInfo(GCKind.Background).Index,
            () => GC.Collect(2, GCCollectionMode.Optimized, blocking: false)
        );
        Sentinel.Drop();
        while (true)
        {
            Collected.WaitOne(CheckInterval);
            try
            {
                // An application may have switched modes, and any collection would end its no-GC region.
                if (GCSettings.LatencyMode is GCLatencyMode.Interactive or GCLatencyMode.SustainedLowLatency)
                    collections.Check();
            }
            catch (OutOfMemoryException)
            {
                // The runtime has just collected all it could.
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "sched_setscheduler")]
    private static partial int SetScheduler(int thread, int policy, in int priority);

    /// <summary>Garbage whose finalizer signals the next collection.</summary>
    private sealed class Sentinel
    {
        ~Sentinel()
        {
            Collected.Set();
            Drop();
        }

        public static void Drop()
        {
            try
            {
                _ = new Sentinel();
            }
            catch (OutOfMemoryException)
            {
                // The periodic check remains.
            }
        }
    }
}
