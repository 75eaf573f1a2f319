using System.Globalization;
using System.Text;

namespace Failover.Node.Redis;

/// <summary>Strings and counters: what each command answers and changes.</summary>
/// <remarks>Pure: a command may be run again with other values before its answer counts.</remarks>
internal static class StringCommands
{
    /// <returns>Null if it is no such command, or has other arguments.</returns>
    public static Func<Draft, Reply>? Find(string name, byte[][] args) =>
        (name, args) switch
        {
            ("GET", [var key]) => keys => Reply.Bulk(keys[key]),
            ("MGET", [_, ..]) => keys => Reply.Array([.. args.Select(key => TextOf(keys, key))]),
            ("STRLEN", [var key]) => keys => Reply.Integer(keys[key]?.Length ?? 0),
            ("GETRANGE" or "SUBSTR", [var key, var start, var end]) => keys => Part(keys, key, start, end),
            ("SETRANGE", [var key, var offset, var part]) => keys => Overwrite(keys, key, offset, part),
            ("SET", [var key, var value, .. var options]) => keys => Set(keys, key, value, options),
            ("SETEX", [var key, var time, var value]) => keys =>
                keys.Live(key, value, Lifetime.For(keys, time, "EX", "setex")),
            ("PSETEX", [var key, var time, var value]) => keys =>
                keys.Live(key, value, Lifetime.For(keys, time, "PX", "psetex")),
            ("SETNX", [var key, var value]) => keys => SetIfAbsent(keys, [key, value]),
            ("GETSET", [var key, var value]) => keys => Exchange(keys, key, value),
            ("GETDEL", [var key]) => keys => keys[key] is null ? Reply.Null : Exchange(keys, key, null),
            ("GETEX", [var key, .. var options]) => keys => GetAndLive(keys, key, options),
            ("MSET", [_, _, ..]) when args.Length % 2 == 0 => keys => SetAll(keys, args),
            ("MSETNX", [_, _, ..]) when args.Length % 2 == 0 => keys => SetIfAbsent(keys, args),
            ("APPEND", [var key, var more]) => keys => Append(keys, key, more),
            ("INCR" or "DECR", [_]) or ("INCRBY" or "DECRBY", [_, _]) => keys =>
                Add(keys, args[0], AmountOf(name, args)!.Value),
            ("INCRBYFLOAT", [var key, var amount]) => keys => AddFraction(keys, key, amount),
            _ => null,
        };

    /// <returns>The amount that the command adds to a counter; null if it does something else.</returns>
    /// <exception cref="ErrorReplyException">It is no number.</exception>
    public static long? AmountOf(string name, byte[][] args) =>
        (name, args) switch
        {
            ("INCR", [_]) => 1,
            ("DECR", [_]) => -1,
            ("INCRBY", [_, var amount]) => RedisValue.ToNumber(amount),
            ("DECRBY", [_, var amount]) when RedisValue.ToNumber(amount) is var number and not long.MinValue => -number,
            ("DECRBY", [_, _]) => throw new ErrorReplyException("ERR decrement would overflow"),
            _ => null,
        };

    /// <exception cref="ErrorReplyException">It is no number with up to 28 digits.</exception>
    public static decimal ToFraction(byte[] text, string error = "ERR value is not a valid float") =>
        Fraction(text) ?? throw new ErrorReplyException(error);

    /// <returns>As Redis prints fractions: no exponent, no zeros at the end.</returns>
    /// <exception cref="ErrorReplyException">It has too many digits.</exception>
    public static byte[] SumOf(decimal one, decimal other) =>
        Math.Sign(one) == Math.Sign(other) && Math.Abs(one) > decimal.MaxValue - Math.Abs(other)
            ? throw new ErrorReplyException("ERR increment would produce NaN or Infinity")
            : Encoding.ASCII.GetBytes((one + other).ToString("0.#################", CultureInfo.InvariantCulture));

    private static decimal? Fraction(byte[] text)
    {
        const NumberStyles style =
            NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        return decimal.TryParse(text, style, CultureInfo.InvariantCulture, out var number) && text[^1] != 0
            ? number
            : null;
    }

    private static Reply TextOf(Draft keys, byte[] key) =>
        keys.Find(key).Json is { } json && !HashValue.IsHash(json) ? Reply.Bulk(JsonBytes.FromJson(json)) : Reply.Null;

