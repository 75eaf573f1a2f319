namespace Failover.Storage;

/// <summary>Allocates large arrays under a heap limit.</summary>
/// <remarks>
/// The regions that a collection frees stay committed, and count against the limit. A large array cannot use them, so the runtime may
/// refuse it although half of the heap is free. An aggressive collection releases those regions.
/// </remarks>
internal static class LargeAllocation
{
    /// <param name="allocate">Must be safe to repeat.</param>
    /// <exception cref="OutOfMemoryException">The heap really is full.</exception>
    public static T Run<T>(Func<T> allocate)
    {
        try
        {
            return allocate();
        }
        catch (OutOfMemoryException)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            return allocate();
        }
    }
}
