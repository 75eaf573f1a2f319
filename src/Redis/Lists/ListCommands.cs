using Failover.Core.Store.Records;
using Failover.Redis.Commands;

namespace Failover.Redis.Lists;

internal static class ListCommands
{
    private const Traits Blocks = Traits.Takes | Traits.Blocks;
    private const Traits Moves = Traits.WritesKey | Traits.Consumes | Traits.Drains;

    public static readonly CommandSpec[] All =
    [
        new("LPUSH", -3, Traits.WritesKey, (c, a) => Push(c, List(c, a[0]), isLeft: true, a[1..])),
        new("RPUSH", -3, Traits.WritesKey, (c, a) => Push(c, List(c, a[0]), isLeft: false, a[1..])),
        new("LPUSHX", -3, Traits.WritesKey, (c, a) => PushIfExists(c, a, isLeft: true)),
        new("RPUSHX", -3, Traits.WritesKey, (c, a) => PushIfExists(c, a, isLeft: false)),
        new("LPOP", -2, Traits.Takes, (c, a) => Pop(c, a, isLeft: true)),
        new("RPOP", -2, Traits.Takes, (c, a) => Pop(c, a, isLeft: false)),
        new("BLPOP", -3, Blocks, (c, a) => PopOrBlock(c, a, isLeft: true)),
        new("BRPOP", -3, Blocks, (c, a) => PopOrBlock(c, a, isLeft: false)),
        new("LMPOP", -4, Traits.Takes, (c, a) => PopMany(c, a, null)) { KeyAt = 2 },
        new("BLMPOP", -5, Blocks, (c, a) => PopMany(c, a[1..], a[0])) { KeyAt = 3 },
        new("RPOPLPUSH", 3, Moves, (c, a) => Move(c, a[0], a[1], false, true, null)),
        new("BRPOPLPUSH", 4, Moves | Traits.Blocks, (c, a) => Move(c, a[0], a[1], false, true, a[2].ToTimeout())),
        new("LMOVE", 5, Moves, (c, a) => Move(c, a[0], a[1], IsLeft(a[2]), IsLeft(a[3]), null)),
        new("BLMOVE", 6, Moves | Traits.Blocks, (c, a) =>
            Move(c, a[0], a[1], IsLeft(a[2]), IsLeft(a[3]), a[4].ToTimeout())
        ),
        new("LLEN", 2, Traits.Key, (c, a) => Reply.Integer(List(c, a[0]).Count)),
        new("LINDEX", 3, Traits.Key, Index),
        new("LRANGE", 4, Traits.Key, Range),
        new("LPOS", -3, Traits.Key, Position),
        new("LSET", 4, Traits.WritesKey, Set),
        new("LINSERT", 5, Traits.WritesKey, Insert),
        new("LREM", 4, Traits.Removes, Remove),
        new("LTRIM", 4, Traits.Removes, Trim),
    ];

    private static Stored List(Context context, Bytes key) => new(context, key, DataType.List);

    private static bool IsLeft(Bytes end) => end.Choose("LEFT"u8, "RIGHT"u8);

    private static Reply Push(Context context, Stored list, bool isLeft, ReadOnlySpan<Bytes> elements)
    {
        foreach (var element in elements)
            context.Checked(element);
        return Insert(list, isLeft, elements);
    }

    private static Reply Insert(Stored list, bool isLeft, ReadOnlySpan<Bytes> elements)
    {
        var edit = list.Edit();
        for (var i = 0; i < elements.Length; i++)
            edit.Insert(isLeft ? 0 : list.Count, elements[isLeft ? elements.Length - 1 - i : i]);
        return Reply.Integer(list.Save(edit, isLeft ? "lpush" : "rpush").Count);
    }

    private static Reply PushIfExists(Context context, ReadOnlySpan<Bytes> args, bool isLeft) =>
        List(context, args[0]) is { Count: > 0 } list ? Push(context, list, isLeft, args[1..]) : Reply.Integer(0);

