using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Failover.Node.Hosting;

/// <summary>
/// Backs the heap with transparent huge pages, to keep failover fast. Linux frees a killed process's memory before it
/// closes its sockets, which delays detection by about 90 ms per GB with 4 KiB pages, and a tenth of that with huge ones.
/// Writes also get faster, because they miss the TLB less often.
/// </summary>
/// <remarks>
/// MADV_HUGEPAGE does not help: the garbage collector commits memory in steps smaller than a huge page. MADV_COLLAPSE
/// (Linux 6.1) converts memory that is already in use. Where the kernel refuses it, the pages stay as they are.
/// </remarks>
internal static partial class HugePages
{
    private const int Collapse = 25;
    private const long PageBytes = 2 << 20;
    private const long MinHeapBytes = 32 << 20;
    private const long GrowthBytes = 16 << 20;

    /// <summary>The collector also releases and commits memory while the heap's size stays the same.</summary>
    private const int MaxSkippedChecks = 10;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static int _started;

    /// <summary>Starts one background thread per process, however often it is called.</summary>
    public static void Start()
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess && Interlocked.Exchange(ref _started, 1) == 0)
            new Thread(Run) { Name = "failover-pages", IsBackground = true }.Start();
    }

    /// <summary>The aligned huge pages within the private, writable, anonymous mappings of <c>/proc/PID/maps</c>.</summary>
    public static IEnumerable<long> Candidates(IEnumerable<string> maps)
    {
        foreach (var line in maps)
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is not [var range, "rw-p", _, _, "0"])
                continue;
            var bounds = Array.ConvertAll(range.Split('-'), hex =>
                long.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture)
            );
            for (var page = (bounds[0] + PageBytes - 1) & -PageBytes; page + PageBytes <= bounds[1]; page += PageBytes)
                yield return page;
        }
    }

    private static void Run()
    {
        var (collapsed, skipped, collections) = (0L, 0, 0);
        while (true)
        {
            Thread.Sleep(CheckInterval);
            try
            {
                // The heap's size is that of the last collection, and an idle node has few.
                if (GC.CollectionCount(0) == collections)
                    continue;
                var heap = GC.GetGCMemoryInfo().TotalCommittedBytes;
                if (heap < MinHeapBytes || (Math.Abs(heap - collapsed) < GrowthBytes && ++skipped < MaxSkippedChecks))
                    continue;
                (collapsed, skipped, collections) = (heap, 0, GC.CollectionCount(0));
                // MADV_COLLAPSE would override the administrator's choice.
                if (
                    !File.ReadAllText("/sys/kernel/mm/transparent_hugepage/enabled")
                        .Contains("[never]", StringComparison.Ordinal)
                )
                    CollapseAll();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or OutOfMemoryException)
            {
                // The kernel has no huge pages, or a resource is exhausted. Neither may take the node down.
            }
        }
    }

    private static void CollapseAll()
    {
        var resident = new byte[PageBytes / Environment.SystemPageSize];
        foreach (var page in Candidates(File.ReadAllLines("/proc/self/maps")))
        {
            // Collapsing a sparsely used range, such as a stack, would waste memory.
            if (GetResidency(page, PageBytes, resident) != 0 || resident.AsSpan().Count((byte)0) > resident.Length / 8)
                continue;
            var started = Stopwatch.GetTimestamp();
            _ = Advise(page, PageBytes, Collapse);
            // Copying a page blocks page faults in other threads, so give them at least as much time.
            if (Stopwatch.GetElapsedTime(started) is { TotalMicroseconds: > 100 } copying)
                Thread.Sleep((int)Math.Ceiling(copying.TotalMilliseconds));
        }
    }

    [LibraryImport("libc", EntryPoint = "mincore")]
    private static partial int GetResidency(long address, long length, Span<byte> resident);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(long address, long length, int advice);
}
