namespace Failover.Core.Store;

/// <summary>Encodes whether a write resets a key's TTL or keeps it. A marker in the TTL's sub-millisecond ticks means keep.</summary>
/// <remarks>
/// Otherwise each write would extend the TTL by its own latency, and a key that is written continuously would never expire. The marker is
/// in the value, not a record kind, so a reader that ignores it gets the remaining TTL, accurate to the millisecond.
/// </remarks>
internal static class TimeToLive
{
    private const long Unit = TimeSpan.TicksPerMillisecond;

    /// <summary>Marks a TTL so that the write keeps the key's deadline.</summary>
    /// <param name="left">The remaining TTL; zero if the key never expires.</param>
    public static TimeSpan KeepTtl(TimeSpan left) =>
        left <= TimeSpan.Zero ? left : new TimeSpan((left.Ticks / Unit * Unit) + Unit - 1);

    public static bool KeepsTtl(TimeSpan ttl) => ttl.Ticks % Unit == Unit - 1;

    /// <summary>A TTL that starts with the write. A computed TTL must pass through here, because it may match the marker by chance.</summary>
    public static TimeSpan Reset(TimeSpan ttl) => KeepsTtl(ttl) ? new TimeSpan(ttl.Ticks + 1) : ttl;
}
