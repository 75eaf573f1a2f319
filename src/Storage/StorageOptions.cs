namespace Failover.Storage;

/// <summary>How a partition's log uses the disk.</summary>
/// <param name="SegmentBytes">
/// The size of one file of the log. It is reserved when the file is created, which takes some milliseconds. Only whole
/// files are deleted.
/// </param>
/// <param name="GroupBytes">How much goes into one write and one <c>fdatasync</c> when more is waiting.</param>
internal sealed record StorageOptions(int SegmentBytes = 16 << 20, int GroupBytes = 1 << 20);
