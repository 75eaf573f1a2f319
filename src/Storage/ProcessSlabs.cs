using System.Diagnostics;
using System.Runtime.InteropServices;
using Failover.Core.Store.Pages;

namespace Failover.Storage;

/// <summary>Takes slabs from the pinned object heap, so that <c>DOTNET_GCHeapHardLimit</c> covers the data too.</summary>
/// <param name="usesHugePages">
/// Linux frees a killed process's memory before it closes its sockets, which delays a failover by about 90 ms per GB with 4 KiB pages,
/// and by a tenth of that with huge ones.
/// </param>
internal sealed partial class ProcessSlabs(bool usesHugePages) : ISlabSource
{
    /// <summary>Free pages return to the system after one to two intervals.</summary>
    public static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(1);

    private const int DontNeedAdvice = 4;
    private const int CollapseAdvice = 25;
    private const int HugePageBytes = 2 << 20;

    private readonly bool _collapses = usesHugePages && AreHugePagesEnabled();

    public byte[] Allocate(int length) =>
        LargeAllocation.Run(() => GC.AllocateUninitializedArray<byte>(length, pinned: true));

    /// <remarks>On other systems, memory returns when a whole slab is free and has been collected.</remarks>
    public void Discard(ArraySegment<byte> part)
    {
        if (!OperatingSystem.IsLinux())
            return;
        var (address, size) = (
            Marshal.UnsafeAddrOfPinnedArrayElement(part.Array!, part.Offset),
            Environment.SystemPageSize
        );
        var (start, end) = ((address + size - 1) & -size, (address + part.Count) & -size);
        if (start < end)
            _ = Advise(start, end - start, DontNeedAdvice);
        GC.KeepAlive(part.Array);
    }

    /// <remarks>
    /// Slabs are not aligned, so each takes the huge page in which it begins. MADV_HUGEPAGE would miss that one, because the garbage
    /// collector commits it in two steps. A kernel before Linux 6.1 refuses MADV_COLLAPSE, and the pages stay as they are.
    /// </remarks>
    public void Collapse(byte[] slab)
    {
        var start = Marshal.UnsafeAddrOfPinnedArrayElement(slab, 0) & -HugePageBytes;
        for (var page = start; _collapses && page < start + slab.Length; page += HugePageBytes)
        {
            var started = Stopwatch.GetTimestamp();
            _ = Advise(page, HugePageBytes, CollapseAdvice);
            // Copying a page blocks page faults in other threads, so give them at least as much time.
            if (Stopwatch.GetElapsedTime(started) is { TotalMicroseconds: > 100 } copying)
                Thread.Sleep((int)Math.Ceiling(copying.TotalMilliseconds));
        }

        GC.KeepAlive(slab);
    }

    public void Defer(Action free) => ThreadPool.UnsafeQueueUserWorkItem(run => run(), free, preferLocal: false);

    /// <summary>MADV_COLLAPSE would override the administrator's choice.</summary>
    private static bool AreHugePagesEnabled()
    {
        try
        {
            return OperatingSystem.IsLinux()
                && !File.ReadAllText("/sys/kernel/mm/transparent_hugepage/enabled")
                    .Contains("[never]", StringComparison.Ordinal);
        }
        catch (Exception missing) when (missing is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nint address, nint length, int advice);
}
