using Failover.Core.Store.Hashes;
using Failover.Redis.Commands;

namespace Failover.Redis.Hashes;

internal static class HashCommands
{
    /// <summary><c>HSCAN</c> returns a hash of this size in one page, as Redis does.</summary>
    private const int MaxUnpagedFields = 512;

    /// <summary>Unless a name or a value is longer than this.</summary>
    private const int MaxUnpagedFieldBytes = 64;

    public static readonly CommandSpec[] All =
    [
        new("HSET", -4, Traits.WritesKey, (c, a) => Reply.Integer(Set(c, a, "hset"))),
        new("HMSET", -4, Traits.WritesKey, SetMany),
        new("HSETNX", 4, Traits.WritesKey, (c, a) => Reply.Integer(Get(c, a) is null ? Set(c, a) : 0)),
        new("HGET", 3, Traits.Key, (c, a) => Reply.BulkOrNull(Get(c, a))),
        new("HMGET", -3, Traits.Key, GetMany),
        new("HGETALL", 2, Traits.Key, (c, a) => Listing(c, a[0], '%', WritePair)),
        new("HKEYS", 2, Traits.Key, (c, a) => Listing(c, a[0], '*', (to, field) => to.Bulk(Field.NameIn(field)))),
        new("HVALS", 2, Traits.Key, (c, a) => Listing(c, a[0], '*', (to, field) => to.Bulk(Field.ValueIn(field)))),
        new("HLEN", 2, Traits.Key, (c, a) => Reply.Integer(HashType.Count(Hash(c, a[0])))),
        new("HEXISTS", 3, Traits.Key, (c, a) => Reply.Flag(Get(c, a) is not null)),
        new("HSTRLEN", 3, Traits.Key, (c, a) => Reply.Integer(Get(c, a)?.Length ?? 0)),
        new("HDEL", -3, Traits.Removes, Delete),
        new("HINCRBY", 4, Traits.WritesKey, Add),
        new("HINCRBYFLOAT", 4, Traits.WritesKey, AddDecimal),
        new("HSCAN", -3, Traits.Key, Scan),
        new("HRANDFIELD", -2, Traits.Key, Sample),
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

    private static void WritePair(ReplyWriter to, ReadOnlySpan<byte> field)
    {
        to.Bulk(Field.NameIn(field));
        to.Bulk(Field.ValueIn(field));
    }

    private static Reply Listing(Context context, Bytes key, char kind, Action<ReplyWriter, ReadOnlySpan<byte>> write)
    {
        var hash = Hash(context, key);
        var writer = context.BeginAggregate(kind, HashType.Count(hash) * (kind == '%' ? 2 : 1), hash.Size);
        HashType.ForEach(hash, writer, write);
        return context.EndAggregate(writer);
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
        var sum = ArgumentParser.Add(
            args[2].ToNumber(),
            Get(context, args) is { } value
                ? ArgumentParser.TryNumber(value.Span)
                    ?? throw new ErrorReplyException("ERR hash value is not an integer")
                : 0
        );
        Set(context, [args[0], args[1], new Bytes(ArgumentParser.FromNumber(sum))], "hincrby");
        return Reply.Integer(sum);
    }

    private static Reply AddDecimal(Context context, ReadOnlySpan<Bytes> args)
    {
        var sum = ArgumentParser.Add(
            args[2].ToDecimal(),
            Get(context, args)?.ToDecimal("ERR hash value is not a float") ?? 0
        );
        Set(context, [args[0], args[1], sum], "hincrbyfloat");
        return Reply.Bulk(sum);
    }

    private static Reply Sample(Context context, ReadOnlySpan<Bytes> args)
    {
        if (args.Length == 1)
            return Draw(context, args[0], 1) is [var only] ? Reply.Bulk(only.Name) : Reply.Null;
        var count = args[1].ToSigned();
        var withValues = args.Length > 2;
        if (args.Length > 3 || (withValues && !args[2].Is("WITHVALUES"u8)))
            throw Errors.Syntax;
        var fields = Draw(context, args[0], count);
        return Reply.Array([
            .. !withValues ? fields.Select(field => Reply.Bulk(field.Name))
            : context.IsResp3 ? fields.Select(field => Reply.Array([.. Pair(field)]))
            : fields.SelectMany(Pair),
        ]);
    }

    /// <param name="count">Negative allows repetitions.</param>
    private static Field[] Draw(Context context, Bytes key, long count)
    {
        var hash = Hash(context, key);
        var indexes = context.Sample(HashType.Count(hash), count);
        if (hash.Tree is not null)
            return Array.ConvertAll(indexes, index => new FieldTree(hash)[index]);
        Field[] all = [.. HashType.Fields(hash)];
        return Array.ConvertAll(indexes, index => all[index]);
    }

    private static bool IsPaged(in Value hash, int pageSize) =>
        HashType.Count(hash) is var count
        && (
            count > MaxUnpagedFields
            || (
                count > pageSize
                && HashType
                    .Fields(hash)
                    .Any(field => Math.Max(field.Name.Length, field.Value.Length) > MaxUnpagedFieldBytes)
            )
        );

    private static FieldTree TreeOf(in Value hash) =>
        new(hash.Tree is not null ? hash : FieldTree.Empty.Set([.. HashType.Fields(hash)], space: null));

    private static Reply Scan(Context context, ReadOnlySpan<Bytes> args)
    {
        var cursor = ScanOptions.ToCursor(args[1]);
        var hash = Hash(context, args[0]);
        if (hash.Size == 0)
            return ScanOptions.End;
        var options = ScanOptions.Parse(args[2..], hasType: false);
        var (page, next) = (new List<Field>(), 0u);
        if (IsPaged(hash, cursor == 0 ? options.Count : 0))
            next = TreeOf(hash).Scan((uint)cursor, options.Count, page);
        else
            page.AddRange(HashType.Fields(hash));
        context.Spend(page.Sum(field => (long)field.Name.Length) * options.Pattern.Pattern.Length / 1024);
        page.RemoveAll(field => !options.Pattern.Matches(field.Name.Span));
        var writer = context.BeginAggregate('*', 2 * page.Count, page.Sum(field => (long)field.Size));
        foreach (var field in page)
        {
            writer.Bulk(field.Name.Span);
            writer.Bulk(field.Value.Span);
        }

        return ScanOptions.Page(next, context.EndAggregate(writer));
    }
}
