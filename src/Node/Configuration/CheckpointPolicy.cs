namespace Failover.Node.Configuration;

/// <summary>How much log a replica writes between snapshots (<c>failover.replication.snapshot-after</c>).</summary>
/// <remarks>
/// A restart replays the log since the last snapshot, and a snapshot rewrites all data. An interval in proportion to the data keeps both
/// costs linear. With a fixed interval, the bytes written during a bulk load grow with the square of its size.
/// </remarks>
/// <param name="Limit">The longest interval; null for <c>auto</c>, which has none.</param>
internal readonly record struct CheckpointPolicy(long? Limit)
{
    private const long AutoBytes = 64 << 20;
    private const long LargeEntryBytes = 32 << 10;
    private const long MinReclaimedBytes = 1 << 20;

    /// <summary>The log that any replica may pin, however little data it has.</summary>
    public long PinnedLogBytes => 2 * (Limit ?? AutoBytes);

    /// <param name="entryBytes">The mean size of the entries since the last snapshot. Large ones replay as fast as a snapshot loads.</param>
    public long IntervalFor(long dataBytes, long entryBytes = 0) =>
        Math.Clamp(
            dataBytes / 2,
            entryBytes < LargeEntryBytes ? (Limit ?? AutoBytes) / 4 : Limit ?? (PinnedLogBytes / 4 * 3),
            Limit ?? long.MaxValue
        );

    /// <summary>Whether enough data was deleted to replace a snapshot. Deletions write too little log to reach the interval.</summary>
    /// <remarks>Each such snapshot is at most half as large as the previous one, so together they cost less than the first.</remarks>
    public static bool IsOversized(long snapshotBytes, long dataBytes) =>
        snapshotBytes - dataBytes >= Math.Max(dataBytes, MinReclaimedBytes);
}
