namespace Failover.Core.Store;

/// <summary>Whether a change to a key begins its time to live anew, or lets it go on. The time itself says so, by its last digits.</summary>
/// <remarks>
/// Otherwise each change would add the milliseconds that it takes, and a key that is changed without a pause would never go. Releases that
/// do not know the mark take it for what is left of the time, which is true to the millisecond. A kind of record for it could not be
/// written before every node reads it, and a site cannot ask what the nodes of the other one read.
/// </remarks>
internal static class TimeToLive
{
    private const long Unit = TimeSpan.TicksPerMillisecond;

    /// <summary>The time goes on.</summary>
    /// <param name="left">The rest of it; zero: the key stays until it is deleted.</param>
    public static TimeSpan KeepTtl(TimeSpan left) =>
        left <= TimeSpan.Zero ? left : new TimeSpan((left.Ticks / Unit * Unit) + Unit - 1);

    public static bool KeepsTtl(TimeSpan ttl) => ttl.Ticks % Unit == Unit - 1;

    /// <summary>The time begins with the change. A time that was calculated may end like the mark by chance, and goes through here.</summary>
    public static TimeSpan Reset(TimeSpan ttl) => KeepsTtl(ttl) ? new TimeSpan(ttl.Ticks + 1) : ttl;
}