    private static Reply Pop(Context context, ReadOnlySpan<Bytes> args, bool isLeft)
    {
        if (args.Length > 2)
            throw Errors.Arity(isLeft ? "lpop" : "rpop");
        long? count = args is [_, var text] ? text.ToCount() : null;
        var list = List(context, args[0]);
        return count is { } many ? (list.Count == 0 ? Reply.NullArray : Take(context, list, isLeft, many))
            : list.Count == 0 ? Reply.Null
            : Take(list, isLeft);
    }

    private static Reply Take(Stored list, bool isLeft)
    {
        Drop(list, isLeft, 1);
        return Reply.Bulk(list.Records[isLeft ? 0 : list.Count - 1]);
    }

    private static Reply Take(Context context, Stored list, bool isLeft, long wanted)
    {
        var count = (int)Math.Min(wanted, list.Count);
        var start = isLeft ? 0 : list.Count - count;
        var reply = Elements(context, list, start, start + count, !isLeft);
        Drop(list, isLeft, count);
        return reply;
    }

    private static Reply Elements(Context context, Stored list, int start, int end, bool reverse) =>
        context.Aggregate('*', list.Records, (start, end, reverse), (to, element) => to.Bulk(element));

    private static void Drop(Stored list, bool isLeft, int count)
    {
        var edit = list.Edit();
        edit.Remove(isLeft ? 0 : list.Count - count, count);
        list.Save(edit, isLeft ? "lpop" : "rpop");
    }

    private static Reply PopOrBlock(Context context, ReadOnlySpan<Bytes> args, bool isLeft) =>
        context.PopAny(args[..^1], DataType.List, args[^1].ToTimeout(), 1, (key, list) =>
            Reply.Array(Reply.Bulk(key), Take(list, isLeft))
        ) ?? Reply.NullArray;

    private static Reply PopMany(Context context, ReadOnlySpan<Bytes> args, Bytes? timeout)
    {
        var (keys, isLeft, count) = Collections.ParseMultiPop(args, "LEFT"u8, "RIGHT"u8);
        return context.PopAny(keys, DataType.List, timeout?.ToTimeout(), count, (key, list) =>
            Reply.Array(Reply.Bulk(key), Take(context, list, isLeft, count))
        ) ?? Reply.NullArray;
    }

    private static Reply Move(Context context, Bytes from, Bytes to, bool fromLeft, bool toLeft, long? timeout)
    {
        context.Key(to);
        return context.PopAny([from], DataType.List, timeout, 1, Transfer) ?? Reply.Null;

        // It pushes first, so that a list of one element keeps its TTL when it is rotated.
        Reply Transfer(Bytes key, Stored source)
        {
            // The size limit does not apply again: a larger element, which an import may store, would block its queue.
            Insert(List(context, to), toLeft, [source.Records[fromLeft ? 0 : source.Count - 1]]);
            return Take(List(context, from), fromLeft);
        }
    }

    private static int? IndexIn(Stored list, Bytes text) =>
        text.ToNumber() is var index && index >= -list.Count && index < list.Count
            ? (int)(index < 0 ? index + list.Count : index)
            : null;

    private static Reply Index(Context context, ReadOnlySpan<Bytes> args) =>
        List(context, args[0]) is { Count: > 0 } list && IndexIn(list, args[1]) is { } index
            ? Reply.Bulk(list.Records[index])
            : Reply.Null;

    private static Reply Range(Context context, ReadOnlySpan<Bytes> args)
    {
        var (first, last, list) = (args[1].ToNumber(), args[2].ToNumber(), List(context, args[0]));
        var (start, end) = Collections.Range(first, last, list.Count);
        return Elements(context, list, start, end, reverse: false);
    }

