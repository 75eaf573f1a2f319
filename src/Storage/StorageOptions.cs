using Failover.Core.Store.Pages;

namespace Failover.Storage;

/// <summary>How a node's log uses the disk.</summary>
/// <param name="SegmentBytes">The size of a log segment. Segments are deleted as a whole.</param>
/// <param name="GroupBytes">The size at which a group is committed even though more is queued.</param>
/// <param name="LogBytes">
/// A replica that needs more than this much of the shared log is checkpointed, so that old segments can be deleted.
/// Replicas with large snapshots may need more: see <see cref="NodeFiles.TakeLaggards"/>.
/// </param>
internal sealed record StorageOptions(int SegmentBytes = 16 << 20, int GroupBytes = 1 << 20, long LogBytes = 128 << 20)
{
    /// <summary>Measures how long obsolete segments have been kept.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Where recovered data is loaded. Null allocates ordinary arrays.</summary>
    public PagePool? Pages { get; init; }

    /// <summary>Follows the recovery at start-up, and limits its memory.</summary>
    public LoadProgress? Loading { get; init; }

    /// <inheritdoc cref="NodeDirectory.LogEnd"/>
    public LogEnd? ExpectedEnd { get; init; }
}
