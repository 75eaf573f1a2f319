using System.Buffers.Binary;
using Failover.Core.Store.Records;

namespace Failover.Redis.Commands;

/// <summary>Arguments and steps that the commands of several types share.</summary>
internal static class Collections
{
    /// <summary>A scan returns a collection of this size in one page, as Redis does.</summary>
    private const int MaxUnpaged = 128;

    /// <summary>Converts inclusive indexes, which count from the end if negative, to a range whose end is exclusive.</summary>
    public static (int Start, int End) Range(long first, long last, int count)
    {
        first = Math.Max(first < 0 ? first + count : first, 0);
        last = Math.Min(last < 0 ? last + count : last, count - 1);
        return first > last ? (0, 0) : ((int)first, (int)last + 1);
    }

    public static long ToCount(this Bytes text) => text.AtLeast(0, "ERR value is out of range, must be positive");

    /// <summary>A number whose sign has a meaning of its own.</summary>
    public static long ToSigned(this Bytes text) =>
        text.ToNumber() is not long.MinValue and var number
            ? number
            : throw new ErrorReplyException(
                $"ERR value is out of range, value must between {-long.MaxValue} and {long.MaxValue}"
            );

    /// <summary>Reads seconds, with a fraction.</summary>
    /// <returns>Milliseconds; 0 waits forever.</returns>
    public static long ToTimeout(this Bytes text) =>
        Math.Ceiling(text.ToDouble("ERR timeout is not a float or out of range") * 1000) switch
        {
            < 0 => throw new ErrorReplyException("ERR timeout is negative"),
            >= long.MaxValue => throw new ErrorReplyException("ERR timeout is out of range"),
            var milliseconds => (long)milliseconds,
        };

    /// <summary>The arguments of <c>LMPOP</c> and <c>ZMPOP</c>: the keys behind their number, an end, and a count.</summary>
    public static (Bytes[] Keys, bool IsFirstEnd, long Count) ParseMultiPop(
        ReadOnlySpan<Bytes> args,
        ReadOnlySpan<byte> first,
        ReadOnlySpan<byte> second
    )
    {
        var keys = args[0].AtLeast(1, "ERR numkeys should be greater than 0");
        var rest = keys < args.Length - 1 ? args[((int)keys + 1)..] : throw Errors.Syntax;
        var isFirstEnd = rest[0].Choose(first, second);
        var count =
            rest is [_, var name, var number, ..] && name.Is("COUNT"u8)
                ? number.AtLeast(1, "ERR count should be greater than 0")
                : 0;
        return rest.Length == (count == 0 ? 1 : 3)
            ? (args.Slice(1, (int)keys).ToArray(), isFirstEnd, Math.Max(count, 1))
            : throw Errors.Syntax;
    }

    /// <summary>Pops from the first key that has elements to spare, or blocks.</summary>
    /// <param name="timeout">Null for a command that does not block.</param>
    /// <param name="count">The elements that one such command takes.</param>
    /// <returns>Null if there is nothing to take.</returns>
    public static Reply? PopAny(
        this Context context,
        ReadOnlySpan<Bytes> keys,
        DataType type,
        long? timeout,
        long count,
        Func<Bytes, Stored, Reply> pop
    )
    {
        // Whether the keys share a partition must not depend on the data.
        foreach (var key in keys)
            context.Key(key);
        var conditions = new Blocking.Condition[keys.Length];
        for (var i = 0; i < keys.Length; i++)
        {
            var stored = new Stored(context, keys[i], type);
            var elements = type == DataType.SortedSet ? stored.Count / 2 : stored.Count;
            if (context.MayTake(conditions[i] = stored.NotEmpty, elements, count))
                return pop(keys[i], stored);
        }

        if (timeout is { } milliseconds)
            context.Block(milliseconds, conditions);
        return null;
    }

    /// <summary>Random indexes below <paramref name="size"/>: distinct ones, or with repetitions if the count is negative.</summary>
    public static int[] Sample(this Context context, int size, long count)
    {
        var wanted =
            size == 0 ? 0
            : count < 0 ? -count
            : Math.Min(count, size);
        context.Expect(wanted);
        if (count < 0)
            return [.. Enumerable.Range(0, (int)wanted).Select(_ => Random.Shared.Next(size))];

        // Floyd's algorithm takes time in proportion to the count, not the size.
        var chosen = new HashSet<int>();
        for (var last = size - (int)wanted; last < size; last++)
        {
            if (!chosen.Add(Random.Shared.Next(last + 1)))
                chosen.Add(last);
        }

        int[] indexes = [.. chosen];
        Random.Shared.Shuffle(indexes);
        return indexes;
    }

    /// <summary>A page of the sorted records that start with a prefix and a hash. The cursor is the next hash.</summary>
    /// <param name="read">Returns a record's member, and any further elements of the reply.</param>
    public static Reply Scan(
        this Context context,
        ReadOnlySpan<Bytes> args,
        DataType type,
        byte[] prefix,
        Func<Bytes, Bytes[]> read
    )
    {
        var cursor = (uint)ScanOptions.ToCursor(args[1]);
        var records = new Stored(context, args[0], type).Records;
        if (records.Count == 0)
            return ScanOptions.End;
        var options = ScanOptions.Parse(args[2..], hasType: false);
        byte[] from = [.. prefix, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(from.AsSpan(prefix.Length), cursor);
        var start = records.LowerBound(from);
        var end =
            records.Count - start <= Math.Max(options.Count, cursor == 0 ? MaxUnpaged : 0)
                ? records.Count
                : records.UpperBound(records[start + options.Count - 1].Span[..from.Length]);
        var page = records.Range(start, end).Select(read).ToList();
        context.Spend(page.Count + (page.Sum(item => (long)item[0].Length) * options.Pattern.Pattern.Length / 1024));
        return ScanOptions.Page(
            end == records.Count ? 0 : BinaryPrimitives.ReadUInt32BigEndian(records[end].Span[prefix.Length..]),
            context.Aggregate(
                '*',
                page.Where(item => options.Pattern.Matches(item[0].Span)).SelectMany(item => item).ToList()
            )
        );
    }
}
