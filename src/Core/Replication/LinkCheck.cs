namespace Failover.Core.Replication;

/// <summary>
/// A primary whose standbys have all timed out may be the one at fault. It asks its node to check the data links before it
/// continues alone, and steps down if only its own are broken.
/// </summary>
internal enum LinkCheck
{
    /// <summary>A standby responds, or none is in sync.</summary>
    None,

    /// <summary>The last standby is not evicted until the result arrives.</summary>
    Awaited,

    /// <summary><c>min-in-sync</c> retains the standby, so the check continues although no eviction waits for it.</summary>
    Repeated,
}
