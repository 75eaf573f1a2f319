using Failover.Core.Store.Streams;
using Failover.Redis.Commands;

namespace Failover.Redis.Streams;

/// <summary><c>XINFO</c>.</summary>
internal sealed class StreamInfo(Context context, StreamView stream)
{
    public static readonly CommandSpec Command = new("XINFO", -2, Traits.Key, Run)
    {
        KeyAt = 2,
        Subcommands = new()
        {
            ["STREAM"] = -3,
            ["GROUPS"] = 3,
            ["CONSUMERS"] = 4,
        },
    };

    private static Reply Run(Context context, ReadOnlySpan<Bytes> args)
    {
        var stream = context.Stream(args[1]).View is { Exists: true } found ? found : throw Errors.NoSuchKey;
        var info = new StreamInfo(context, stream);
        context.Spend(8L * (stream.Count(StreamSection.Groups) + stream.Count(StreamSection.Consumers)));
        if (args[0].Is("GROUPS"u8))
            return Reply.Array([.. stream.Groups.Select(info.Describe)]);
        if (args[0].Is("CONSUMERS"u8))
            return Reply.Array([
                .. stream.Consumers(stream.ExistingGroup(args[1], args[2]).Name).Select(info.Describe),
            ]);
        return args[2..] switch
        {
            [] => info.Brief(),
            [var full] when full.Is("FULL"u8) => info.Full(10),
            [var full, var name, var text] when full.Is("FULL"u8) && name.Is("COUNT"u8) => info.Full(
                text.ToNumber() switch
                {
                    < 0 => 10,
                    0 => int.MaxValue,
                    var count => int.CreateSaturating(count),
                }
            ),
            _ => throw StreamSyntax.BadSubcommand(args[0], "XINFO"),
        };
    }

    private static Reply Map(params (string Name, Reply Value)[] fields) =>
        Reply.Map([.. fields.SelectMany(field => new[] { Reply.Bulk(field.Name), field.Value })]);

    private static Reply Known(long? number) => number is { } known ? Reply.Integer(known) : Reply.Null;

    /// <summary>There is no radix tree, but clients expect its two fields.</summary>
    private (string, Reply)[] Overview() =>
        [
            ("length", Reply.Integer(stream.Length)),
            ("radix-tree-keys", Reply.Integer(0)),
            ("radix-tree-nodes", Reply.Integer(0)),
            ("last-generated-id", stream.Header.LastId.ToReply()),
            ("max-deleted-entry-id", stream.Header.MaxDeletedId.ToReply()),
            ("entries-added", Reply.Integer(stream.Header.EntriesAdded)),
            ("recorded-first-entry-id", stream.FirstId.ToReply()),
        ];

    private (string, Reply)[] Progress(ConsumerGroup group) =>
        [
            ("last-delivered-id", group.LastDeliveredId.ToReply()),
            ("entries-read", Known(group.EntriesRead < 0 ? null : group.EntriesRead)),
            ("lag", Known(new GroupProgress(stream).LagOf(group))),
        ];

    private Reply Brief() =>
        Map([
            .. Overview(),
            ("groups", Reply.Integer(stream.Count(StreamSection.Groups))),
            ("first-entry", stream.Entries(0, stream.Length).FirstOrDefault()?.ToReply() ?? Reply.Null),
            ("last-entry", stream.Entries(0, stream.Length, reverse: true).FirstOrDefault()?.ToReply() ?? Reply.Null),
        ]);

    private Reply Describe(ConsumerGroup group) =>
        Map([
            ("name", Reply.Bulk(group.Name)),
            ("consumers", Reply.Integer(stream.Count(StreamSection.Consumers, group.Name))),
            ("pending", Reply.Integer(stream.Count(StreamSection.Pending, group.Name))),
            .. Progress(group),
        ]);

    private Reply Describe(Consumer consumer) =>
        Map(
            ("name", Reply.Bulk(consumer.Name)),
            ("pending", Reply.Integer(stream.Count(StreamSection.Owned, consumer.Group, consumer.Name))),
            ("idle", Reply.Integer(Math.Max(0, context.UnixMilliseconds - consumer.SeenTime))),
            (
                "inactive",
                Reply.Integer(
                    consumer.ActiveTime < 0 ? -1 : Math.Max(0, context.UnixMilliseconds - consumer.ActiveTime)
                )
            )
        );

    private Reply Full(int count) =>
        Map([
            .. Overview(),
            ("entries", context.Entries(stream, 0, Math.Min(count, stream.Length))),
            ("groups", Reply.Array([.. stream.Groups.Select(group => Full(group, count))])),
        ]);

    private Reply Full(ConsumerGroup group, int count) =>
        Map([
            ("name", Reply.Bulk(group.Name)),
            .. Progress(group),
            .. Pending(group.Name, null, count),
            ("consumers", Reply.Array([.. stream.Consumers(group.Name).Select(consumer => Full(consumer, count))])),
        ]);

    private Reply Full(Consumer consumer, int count) =>
        Map([
            ("name", Reply.Bulk(consumer.Name)),
            ("seen-time", Reply.Integer(consumer.SeenTime)),
            ("active-time", Reply.Integer(consumer.ActiveTime)),
            .. Pending(consumer.Group, consumer.Name, count),
        ]);

    private (string, Reply)[] Pending(Bytes group, Bytes? consumer, int count)
    {
        var total = consumer is { } name
            ? stream.Count(StreamSection.Owned, group, name)
            : stream.Count(StreamSection.Pending, group);
        var entries =
            from pending in stream.Pending(@group, consumer, default, StreamId.Max).Take(count)
            select Reply.Array([
                pending.Id.ToReply(),
                .. consumer is null ? [Reply.Bulk(pending.Consumer)] : Array.Empty<Reply>(),
                Reply.Integer(pending.DeliveryTime),
                Reply.Integer(pending.Deliveries),
            ]);
        context.Expect(Math.Min(count, total));
        return [("pel-count", Reply.Integer(total)), ("pending", Reply.Array([.. entries]))];
    }
}
