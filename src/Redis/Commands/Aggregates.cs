using Failover.Core.Store.Records;

namespace Failover.Redis.Commands;

/// <summary>Replies with many elements, which go from the store's pages straight into RESP.</summary>
internal static class Aggregates
{
    /// <summary>Encoding this many elements takes about as long as handling one of them.</summary>
    private const int ElementsPerWork = 16;
    private const int FramingBytes = 8;

    /// <summary>All partitions on a thread share it.</summary>
    [ThreadStatic]
    private static ReplyWriter? _writer;

    /// <summary>Ends the replies of the current unit.</summary>
    public static void Reset() => _writer?.Reset();

    /// <param name="kind">Its RESP3 type.</param>
    /// <param name="count">The number of elements. A map has two for each key.</param>
    /// <param name="bytes">About the length of their content.</param>
    public static ReplyWriter BeginAggregate(this Context context, char kind, int count, long bytes)
    {
        context.Expect(count, context.IsInScript ? count : (count / ElementsPerWork) + (bytes >> 12));
        var writer = _writer ??= new ReplyWriter();
        writer.Begin(context.IsResp3, bytes + ((long)FramingBytes * count), context.Limits.ReplyBytes);
        writer.Aggregate(kind, count);
        return writer;
    }

    public static Reply EndAggregate(this Context context, ReplyWriter writer)
    {
        if (!writer.IsTooLarge && !context.IsInScript)
            return Reply.Encoded(writer.End());
        var encoded = writer.End().Span;
        writer.Discard();
        return writer.IsTooLarge ? throw context.ReplyTooLarge : EncodedReplies.Decode(ref encoded);
    }

    /// <summary>An aggregate of bulk strings.</summary>
    public static Reply Aggregate(this Context context, char kind, IReadOnlyCollection<Bytes> strings)
    {
        var writer = context.BeginAggregate(kind, strings.Count, strings.Sum(text => (long)text.Length));
        foreach (var text in strings)
            writer.Bulk(text.Span);
        return context.EndAggregate(writer);
    }

    /// <summary>An aggregate of a range of records.</summary>
    /// <param name="write">Writes the elements of one record.</param>
    /// <param name="each">Their number.</param>
    public static Reply Aggregate(
        this Context context,
        char kind,
        RecordSequence records,
        (int Start, int End, bool Reverse) range,
        Action<ReplyWriter, ReadOnlySpan<byte>> write,
        int each = 1
    )
    {
        var (start, end, reverse) = range;
        var writer = context.BeginAggregate(kind, (end - start) * each, records.BytesAround(start, end));
        records.ForEach(start, end, reverse, writer, write);
        return context.EndAggregate(writer);
    }
}
