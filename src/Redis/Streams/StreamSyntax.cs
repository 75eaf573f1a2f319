using Failover.Core.Store.Streams;
using Failover.Core.Store.Trees;
using Failover.Redis.Commands;

namespace Failover.Redis.Streams;

/// <summary>The arguments and replies that the stream commands share.</summary>
internal static class StreamSyntax
{
    public static ErrorReplyException InvalidId => new("ERR Invalid stream ID specified as stream command argument");

    public static (Stored Stored, StreamView View) Stream(this Context context, Bytes key) =>
        new Stored(context, key, DataType.Stream).WithView();

    public static (Stored Stored, StreamView View) WithView(this Stored stored) => (stored, new(stored.Records));

    public static StreamId ToId(this Bytes text, ulong defaultSequence = 0) =>
        StreamId.Parse(text.Span, defaultSequence) ?? throw InvalidId;

    /// <summary>Also accepts <c>-</c> and <c>+</c>.</summary>
    public static StreamId ToIdOrEnd(this Bytes text, ulong defaultSequence = 0) =>
        text.Span switch
        {
            [(byte)'-'] => default,
            [(byte)'+'] => StreamId.Max,
            _ => text.ToId(defaultSequence),
        };

    /// <summary>Also accepts an exclusive bound, and returns the inclusive one.</summary>
    public static StreamId ToBound(this Bytes text, bool isEnd)
    {
        var sequence = isEnd ? ulong.MaxValue : 0;
        if (text.Span is not [(byte)'(', _, ..])
            return text.ToIdOrEnd(sequence);
        var id = new Bytes(text.Memory[1..]).ToId(sequence);
        return id == (isEnd ? default : StreamId.Max)
            ? throw new ErrorReplyException($"ERR invalid {(isEnd ? "end" : "start")} ID for the interval")
            : new StreamId(isEnd ? id.Value - 1 : id.Value + 1);
    }

    public static Reply ToReply(this StreamId id) =>
        Reply.Bulk(id.Format(stackalloc byte[StreamId.MaxTextLength]).ToArray());

    public static Reply ToReply(this StreamEntry entry) =>
        Reply.Array(entry.Id.ToReply(), Reply.Array([.. entry.Fields.Select(Reply.Bulk)]));

    public static Reply Entries(this Context context, StreamView stream, int start, int end, bool reverse = false)
    {
        context.Spend((end - start) / 4);
        return context.Aggregate('*', stream.Records, (start, end, reverse), WriteEntry);
    }

    public static ConsumerGroup GroupOrFail(this StreamView stream, Bytes key, Bytes name, string where = "") =>
        stream.Group(name)
        ?? throw new ErrorReplyException($"NOGROUP No such key '{key}' or consumer group '{name}'{where}");

    /// <summary>The error of the commands that have checked the key already.</summary>
    public static ConsumerGroup ExistingGroup(this StreamView stream, Bytes key, Bytes name) =>
        stream.Group(name)
        ?? throw new ErrorReplyException($"NOGROUP No such consumer group '{name}' for key name '{key}'");

    public static ErrorReplyException BadSubcommand(Bytes name, string command) =>
        new($"ERR unknown subcommand or wrong number of arguments for '{name}'. Try {command} HELP.");

    private static void WriteEntry(ReplyWriter to, ReadOnlySpan<byte> record)
    {
        var fields = StreamEntry.Split(record, out var id);
        to.Aggregate('*', 2);
        to.Bulk(id.Format(stackalloc byte[StreamId.MaxTextLength]));
        to.Aggregate('*', Leaves.Count(fields));
        for (var at = 0; at < fields.Length; )
            to.Bulk(Leaves.Read(fields, ref at));
    }
}
