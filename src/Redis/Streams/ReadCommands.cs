using Failover.Core.Store.Records;
using Failover.Core.Store.Streams;
using Failover.Redis.Blocking;
using Failover.Redis.Commands;

namespace Failover.Redis.Streams;

/// <summary><c>XREAD</c> and <c>XREADGROUP</c>.</summary>
internal static class ReadCommands
{
    public static readonly CommandSpec[] All =
    [
        new("XREAD", -4, Traits.Key | Traits.Blocks, (c, a) => Read(c, a, inGroup: false))
        {
            KeyAt = CommandSpec.AfterStreams,
        },
        new("XREADGROUP", -7, Traits.WritesKey | Traits.Consumes | Traits.Blocks | Traits.Drains, (c, a) =>
            Read(c, a, inGroup: true)
        )
        {
            KeyAt = CommandSpec.AfterStreams,
        },
    ];

    /// <param name="Keys">The index of the first key.</param>
    private sealed record Request(
        int Keys,
        int Count,
        long? Timeout,
        Bytes? Group,
        Bytes Consumer,
        bool IsAcknowledged
    );

    private static Reply Read(Context context, ReadOnlySpan<Bytes> args, bool inGroup)
    {
        var request = Parse(args, inGroup);
        var keys = args.Slice(request.Keys, (args.Length - request.Keys) / 2);
        var (after, conditions) = (new StreamId?[keys.Length], new Condition[keys.Length]);
        for (var i = 0; i < keys.Length; i++)
        {
            var (stored, stream) = context.Stream(keys[i]);
            if (request.Group is { } group)
                stream.GroupOrFail(keys[i], group, " in XREADGROUP with GROUP option");
            after[i] = ParseStart(args[request.Keys + keys.Length + i], stream, inGroup);
            conditions[i] = new Condition(stored.Key, DataType.Stream, request.Group, after[i] ?? default);
        }

        var found = new List<Reply[]>();
        for (var i = 0; i < keys.Length; i++)
        {
            var entries = request.Group is { } group
                ? ReadInGroup(context, keys[i], group, after[i], conditions[i], request)
                : ReadAfter(context, context.Stream(keys[i]).View, conditions[i].After, request.Count);
            if (entries is not null)
                found.Add([Reply.Bulk(keys[i]), entries]);
        }

        if (found.Count > 0)
            return context.IsResp3
                ? Reply.Map([.. found.SelectMany(pair => pair)])
                : Reply.Array([.. found.Select(Reply.Array)]);

        // The retry names the IDs that "$" stands for now, so it misses no entry.
        if (request.Timeout is { } timeout)
            context.Block(
                timeout,
                conditions,
                inGroup ? [] : ["XREAD", .. args[..^keys.Length], .. after.Select(id => new Bytes($"{id}"))]
            );
        return Reply.NullArray;
    }

    private static Request Parse(ReadOnlySpan<Bytes> args, bool inGroup)
    {
        var request = new Request(0, int.MaxValue, null, null, default, false);
        for (var i = 0; request.Keys == 0; i++)
        {
            var (word, more) = i < args.Length ? (args[i], args.Length - 1 - i) : throw Errors.Syntax;
            if (word.Is("BLOCK"u8) && more > 0)
                request = request with { Timeout = args[++i].ToMilliseconds() };
            else if (word.Is("COUNT"u8) && more > 0)
                request = request with
                {
                    Count = args[++i].ToNumber() is > 0 and var count ? int.CreateSaturating(count) : int.MaxValue,
                };
            else if (word.Is("STREAMS"u8) && more > 0)
                request =
                    more % 2 == 0
                        ? request with
                        {
                            Keys = i + 1,
                        }
                        : throw new ErrorReplyException(
                            $"ERR Unbalanced '{(inGroup ? "xreadgroup" : "xread")}' list of streams: for each stream key an ID or '{(inGroup ? '>' : '$')}' must be specified."
                        );
            else if (word.Is("GROUP"u8) && more > 1)
                request = inGroup
                    ? request with
                    {
                        Group = args[++i],
                        Consumer = args[++i],
                    }
                    : throw OnlyInGroup("GROUP");
            else if (word.Is("NOACK"u8))
                request = inGroup ? request with { IsAcknowledged = true } : throw OnlyInGroup("NOACK");
            else
                throw Errors.Syntax;
        }

        return inGroup && request.Group is null
            ? throw new ErrorReplyException("ERR Missing GROUP option for XREADGROUP")
            : request;

        static ErrorReplyException OnlyInGroup(string option) =>
            new($"ERR The {option} option is only supported by XREADGROUP. You called XREAD instead.");
    }

    /// <returns>Null for the entries that the group has not delivered yet.</returns>
    private static StreamId? ParseStart(Bytes text, StreamView stream, bool inGroup) =>
        text.Span switch
        {
            [(byte)'$'] when inGroup => throw new ErrorReplyException(
                "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set."
            ),
            [(byte)'>'] when !inGroup => throw new ErrorReplyException(
                "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option."
            ),
            [(byte)'$'] => stream.Header.LastId,
            [(byte)'>'] => null,
            _ => text.ToId(),
        };

    private static Reply? ReadAfter(Context context, StreamView stream, StreamId after, int count) =>
        stream.Through(after) is var start && start < stream.Length
            ? context.Entries(stream, start, start + Math.Min(count, stream.Length - start))
            : null;

    private static Reply? ReadInGroup(
        Context context,
        Bytes key,
        Bytes name,
        StreamId? after,
        Condition condition,
        Request request
    )
    {
        var (stored, stream) = context.Stream(key);
        var (group, edit) = (stream.GroupOrFail(key, name), stored.Edit());
        var reply =
            after is { } id ? ReadPending(context, stream, edit, name, id, request)
            : context.MayTake(condition, stream.Length - stream.Through(group.LastDeliveredId), request.Count)
                ? Deliver(context, stream, edit, group, request)
            : null;
        context.Touch(
            stored,
            edit,
            name,
            request.Consumer,
            isActive: after is null && reply is not null && !request.IsAcknowledged
        );
        stored.Save(edit, null);
        return reply;
    }

    private static Reply Deliver(
        Context context,
        StreamView stream,
        RecordEdit edit,
        ConsumerGroup group,
        Request request
    )
    {
        var (start, progress) = (stream.Through(group.LastDeliveredId), new GroupProgress(stream));
        var end = start + Math.Min(request.Count, stream.Length - start);
        context.Spend(3L * (end - start));
        var reply = context.Entries(stream, start, end);
        foreach (var entry in stream.Entries(start, end))
        {
            group = progress.Advance(group, entry.Id);
            if (!request.IsAcknowledged)
                edit.Put(new PendingEntry(group.Name, entry.Id, request.Consumer, context.UnixMilliseconds, 1));
        }

        edit.Put(group);
        return reply;
    }

    private static Reply ReadPending(
        Context context,
        StreamView stream,
        RecordEdit edit,
        Bytes group,
        StreamId after,
        Request request
    )
    {
        var replies = new List<Reply>();
        foreach (
            var pending in stream
                .Pending(group, request.Consumer, after, StreamId.Max)
                .Where(p => p.Id > after)
                .Take(request.Count)
        )
        {
            context.Spend(4);
            var entry = stream.Entry(pending.Id);
            replies.Add(entry?.ToReply() ?? Reply.Array(pending.Id.ToReply(), Reply.NullArray));
            if (entry is not null)
                edit.Put(pending with { DeliveryTime = context.UnixMilliseconds, Deliveries = pending.Deliveries + 1 });
        }

        return Reply.Array(replies);
    }
}
