namespace Failover.Storage;

/// <summary>How a partition's log uses the disk.</summary>
/// <param name="SegmentBytes">The size of a log segment. Segments are preallocated, and deleted as a whole.</param>
/// <param name="GroupBytes">The size at which a group is committed even though more is queued.</param>
internal sealed record StorageOptions(int SegmentBytes = 16 << 20, int GroupBytes = 1 << 20);
