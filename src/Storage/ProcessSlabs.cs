using System.Runtime.InteropServices;
using Failover.Core.Store.Pages;

namespace Failover.Storage;

/// <summary>Takes slabs from the pinned object heap, so that <c>DOTNET_GCHeapHardLimit</c> covers the data too.</summary>
internal sealed partial class ProcessSlabs : ISlabSource
{
    /// <summary>Free pages return to the system after one to two intervals.</summary>
    public static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(1);

    private const int DontNeed = 4;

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
            _ = Advise(start, end - start, DontNeed);
        GC.KeepAlive(part.Array);
    }

    public void Defer(Action free) => ThreadPool.UnsafeQueueUserWorkItem(run => run(), free, preferLocal: false);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nint address, nint length, int advice);
}
