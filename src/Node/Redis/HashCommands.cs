namespace Failover.Node.Redis;

/// <summary>Hashes: what each command answers and changes.</summary>
/// <remarks>Pure, as <see cref="StringCommands"/>. A hash is read and written as a whole.</remarks>
internal static class HashCommands
{
    /// <returns>Null if it is no such command, or has other arguments.</returns>
    public static Func<Draft, Reply>? Find(string name, byte[][] args) =>
        (name, args) switch
        {
            ("HSET", [var key, _, _, .. _]) when args.Length % 2 == 1 => keys =>
                Reply.Integer(Set(keys, key, args[1..])),
            ("HMSET", [var key, _, _, .. _]) when args.Length % 2 == 1 => keys =>
            {
                Set(keys, key, args[1..]);
                return Reply.Ok;
            },
            ("HSETNX", [var key, var field, var value]) => keys =>
                Reply.Integer(Find(keys, key, field) is null ? Set(keys, key, [field, value]) : 0),
            ("HGET", [var key, var field]) => keys => Reply.Bulk(Find(keys, key, field)),
            ("HMGET", [var key, _, ..]) => keys => Reply.Array([.. Values(keys, key, args[1..]).Select(Reply.Bulk)]),
            ("HGETALL", [var key]) => keys => Reply.Map([.. keys.HashOf(key).SelectMany(Both)]),
            ("HKEYS", [var key]) => keys => Reply.Array([.. keys.HashOf(key).Keys.Select(Reply.Bulk)]),
            ("HVALS", [var key]) => keys => Reply.Array([.. keys.HashOf(key).Values.Select(Value)]),
            ("HLEN", [var key]) => keys => Reply.Integer(keys.HashOf(key).Count),
            ("HEXISTS", [var key, var field]) => keys => Reply.Integer(Find(keys, key, field) is null ? 0 : 1),
            ("HSTRLEN", [var key, var field]) => keys => Reply.Integer(Find(keys, key, field)?.Length ?? 0),
            ("HDEL", [var key, _, ..]) => keys => Delete(keys, key, args[1..]),
            ("HINCRBY", [var key, var field, var amount]) => keys => Add(keys, key, field, amount),
            ("HINCRBYFLOAT", [var key, var field, var amount]) => keys => AddFraction(keys, key, field, amount),
            ("HSCAN", [var key, var cursor, .. var options]) => keys => Scan(keys, key, cursor, options),
            _ => null,
        };

    private static IEnumerable<byte[]?> Values(Draft keys, byte[] key, byte[][] fields)
    {
        var hash = keys.HashOf(key);
        return fields.Select(field =>
            hash.TryGetValue(HashValue.NameOf(field), out var json) ? JsonBytes.FromJson(json) : null
        );
    }

    private static byte[]? Find(Draft keys, byte[] key, byte[] field) => Values(keys, key, [field]).First();

    private static Reply Value(Bytes json) => Reply.Bulk(JsonBytes.FromJson(json));

    private static IEnumerable<Reply> Both(KeyValuePair<string, Bytes> field) =>
        [Reply.Bulk(field.Key), Value(field.Value)];

    /// <returns>How many fields are new.</returns>
    private static int Set(Draft keys, byte[] key, byte[][] pairs)
    {
        var hash = keys.HashOf(key);
        var before = hash.Count;
        foreach (var pair in pairs.Chunk(2))
            hash[HashValue.NameOf(pair[0])] = JsonBytes.ToJson(pair[1]);
        keys.SetHash(key, hash);
        return hash.Count - before;
    }

    private static Reply Delete(Draft keys, byte[] key, byte[][] fields)
    {
        var hash = keys.HashOf(key);
        var deleted = fields.Count(field => hash.Remove(HashValue.NameOf(field)));
        if (deleted > 0)
            keys.SetHash(key, hash);
        return Reply.Integer(deleted);
    }

    private static Reply Add(Draft keys, byte[] key, byte[] field, byte[] amount)
    {
        var more = RedisValue.ToNumber(amount);
        var before = Find(keys, key, field) is { } value
            ? RedisValue.TryNumber(value) ?? throw new ErrorReplyException("ERR hash value is not an integer")
            : 0;
        var sum = (Int128)before + more;
        if (sum != (long)sum)
            throw RedisValue.Overflow;
        Set(keys, key, [field, RedisValue.FromNumber((long)sum)]);
        return Reply.Integer((long)sum);
    }

    private static Reply AddFraction(Draft keys, byte[] key, byte[] field, byte[] amount)
    {
        var more = StringCommands.ToFraction(amount);
        var before = Find(keys, key, field) is { } value
            ? StringCommands.ToFraction(value, "ERR hash value is not a float")
            : 0;
        var sum = StringCommands.SumOf(before, more);
        Set(keys, key, [field, sum]);
        return Reply.Bulk(sum);
    }

    /// <summary>All fields in one answer, as Redis does it with a hash that is not large.</summary>
    private static Reply Scan(Draft keys, byte[] key, byte[] cursor, byte[][] options)
    {
        var from = ScanOptions.ToCursor(cursor);
        var fields = keys.HashOf(key);
        if (fields.Count == 0)
            return Reply.Array(Reply.Bulk("0"), Reply.Array());
        var wanted = ScanOptions.Parse(from, options, hasType: false);
        return Reply.Array(
            Reply.Bulk("0"),
            Reply.Array([.. fields.Where(field => wanted.Takes(field.Key)).SelectMany(Both)])
        );
    }
}