    private static Reply Set(Draft keys, byte[] key, byte[] value, byte[][] options)
    {
        var (time, words) = Lifetime.Parse(options, "NX", "XX", "GET", "KEEPTTL");
        if (words.IsSupersetOf(["NX", "XX"]) || (time is not null && words.Contains("KEEPTTL")))
            throw Lifetime.SyntaxError;
        var ttl = time is var (number, unit) ? Lifetime.For(keys, number, unit, "set") : default;
        // What need not be read is not: the write is carried out whatever was there.
        var before = words.Contains("GET") ? keys[key] : null;
        var isThere = words.Count > 0 && keys.Has(key);
        var isBlocked = words.Contains(isThere ? "NX" : "XX");
        if (!isBlocked)
            keys.Live(key, value, words.Contains("KEEPTTL") ? keys.SameTtlOf(key) : ttl);
        return words.Contains("GET") ? Reply.Bulk(before)
            : isBlocked ? Reply.Null
            : Reply.Ok;
    }

    private static Reply GetAndLive(Draft keys, byte[] key, byte[][] options)
    {
        var (time, words) = Lifetime.Parse(options, "PERSIST");
        if (time is not null && words.Count > 0)
            throw Lifetime.SyntaxError;
        if (keys[key] is not { } value)
            return Reply.Null;
        if (time is var (number, unit))
            keys.Live(key, value, Lifetime.For(keys, number, unit, "getex"));
        else if (words.Count > 0 && keys.TtlOf(key) != TimeSpan.Zero)
            keys.Set(key, value, default);
        return Reply.Bulk(value);
    }

    private static Reply SetAll(Draft keys, byte[][] pairs)
    {
        foreach (var pair in pairs.Chunk(2))
            keys[pair[0]] = pair[1];
        return Reply.Ok;
    }

    private static Reply SetIfAbsent(Draft keys, byte[][] pairs)
    {
        if (pairs.Chunk(2).Any(pair => keys.Has(pair[0])))
            return Reply.Integer(0);
        SetAll(keys, pairs);
        return Reply.Integer(1);
    }

    private static Reply Exchange(Draft keys, byte[] key, byte[]? value)
    {
        var before = Reply.Bulk(keys[key]);
        keys[key] = value;
        return before;
    }

    private static Reply Append(Draft keys, byte[] key, byte[] more)
    {
        byte[] all = [.. keys[key] ?? [], .. more];
        keys.Set(key, all, keys.SameTtlOf(key));
        return Reply.Integer(all.Length);
    }

    /// <summary>Both ends belong to it, and count from the end if they are negative.</summary>
    private static Reply Part(Draft keys, byte[] key, byte[] start, byte[] end)
    {
        var (from, to) = (RedisValue.ToNumber(start), RedisValue.ToNumber(end));
        var value = keys[key] ?? [];
        if (from < 0 && to < 0 && from > to)
            return Reply.Bulk([]);
        from = Math.Max(from < 0 ? from + value.Length : from, 0);
        to = Math.Min(Math.Max(to < 0 ? to + value.Length : to, 0), value.Length - 1);
        return Reply.Bulk(from > to ? [] : value[(int)from..((int)to + 1)]);
    }

    private static Reply Overwrite(Draft keys, byte[] key, byte[] offset, byte[] part)
    {
        if (RedisValue.ToNumber(offset) is var at && at < 0)
            throw new ErrorReplyException("ERR offset is out of range");
        var value = keys[key] ?? [];
        if (part.Length == 0)
            return Reply.Integer(value.Length);
        if (at > keys.LongestValue - part.Length)
            throw new ErrorReplyException("ERR string exceeds maximum allowed size (failover.limits.value)");
        var all = new byte[Math.Max(value.Length, at + part.Length)];
        value.CopyTo(all, 0);
        part.CopyTo(all, at);
        keys.Set(key, all, keys.SameTtlOf(key));
        return Reply.Integer(all.Length);
    }

    private static Reply Add(Draft keys, byte[] key, long amount)
    {
        var sum = (Int128)amount + (keys[key] is { } before ? RedisValue.ToNumber(before) : 0);
        if (sum != (long)sum)
            throw RedisValue.Overflow;
        keys.Set(key, RedisValue.FromNumber((long)sum), keys.SameTtlOf(key));
        return Reply.Integer((long)sum);
    }

    private static Reply AddFraction(Draft keys, byte[] key, byte[] amount)
    {
        var sum = SumOf(keys[key] is { } before ? ToFraction(before) : 0, ToFraction(amount));
        keys.Set(key, sum, keys.SameTtlOf(key));
        return Reply.Bulk(sum);
    }
}
