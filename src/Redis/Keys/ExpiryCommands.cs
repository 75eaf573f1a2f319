using Failover.Redis.Commands;

namespace Failover.Redis.Keys;

internal static class ExpiryCommands
{
    public static readonly CommandSpec[] All =
    [
        new("EXPIRE", -3, Traits.Removes, (c, a) => Expire(c, a, TimeUnit.Ex, "expire")),
        new("PEXPIRE", -3, Traits.Removes, (c, a) => Expire(c, a, TimeUnit.Px, "pexpire")),
        new("EXPIREAT", -3, Traits.Removes, (c, a) => Expire(c, a, TimeUnit.ExAt, "expireat")),
        new("PEXPIREAT", -3, Traits.Removes, (c, a) => Expire(c, a, TimeUnit.PxAt, "pexpireat")),
        new("PERSIST", 2, Traits.Removes, Persist),
        new("TTL", 2, Traits.Key, (c, a) => Report(c.Find(a[0]), -c.Keys.Now, TimeSpan.TicksPerSecond)),
        new("PTTL", 2, Traits.Key, (c, a) => Report(c.Find(a[0]), -c.Keys.Now, TimeSpan.TicksPerMillisecond)),
        new("EXPIRETIME", 2, Traits.Key, (c, a) => Report(c.Find(a[0]), c.Keys.UnixOffset, TimeSpan.TicksPerSecond)),
        new("PEXPIRETIME", 2, Traits.Key, (c, a) =>
            Report(c.Find(a[0]), c.Keys.UnixOffset, TimeSpan.TicksPerMillisecond)
        ),
    ];

    private static Reply Expire(Context context, ReadOnlySpan<Bytes> args, TimeUnit unit, string name)
    {
        var (nx, xx, gt, lt) = (false, false, false, false);
        foreach (var option in args[2..])
        {
            if (option.Is("NX"u8))
                nx = true;
            else if (option.Is("XX"u8))
                xx = true;
            else if (option.Is("GT"u8))
                gt = true;
            else if (option.Is("LT"u8))
                lt = true;
            else
                throw new ErrorReplyException($"ERR Unsupported option {Encoding.UTF8.GetString(option.Span)}");
        }

        if (nx && (xx || gt || lt))
            throw new ErrorReplyException("ERR NX and XX, GT or LT options at the same time are not compatible");
        if (gt && lt)
            throw new ErrorReplyException("ERR GT and LT options at the same time are not compatible");
        var deadline = context.Deadline(args[1], unit, name, mustBePositive: false);
        var item = context.Find(args[0]);
        var current = item.Deadline == 0 ? long.MaxValue : item.Deadline;
        if (
            !item.Exists
            || (item.Deadline == 0 ? xx : nx)
            || (gt && deadline <= current)
            || (lt && deadline >= current)
        )
            return Reply.Flag(false);
        context.Expire(item, deadline);
        return Reply.Flag(true);
    }

    private static Reply Persist(Context context, ReadOnlySpan<Bytes> args)
    {
        var item = context.Find(args[0]);
        if (item.Deadline != 0)
            context.Expire(item, 0);
        return Reply.Flag(item.Deadline != 0);
    }

    private static Reply Report(in Item item, long offset, long unit) =>
        Reply.Integer(
            !item.Exists ? -2
            : item.Deadline == 0 ? -1
            : (long)(((Int128)item.Deadline + offset + (unit / 2)) / unit)
        );
}
