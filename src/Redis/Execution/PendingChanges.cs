using Failover.Core.Memory;
using Failover.Redis.Commands;

namespace Failover.Redis.Execution;

/// <summary>The changes of a script or transaction that is running on a worker thread. Only that thread may call it.</summary>
/// <remarks>
/// Each partition has such a thread, so those with large changes take turns. The changes are a second version of the data until they
/// are applied, and count as a snapshot.
/// </remarks>
internal sealed class PendingChanges(RedisLimits limits)
{
    private const long SmallBytes = 256 << 10;

    private long _counted;

    /// <summary>Blocks while another partition has large changes.</summary>
    public void Grow(long totalBytes)
    {
        if (totalBytes <= Math.Max(SmallBytes, _counted))
            return;
        if (_counted == 0)
            limits.LargeChanges.Enter();
        limits.Memory.Add(MemoryUse.Snapshots, totalBytes - _counted);
        _counted = totalBytes;
    }

    public void Release()
    {
        if (_counted == 0)
            return;
        limits.Memory.Add(MemoryUse.Snapshots, -_counted);
        _counted = 0;
        limits.LargeChanges.Exit();
    }
}
