namespace Failover.Redis.Commands;

/// <summary>The four ways to give a deadline, named after the options of <c>SET</c>.</summary>
internal enum TimeUnit
{
    None,
    Ex,
    Px,
    ExAt,
    PxAt,
}

internal static class Expiry
{
    /// <summary>A deadline that has passed already.</summary>
    public const long Past = -1;

    /// <summary>Clients say "never" with the largest number they have.</summary>
    private const long MaxMilliseconds = 29_000 * 365 * TimeSpan.MillisecondsPerDay;

    public static TimeUnit UnitOf(Bytes word) =>
        word.Is("EX"u8) ? TimeUnit.Ex
        : word.Is("PX"u8) ? TimeUnit.Px
        : word.Is("EXAT"u8) ? TimeUnit.ExAt
        : word.Is("PXAT"u8) ? TimeUnit.PxAt
        : TimeUnit.None;

    /// <returns>An instant of the replicated clock, or <see cref="Past"/>.</returns>
    public static long Deadline(
        this Context context,
        Bytes time,
        TimeUnit unit,
        string command,
        bool mustBePositive = true
    )
    {
        var now = context.UnixMilliseconds;
        var given = (Int128)time.ToNumber() * (unit is TimeUnit.Ex or TimeUnit.ExAt ? 1000 : 1);
        var end = unit is TimeUnit.ExAt or TimeUnit.PxAt ? given : given + now;
        if (given < (mustBePositive ? 1 : long.MinValue) || end > long.MaxValue)
            throw new ErrorReplyException($"ERR invalid expire time in '{command}' command");
        return end <= now
            ? Past
            : context.Keys.Now + (Math.Min((long)end - now, MaxMilliseconds) * TimeSpan.TicksPerMillisecond);
    }

    public static void Expire(this Context context, in Item item, long deadline)
    {
        if (deadline == Past)
        {
            context.Keys.Delete(item.Key);
            return;
        }

        context.Keys.SetDeadline(item, deadline);
        context.Keys.Notify(KeyEvents.Generic, deadline == 0 ? "persist" : "expire", item.Key);
    }
}