    private static Reply Position(Context context, ReadOnlySpan<Bytes> args)
    {
        var (rank, count, maxLength, element) = (1L, default(long?), 0L, args[1]);
        for (var options = args[2..]; !options.IsEmpty; options = options[2..])
        {
            var value = options.Length > 1 ? options[1] : throw Errors.Syntax;
            if (options[0].Is("COUNT"u8))
                count = value.AtLeast(0, "ERR COUNT can't be negative");
            else if (options[0].Is("MAXLEN"u8))
                maxLength = value.AtLeast(0, "ERR MAXLEN can't be negative");
            else if ((rank = options[0].Is("RANK"u8) ? value.ToSigned() : throw Errors.Syntax) == 0)
                throw new ErrorReplyException(
                    "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list"
                );
        }

        var matches = IndexesOf(context, List(context, args[0]).Records, element, reverse: rank < 0, Limit(maxLength))
            .Skip(int.CreateSaturating(Math.Abs(rank) - 1))
            .Select(index => Reply.Integer(index));
        return count is { } many ? Reply.Array([.. matches.Take(Limit(many))]) : matches.FirstOrDefault(Reply.Null);
    }

    /// <summary>Searches in place, a block at a time, and accounts for the work on the way.</summary>
    /// <param name="maxLength">The number of elements to compare.</param>
    private static IEnumerable<int> IndexesOf(
        Context context,
        RecordSequence list,
        Bytes element,
        bool reverse,
        int maxLength = int.MaxValue
    )
    {
        const int Block = 256;
        var (matches, seen) = (new List<int>(), 0);
        Action<Bytes, ReadOnlySpan<byte>> compare = (wanted, record) =>
        {
            if (record.Length == wanted.Length && record.SequenceEqual(wanted.Span))
                matches.Add(reverse ? list.Count - 1 - seen : seen);
            seen++;
        };
        while (Math.Min(Block, Math.Min(list.Count, maxLength) - seen) is > 0 and var count)
        {
            var start = reverse ? list.Count - seen - count : seen;
            context.Spend((count / 64) + (list.BytesAround(start, start + count) >> 12));
            list.ForEach(start, start + count, reverse, element, compare);
            foreach (var index in matches)
                yield return index;
            matches.Clear();
        }
    }

    /// <summary>Zero stands for no limit.</summary>
    private static int Limit(long count) => count == 0 ? int.MaxValue : int.CreateSaturating(Int128.Abs(count));

    private static Reply Set(Context context, ReadOnlySpan<Bytes> args)
    {
        var list = List(context, args[0]) is { Count: > 0 } found ? found : throw Errors.NoSuchKey;
        var index = IndexIn(list, args[1]) ?? throw new ErrorReplyException("ERR index out of range");
        var edit = list.Edit();
        edit.Remove(index);
        edit.Insert(index, context.Checked(args[2]));
        list.Save(edit, "lset");
        return Reply.Ok;
    }

    private static Reply Insert(Context context, ReadOnlySpan<Bytes> args)
    {
        var (isAfter, list) = (args[1].Choose("AFTER"u8, "BEFORE"u8), List(context, args[0]));
        foreach (var index in IndexesOf(context, list.Records, args[2], reverse: false))
        {
            var edit = list.Edit();
            edit.Insert(isAfter ? index + 1 : index, context.Checked(args[3]));
            return Reply.Integer(list.Save(edit, "linsert").Count);
        }

        return Reply.Integer(list.Count == 0 ? 0 : -1);
    }

    private static Reply Remove(Context context, ReadOnlySpan<Bytes> args)
    {
        var (count, list, element) = (args[1].ToNumber(), List(context, args[0]), args[2]);
        var edit = list.Edit();
        foreach (var index in IndexesOf(context, list.Records, element, reverse: count < 0).Take(Limit(count)))
            edit.Remove(index);
        return Reply.Integer(list.Count - list.Save(edit, "lrem").Count);
    }

    private static Reply Trim(Context context, ReadOnlySpan<Bytes> args)
    {
        var (first, last, list) = (args[1].ToNumber(), args[2].ToNumber(), List(context, args[0]));
        var ((start, end), edit) = (Collections.Range(first, last, list.Count), list.Edit());
        edit.Remove(0, start);
        edit.Remove(end, list.Count - end);
        if (edit.IsEmpty && list.Count > 0)
            list.Notify("ltrim");
        list.Save(edit, "ltrim");
        return Reply.Ok;
    }
}
