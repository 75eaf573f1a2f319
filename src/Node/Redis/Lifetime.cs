namespace Failover.Node.Redis;

/// <summary>For how long keys stay: the commands on it, and the options by which others set it.</summary>
internal static class Lifetime
{
    /// <summary>The time that was given is over.</summary>
    private static readonly TimeSpan Over = TimeSpan.MinValue;

    /// <summary>Programs say "never" with the largest number that they have. This is about the largest one here.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromDays(29_000 * 365);

    public static ErrorReplyException SyntaxError => new("ERR syntax error");

    /// <returns>Null if it is no such command, or has other arguments.</returns>
    public static Func<Draft, Reply>? Find(string name, byte[][] args) =>
        (name, args) switch
        {
            ("EXPIRE", [var key, var time, .. var options]) => keys => Expire(keys, key, time, "EX", name, options),
            ("PEXPIRE", [var key, var time, .. var options]) => keys => Expire(keys, key, time, "PX", name, options),
            ("EXPIREAT", [var key, var time, .. var options]) => keys => Expire(keys, key, time, "EXAT", name, options),
            ("PEXPIREAT", [var key, var time, .. var options]) => keys =>
                Expire(keys, key, time, "PXAT", name, options),
            ("PERSIST", [var key]) => keys => Persist(keys, key),
            ("TTL", [var key]) => keys => Left(keys, key, ttl => Seconds(ttl.TotalMilliseconds)),
            ("PTTL", [var key]) => keys => Left(keys, key, ttl => (long)Math.Ceiling(ttl.TotalMilliseconds)),
            ("EXPIRETIME", [var key]) => keys => Left(keys, key, ttl => Seconds(EndOf(keys, ttl))),
            ("PEXPIRETIME", [var key]) => keys => Left(keys, key, ttl => (long)EndOf(keys, ttl)),
            _ => null,
        };

    /// <summary>Sets a key whose time may be over already.</summary>
    public static Reply Live(this Draft keys, byte[] key, byte[] value, TimeSpan ttl)
    {
        keys.Set(key, ttl == Over ? null : value, ttl);
        return Reply.Ok;
    }

    /// <param name="words">The command's other options.</param>
    /// <returns>How a time was given, if one was, and the words that were.</returns>
    /// <exception cref="ErrorReplyException">There is something else, or two times.</exception>
    public static ((byte[] Number, string Unit)? Time, HashSet<string> Words) Parse(
        byte[][] options,
        params string[] words
    )
    {
        (byte[] Number, string Unit)? time = null;
        HashSet<string> given = [];
        for (var i = 0; i < options.Length; i++)
        {
            var word = RedisValue.ToWord(options[i]);
            if (word is "EX" or "PX" or "EXAT" or "PXAT" && time is null && i + 1 < options.Length)
                time = (options[++i], word);
            else if (words.Contains(word))
                given.Add(word);
            else
                throw SyntaxError;
        }

        return (time, given);
    }

    /// <param name="unit">As an option names it: <c>EX</c>, <c>PX</c>, <c>EXAT</c> or <c>PXAT</c>.</param>
    /// <exception cref="ErrorReplyException">It is no time in the future, or none at all.</exception>
    public static TimeSpan For(Draft keys, byte[] number, string unit, string command) =>
        RedisValue.ToNumber(number) > 0 ? Parse(keys, number, unit, command) : throw Invalid(command);

    private static TimeSpan Parse(Draft keys, byte[] number, string unit, string command)
    {
        var milliseconds = (Int128)RedisValue.ToNumber(number) * (unit[0] == 'E' ? 1000 : 1);
        var isMoment = unit.EndsWith("AT", StringComparison.Ordinal);
        if (
            milliseconds < long.MinValue
            || milliseconds + (isMoment ? 0 : keys.Now.ToUnixTimeMilliseconds()) > long.MaxValue
        )
            throw Invalid(command);
        var ticks =
            (milliseconds * TimeSpan.TicksPerMillisecond)
            - (isMoment ? (keys.Now - DateTimeOffset.UnixEpoch).Ticks : 0);
        return ticks <= 0 ? Over : TimeToLive.Anew(new TimeSpan((long)Int128.Min(ticks, Longest.Ticks)));
    }

    private static ErrorReplyException Invalid(string command) =>
        new($"ERR invalid expire time in '{command}' command");

    private static Reply Expire(Draft keys, byte[] key, byte[] time, string unit, string name, byte[][] options)
    {
        var words = options.Select(RedisValue.ToWord).ToHashSet();
        if (words.FirstOrDefault(w => w is not ("NX" or "XX" or "GT" or "LT")) is { } other)
            throw new ErrorReplyException(
                $"ERR Unsupported option {System.Text.Encoding.UTF8.GetString(options.First(o => RedisValue.ToWord(o) == other))}"
            );
        if (words.Contains("NX") && words.Count > 1)
            throw new ErrorReplyException("ERR NX and XX, GT or LT options at the same time are not compatible");
        if (words.IsSupersetOf(["GT", "LT"]))
            throw new ErrorReplyException("ERR GT and LT options at the same time are not compatible");
        var ttl = Parse(keys, time, unit, name.ToLowerInvariant());
        var (json, before) = keys.Find(key);
        // A key without an end counts as one that ends last.
        var stays = before == TimeSpan.Zero;
        if (
            json is null
            || (words.Contains("NX") && !stays)
            || (words.Contains("XX") && stays)
            || (words.Contains("GT") && (stays || ttl <= before))
            || (words.Contains("LT") && !stays && ttl >= before)
        )
            return Reply.Integer(0);
        keys.Change(key, ttl == Over ? default : new DraftValue(json, ttl));
        return Reply.Integer(1);
    }

    private static Reply Persist(Draft keys, byte[] key)
    {
        var (json, ttl) = keys.Find(key);
        if (ttl == TimeSpan.Zero)
            return Reply.Integer(0);
        keys.Change(key, new DraftValue(json, default));
        return Reply.Integer(1);
    }

    private static Reply Left(Draft keys, byte[] key, Func<TimeSpan, long> inUnits) =>
        Reply.Integer(
            !keys.Has(key) ? -2
            : keys.TtlOf(key) is var ttl && ttl == TimeSpan.Zero ? -1
            : inUnits(ttl)
        );

    private static double EndOf(Draft keys, TimeSpan ttl) =>
        (keys.Now - DateTimeOffset.UnixEpoch).TotalMilliseconds + ttl.TotalMilliseconds;

    private static long Seconds(double milliseconds) => (long)((milliseconds + 500) / 1000);
}
