using Failover.Core.Store.Records;
using Failover.Core.Store.Streams;
using Failover.Redis.Commands;

namespace Failover.Redis.Streams;

/// <summary>The commands that manage consumer groups and list their pending entries.</summary>
internal static class GroupCommands
{
    public static readonly CommandSpec[] All =
    [
        new("XGROUP", -2, Traits.WritesKey, Manage)
        {
            KeyAt = 2,
            Subcommands = new()
            {
                ["CREATE"] = -5,
                ["SETID"] = -5,
                ["DESTROY"] = 4,
                ["CREATECONSUMER"] = 5,
                ["DELCONSUMER"] = 5,
            },
        },
        new("XACK", -4, Traits.Removes, Acknowledge),
        new("XPENDING", -3, Traits.Key, Pending),
    ];

    /// <summary>Records a consumer's attempt to read or claim, and creates it if necessary.</summary>
    public static void Touch(
        this Context context,
        Stored stored,
        RecordEdit edit,
        Bytes group,
        Bytes name,
        bool isActive
    )
    {
        var (before, now) = (new StreamView(stored.Records).ConsumerOf(group, name), context.UnixMilliseconds);
        if (before is null)
            stored.Notify("xgroup-createconsumer");
        edit.Put(new Consumer(group, context.Checked(name), now, isActive ? now : before?.ActiveTime ?? -1));
    }

    private static Reply Manage(Context context, ReadOnlySpan<Bytes> args)
    {
        var (action, key, name) = (args[0].ToString().ToUpperInvariant(), args[1], args[2]);
        var (makesStream, entriesRead) = (false, -1L);
        for (var i = 4; i < args.Length; i++)
        {
            if (action == "CREATE" && args[i].Is("MKSTREAM"u8))
                makesStream = true;
            else if (!args[i].Is("ENTRIESREAD"u8) || ++i == args.Length)
                throw StreamSyntax.BadSubcommand(args[0], "XGROUP");
            else if ((entriesRead = args[i].ToNumber()) < -1)
                throw new ErrorReplyException("ERR value for ENTRIESREAD must be positive or -1");
        }

        var (stored, stream) = context.Stream(key);
        if (!stream.Exists && !makesStream)
            throw new ErrorReplyException(
                "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically."
            );
        if (action is not ("CREATE" or "DESTROY"))
            stream.ExistingGroup(key, name);
        var (edit, reply) = (stored.Edit(), Reply.Ok);
        switch (action)
        {
            case "CREATE" or "SETID":
                var id =
                    args[3].Span is [(byte)'$'] ? stream.Header.LastId
                    : action == "CREATE" ? args[3].ToId()
                    : args[3].ToIdOrEnd();
                if (action == "CREATE" && stream.Group(name) is not null)
                    throw new ErrorReplyException("BUSYGROUP Consumer Group name already exists");
                if (!stream.Exists)
                    edit.Put(new StreamHeader());
                edit.Put(new ConsumerGroup(context.Checked(name), id, entriesRead));
                break;
            case "DESTROY":
                for (var section = StreamSection.Groups; section <= StreamSection.Owned; section++)
                    edit.RemoveAll(StreamRecords.Key(section, [name]).Span);
                reply = Reply.Flag(!edit.IsEmpty);
                break;
            case "CREATECONSUMER":
                if (stream.ConsumerOf(name, args[3]) is null)
                    edit.Put(new Consumer(name, context.Checked(args[3]), context.UnixMilliseconds, -1));
                reply = Reply.Flag(!edit.IsEmpty);
                break;
            default:
                reply = Reply.Integer(stream.Count(StreamSection.Owned, name, args[3]));
                context.Spend(4 * reply.Number);
                foreach (var pending in stream.Pending(name, args[3], default, StreamId.Max))
                    edit.Remove(pending);
                edit.RemoveAll(StreamRecords.Key(StreamSection.Consumers, [name, args[3]]).Span);
                break;
        }

        stored.Save(edit, $"xgroup-{action.ToLowerInvariant()}");
        return reply;
    }

    private static Reply Acknowledge(Context context, ReadOnlySpan<Bytes> args)
    {
        var ((stored, stream), group) = (context.Stream(args[0]), args[1]);
        var ids = stream.Group(group) is null ? [] : Array.ConvertAll(args[2..].ToArray(), text => text.ToId());
        var (edit, pending) = (
            stored.Edit(),
            ids.Distinct().Select(id => stream.Pending(group, id)).OfType<PendingEntry>().ToList()
        );
        foreach (var entry in pending)
            edit.Remove(entry);
        stored.Save(edit, null);
        return Reply.Integer(pending.Count);
    }

    private static Reply Pending(Context context, ReadOnlySpan<Bytes> args)
    {
        if (args.Length == 2)
            return Summary(context, args[0], args[1]);
        if (args.Length is < 5 or > 8)
            throw Errors.Syntax;
        var (minIdle, range) = (args[2].Is("IDLE"u8) ? args[3].ToNumber() : 0, args[2].Is("IDLE"u8) ? 4 : 2);
        var count = args.Length < range + 3 ? throw Errors.Syntax : int.CreateSaturating(args[range + 2].ToNumber());
        var (from, to) = (args[range].ToBound(isEnd: false), args[range + 1].ToBound(isEnd: true));
        var stream = context.Stream(args[0]).View;
        var group = stream.GroupOrFail(args[0], args[1]).Name;
        var replies = new List<Reply>();
        foreach (
            var pending in stream.Pending(group, args.Length > range + 3 ? args[range + 3] : default(Bytes?), from, to)
        )
        {
            if (replies.Count >= count)
                break;
            context.Spend(1);
            if (Math.Max(0, context.UnixMilliseconds - pending.DeliveryTime) is var idle && idle >= minIdle)
                replies.Add(
                    Reply.Array(
                        pending.Id.ToReply(),
                        Reply.Bulk(pending.Consumer),
                        Reply.Integer(idle),
                        Reply.Integer(pending.Deliveries)
                    )
                );
        }

        return Reply.Array(replies);
    }

    private static Reply Summary(Context context, Bytes key, Bytes group)
    {
        var stream = context.Stream(key).View;
        stream.GroupOrFail(key, group);
        if (stream.Count(StreamSection.Pending, group) is not (> 0 and var count))
            return Reply.Array(Reply.Integer(0), Reply.Null, Reply.Null, Reply.NullArray);
        context.Spend(4L * stream.Count(StreamSection.Consumers, group));
        var owners =
            from consumer in stream.Consumers(@group)
            let owned = stream.Count(StreamSection.Owned, consumer.Group, consumer.Name)
            where owned > 0
            select Reply.Array(Reply.Bulk(consumer.Name), Reply.Bulk(ArgumentParser.FromNumber(owned)));
        return Reply.Array(Reply.Integer(count), End(reverse: false), End(reverse: true), Reply.Array([.. owners]));

        Reply End(bool reverse) => stream.Pending(group, null, default, StreamId.Max, reverse).First().Id.ToReply();
    }
}
