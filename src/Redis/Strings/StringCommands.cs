using Failover.Core.Store.Strings;
using Failover.Redis.Commands;

namespace Failover.Redis.Strings;

/// <summary>Strings and counters.</summary>
internal static class StringCommands
{
    public static readonly CommandSpec[] All =
    [
        new("GET", 2, Traits.Key, (c, a) => ToReply(c, Get(c, a[0]))),
        new("MGET", -2, Traits.Key | Traits.Splits, GetMany),
        new("STRLEN", 2, Traits.Key, (c, a) => Reply.Integer(Get(c, a[0]).Size)),
        new("GETRANGE", 4, Traits.Key, GetRange),
        new("SUBSTR", 4, Traits.Key, GetRange),
        new("SETRANGE", 4, Traits.WritesKey, SetRange),
        new("APPEND", 3, Traits.WritesKey, Append),
        new("SET", -3, Traits.WritesKey, Set),
        new("SETEX", 4, Traits.WritesKey, (c, a) => Put(c, a[0], a[2], c.Deadline(a[1], TimeUnit.Ex, "setex"))),
        new("PSETEX", 4, Traits.WritesKey, (c, a) => Put(c, a[0], a[2], c.Deadline(a[1], TimeUnit.Px, "psetex"))),
        new("SETNX", 3, Traits.WritesKey, SetManyIfAbsent),
        new("GETSET", 3, Traits.WritesKey, (c, a) => Set(c, [.. a, "GET"])),
        new("GETDEL", 2, Traits.Takes, GetAndDelete),
        new("GETEX", -2, Traits.Removes, GetAndExpire),
        new("MSET", -3, Traits.WritesKey, SetMany),
        new("MSETNX", -3, Traits.WritesKey, SetManyIfAbsent),
        new("INCR", 2, Traits.WritesKey, (c, a) => Add(c, a[0], 1)),
        new("DECR", 2, Traits.WritesKey, (c, a) => Add(c, a[0], -1)),
        new("INCRBY", 3, Traits.WritesKey, (c, a) => Add(c, a[0], a[1].ToNumber())),
        new("DECRBY", 3, Traits.WritesKey, (c, a) => Add(c, a[0], Negate(a[1].ToNumber()))),
        new("INCRBYFLOAT", 3, Traits.WritesKey, AddDecimal),
    ];

    /// <returns>The default if the key does not exist.</returns>
    public static Value Get(Context context, Bytes key)
    {
        var value = context.Find(key).Value;
        return Read(context, value) is var text && text.Exists == value.Exists ? text : throw Errors.WrongType;
    }

    private static Value Read(Context context, in Value value)
    {
        if (value.Type == DataType.Json)
            context.Spend(value.Size >> 11);
        return StringType.Read(value);
    }

    private static Reply ToReply(Context context, in Value text)
    {
        if (!text.IsLarge)
            return text.Exists ? Reply.Bulk(text.Bytes) : Reply.Null;
        context.Spend(text.Size >> 11);
        return text.Tree is { } chunks && !context.IsInScript ? Reply.Bulk(chunks) : Reply.Bulk(text.Text);
    }

    private static Reply Put(Context context, Bytes key, Bytes value, long deadline = 0, bool isKept = false)
    {
        if (deadline == Expiry.Past)
        {
            if (context.Find(key) is { Exists: true } item)
                context.Keys.Delete(item.Key);
            return Reply.Ok;
        }

        var name = context.Key(key);
        context.Keys.Set(name, new Value(DataType.String, context.Checked(value)), deadline);
        context.Keys.Notify(KeyEvents.String, "set", name);
        if (deadline != 0 && !isKept)
            context.Keys.Notify(KeyEvents.Generic, "expire", name);
        return Reply.Ok;
    }

    private static Reply GetMany(Context context, ReadOnlySpan<Bytes> keys)
    {
        var values = new Reply[keys.Length];
        for (var i = 0; i < keys.Length; i++)
            values[i] = context.Counted(ToReply(context, Read(context, context.Find(keys[i]).Value)));
        return Reply.Array(values);
    }

    private static Reply Set(Context context, ReadOnlySpan<Bytes> args)
    {
        var (nx, xx, get, keep, unit, time) = (false, false, false, false, TimeUnit.None, default(Bytes));
        for (var i = 2; i < args.Length; i++)
        {
            if (args[i].Is("NX"u8) && !xx)
                nx = true;
            else if (args[i].Is("XX"u8) && !nx)
                xx = true;
            else if (args[i].Is("GET"u8))
                get = true;
            else if (unit != TimeUnit.None)
                throw Errors.Syntax;
            else if (args[i].Is("KEEPTTL"u8))
                keep = true;
            else if (!keep && (unit = Expiry.UnitOf(args[i])) != TimeUnit.None && ++i < args.Length)
                time = args[i];
            else
                throw Errors.Syntax;
        }

        var deadline = unit == TimeUnit.None ? 0 : context.Deadline(time, unit, "set");
        var reply = get ? ToReply(context, Get(context, args[0])) : Reply.Ok;
        var current = nx || xx || keep ? context.Find(args[0]) : default;
        if (current.Exists ? nx : xx)
            return get ? reply : Reply.Null;
        Put(context, args[0], args[1], keep ? current.Deadline : deadline, keep);
        return reply;
    }

