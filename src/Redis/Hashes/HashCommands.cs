using Failover.Core.Store.Hashes;
using Failover.Redis.Commands;

namespace Failover.Redis.Hashes;

internal static class HashCommands
{
    /// <summary><c>HSCAN</c> returns a hash of this size in one page, as Redis does.</summary>
    private const int MaxUnpagedFields = 512;

    public static readonly CommandSpec[] All =
    [
        new("HSET", -4, Traits.WritesKey, (c, a) => Reply.Integer(Set(c, a, "hset"))),
        new("HMSET", -4, Traits.WritesKey, SetMany),
        new("HSETNX", 4, Traits.WritesKey, (c, a) => Reply.Integer(Get(c, a) is null ? Set(c, a) : 0)),
        new("HGET", 3, Traits.Key, (c, a) => Reply.BulkOrNull(Get(c, a))),
        new("HMGET", -3, Traits.Key, GetMany),
        new("HGETALL", 2, Traits.Key, (c, a) => Reply.Map([.. Fields(c, a[0]).SelectMany(Pair)])),
        new("HKEYS", 2, Traits.Key, (c, a) => Reply.Array([.. Fields(c, a[0]).Select(f => Reply.Bulk(f.Name))])),
        new("HVALS", 2, Traits.Key, (c, a) => Reply.Array([.. Fields(c, a[0]).Select(f => Reply.Bulk(f.Value))])),
        new("HLEN", 2, Traits.Key, (c, a) => Reply.Integer(HashType.Count(Hash(c, a[0])))),
        new("HEXISTS", 3, Traits.Key, (c, a) => Reply.Flag(Get(c, a) is not null)),
        new("HSTRLEN", 3, Traits.Key, (c, a) => Reply.Integer(Get(c, a)?.Length ?? 0)),
        new("HDEL", -3, Traits.Removes, Delete),
        new("HINCRBY", 4, Traits.WritesKey, Add),
        new("HINCRBYFLOAT", 4, Traits.WritesKey, AddDecimal),
        new("HSCAN", -3, Traits.Key, Scan),
    ];

    private static Value Hash(Context context, Bytes key)
    {
        var value = context.Find(key).Value;
        if (value.Type == DataType.Json)
            context.Spend(value.Size / 16);
        return HashType.Read(value) ?? throw Errors.WrongType;
    }

    private static Bytes? Get(Context context, ReadOnlySpan<Bytes> args) =>
        HashType.Find(Hash(context, args[0]), args[1])?.Value;

    private static IEnumerable<Reply> Pair(Field field) => [Reply.Bulk(field.Name), Reply.Bulk(field.Value)];

    private static IEnumerable<Field> Fields(Context context, Bytes key)
    {
        var hash = Hash(context, key);
        context.Spend(HashType.Count(hash));
        return HashType.Fields(hash);
    }

    private static Reply GetMany(Context context, ReadOnlySpan<Bytes> args)
    {
        var (hash, values) = (Hash(context, args[0]), new Reply[args.Length - 1]);
        for (var i = 0; i < values.Length; i++)
            values[i] = context.Counted(Reply.BulkOrNull(HashType.Find(hash, args[i + 1])?.Value));
        return Reply.Array(values);
    }

    /// <returns>The number of new fields.</returns>
    private static int Set(Context context, ReadOnlySpan<Bytes> args, string name = "hset")
    {
        if (args.Length % 2 == 0)
            throw Errors.Arity(name);
        // Earlier releases accept a hash of twice the value limit, so a single field may be that large.
        foreach (var word in args[1..])
        {
            if (word.Length > 2 * context.Limits.ValueBytes)
                context.Checked(word);
        }

        var (before, key) = (HashType.Count(Hash(context, args[0])), context.Key(args[0]));
        var after = context.Keys.Edit(key, DataType.Hash, HashType.Set, args[1..]);
        context.Keys.Notify(KeyEvents.Hash, name == "hmset" ? "hset" : name, key);
        return HashType.Count(after) - before;
    }

    private static Reply SetMany(Context context, ReadOnlySpan<Bytes> args)
    {
        Set(context, args, "hmset");
        return Reply.Ok;
    }

    private static Reply Delete(Context context, ReadOnlySpan<Bytes> args)
    {
        var hash = Hash(context, args[0]);
        Bytes[] present = [.. args[1..].ToArray().Where(name => HashType.Find(hash, name) is not null).Distinct()];
        if (present.Length == 0)
            return Reply.Integer(0);
        var key = context.Key(args[0]);
        var after = context.Keys.Edit(key, DataType.Hash, HashType.Remove, present);
        context.Keys.Notify(KeyEvents.Hash, "hdel", key);
        if (!after.Exists)
            context.Keys.Notify(KeyEvents.Generic, "del", key);
        return Reply.Integer(present.Length);
    }

    private static Reply Add(Context context, ReadOnlySpan<Bytes> args)
    {
        var sum = Words.Add(
            args[2].ToNumber(),
            Get(context, args) is { } value
                ? Words.TryNumber(value.Span) ?? throw new ErrorReplyException("ERR hash value is not an integer")
                : 0
        );
        Set(context, [args[0], args[1], new Bytes(Words.FromNumber(sum))], "hincrby");
        return Reply.Integer(sum);
    }

    private static Reply AddDecimal(Context context, ReadOnlySpan<Bytes> args)
    {
        var sum = Words.Add(args[2].ToDecimal(), Get(context, args)?.ToDecimal("ERR hash value is not a float") ?? 0);
        Set(context, [args[0], args[1], sum], "hincrbyfloat");
        return Reply.Bulk(sum);
    }

    private static Reply Scan(Context context, ReadOnlySpan<Bytes> args)
    {
        var cursor = ScanOptions.ToCursor(args[1]);
        var hash = Hash(context, args[0]);
        if (hash.Size == 0)
            return ScanOptions.Page(0, []);
        var options = ScanOptions.Parse(args[2..], hasType: false);
        var (page, next) = (new List<Field>(), 0u);
        if (hash.Collection is FieldTrie { Count: > MaxUnpagedFields } trie)
            next = trie.Scan((uint)cursor, options.Count, page);
        else
            page.AddRange(HashType.Fields(hash));
        context.Spend(page.Sum(field => (long)field.Name.Length) * options.Pattern.Pattern.Length / 1024);
        return ScanOptions.Page(next, page.Where(field => options.Pattern.Matches(field.Name.Span)).SelectMany(Pair));
    }
}