    private static Reply GetAndDelete(Context context, ReadOnlySpan<Bytes> args)
    {
        var value = Get(context, args[0]);
        context.Keys.Delete(context.Key(args[0]));
        return ToReply(context, value);
    }

    private static Reply GetAndExpire(Context context, ReadOnlySpan<Bytes> args)
    {
        var unit = args.Length == 3 ? Expiry.UnitOf(args[1]) : TimeUnit.None;
        if (unit == TimeUnit.None && !Array.TrueForAll(args[1..].ToArray(), option => option.Is("PERSIST"u8)))
            throw Errors.Syntax;
        if (Get(context, args[0]) is not { Exists: true } value)
            return Reply.Null;
        var item = context.Find(args[0]);
        if (unit != TimeUnit.None)
            context.Expire(item, context.Deadline(args[2], unit, "getex"));
        else if (args.Length > 1 && item.Deadline != 0)
            context.Expire(item, 0);
        return ToReply(context, value);
    }

    private static Reply SetMany(Context context, ReadOnlySpan<Bytes> pairs)
    {
        if (pairs.Length % 2 != 0)
            throw Errors.Arity("mset");
        for (var i = 0; i < pairs.Length; i += 2)
            Put(context, pairs[i], pairs[i + 1]);
        return Reply.Ok;
    }

    private static Reply SetManyIfAbsent(Context context, ReadOnlySpan<Bytes> pairs)
    {
        if (pairs.Length % 2 != 0)
            throw Errors.Arity("msetnx");
        for (var i = 0; i < pairs.Length; i += 2)
        {
            if (context.Find(pairs[i]).Exists)
                return Reply.Flag(false);
        }

        SetMany(context, pairs);
        return Reply.Flag(true);
    }

    /// <summary>Both ends are inclusive, and count from the end if negative.</summary>
    private static Reply GetRange(Context context, ReadOnlySpan<Bytes> args)
    {
        var (from, to) = (args[1].ToNumber(), args[2].ToNumber());
        var value = Get(context, args[0]);
        if (from < 0 && to < 0 && from > to)
            return Reply.Bulk("");
        from = Math.Max(from < 0 ? from + value.Size : from, 0);
        to = Math.Min(Math.Max(to < 0 ? to + value.Size : to, 0), value.Size - 1);
        context.Spend(Math.Max(0, to - from) >> 11);
        return Reply.Bulk(from > to ? default : value.Slice((int)from, (int)(to - from) + 1));
    }

    private static Reply SetRange(Context context, ReadOnlySpan<Bytes> args)
    {
        var offset = args[1].ToNumber();
        if (offset < 0)
            throw new ErrorReplyException("ERR offset is out of range");
        var length = Get(context, args[0]).Size;
        if (args[2].Length == 0)
            return Reply.Integer(length);
        if (offset > context.Limits.ValueBytes - args[2].Length)
            throw new ErrorReplyException("ERR string exceeds maximum allowed size (failover.limits.value)");
        return Overwrite(context, args[0], (int)offset, args[2], "setrange");
    }

    private static Reply Append(Context context, ReadOnlySpan<Bytes> args) =>
        Overwrite(context, args[0], (int)Get(context, args[0]).Size, args[1], "append");

    public static Reply Overwrite(Context context, Bytes key, int offset, Bytes part, string notification)
    {
        var name = context.Key(key);
        // Replicas of older releases cannot edit a JSON string that has an unpaired surrogate.
        if (context.FindQualified(name) is { Exists: true } item && item.Value.Type == DataType.Json)
            context.Keys.Set(name, StringType.Read(item.Value), item.Deadline);
        var value = context.Keys.Edit(name, DataType.String, StringType.Overwrite, StringType.Offset(offset), part);
        context.Keys.Notify(KeyEvents.String, notification, name);
        context.CheckLength(value.Size);
        return Reply.Integer(value.Size);
    }

    private static long Negate(long amount) =>
        amount != long.MinValue ? -amount : throw new ErrorReplyException("ERR decrement would overflow");

    private static Reply Add(Context context, Bytes key, long amount)
    {
        var sum = ArgumentParser.Add(Get(context, key) is { Exists: true } text ? text.Text.ToNumber() : 0, amount);
        // As released: HTTP shows a counter as a JSON number, but as a string after a transaction or a script.
        context.Keys.Replace(
            context.Key(key),
            new Value(context.IsNested ? DataType.String : DataType.Json, new Bytes(ArgumentParser.FromNumber(sum)))
        );
        context.Keys.Notify(KeyEvents.String, "incrby", context.Key(key));
        return Reply.Integer(sum);
    }

    private static Reply AddDecimal(Context context, ReadOnlySpan<Bytes> args)
    {
        var sum = ArgumentParser.Add(
            Get(context, args[0]) is { Exists: true } text ? text.Text.ToDecimal() : 0,
            args[1].ToDecimal()
        );
        context.Keys.Replace(context.Key(args[0]), new Value(DataType.String, sum));
        context.Keys.Notify(KeyEvents.String, "incrbyfloat", context.Key(args[0]));
        return Reply.Bulk(sum);
    }
}
