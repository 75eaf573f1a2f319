using Failover.Core.Store.Streams;
using Failover.Redis.Commands;

namespace Failover.Redis.Streams;

/// <summary><c>XCLAIM</c> and <c>XAUTOCLAIM</c>. Both drop pending entries that were deleted from the stream.</summary>
internal static class ClaimCommands
{
    /// <summary><c>XAUTOCLAIM</c> looks at this many pending entries for each that it may claim.</summary>
    private const int Attempts = 10;

    public static readonly CommandSpec[] All =
    [
        new("XCLAIM", -6, Traits.WritesKey | Traits.Drains, Claim),
        new("XAUTOCLAIM", -6, Traits.WritesKey | Traits.Drains, ClaimIdle),
    ];

    private static Reply Claim(Context context, ReadOnlySpan<Bytes> args)
    {
        var (stored, stream) = context.Stream(args[0]);
        var (group, consumer, now) = (stream.GroupOrFail(args[0], args[1]), args[2], context.UnixMilliseconds);
        var (minIdle, ids, i) = (Number(args[3], "min-idle-time"), new List<StreamId>(), 4);
        for (; i < args.Length && StreamId.Parse(args[i].Span) is { } id; i++)
            ids.Add(id);
        var (isForced, onlyIds, time, deliveries, lastId) = (false, false, now, -1L, default(StreamId));
        for (; i < args.Length; i++)
        {
            var hasValue = i + 1 < args.Length;
            if (args[i].Is("FORCE"u8))
                isForced = true;
            else if (args[i].Is("JUSTID"u8))
                onlyIds = true;
            else if (args[i].Is("IDLE"u8) && hasValue)
                time = now - Number(args[++i], "IDLE option");
            else if (args[i].Is("TIME"u8) && hasValue)
                time = Number(args[++i], "TIME option");
            else if (args[i].Is("RETRYCOUNT"u8) && hasValue)
                deliveries = Number(args[++i], "RETRYCOUNT option");
            else if (args[i].Is("LASTID"u8) && hasValue)
                lastId = args[++i].ToId();
            else
                throw new ErrorReplyException($"ERR Unrecognized XCLAIM option '{args[i]}'");
        }

        // An ID may be named twice, and the second claim sees the first.
        var (claimed, replies, edit) = (new Dictionary<StreamId, PendingEntry>(), new List<Reply>(), stored.Edit());
        foreach (var id in ids)
        {
            context.Spend(4);
            var (entry, pending) = (stream.Entry(id), claimed.GetValueOrDefault(id) ?? stream.Pending(group.Name, id));
            if (entry is null && pending is not null)
                edit.Remove(pending);
            if (entry is null || (pending is null ? !isForced : minIdle > 0 && now - pending.DeliveryTime < minIdle))
                continue;
            var count = deliveries >= 0 ? deliveries : (pending?.Deliveries ?? 1) + (onlyIds ? 0 : 1);
            claimed[id] = new PendingEntry(group.Name, id, consumer, time < 0 || time > now ? now : time, count);
            replies.Add(onlyIds ? id.ToReply() : entry.ToReply());
        }

        foreach (var pending in claimed.Values)
            edit.Put(pending);
        if (lastId > group.LastDeliveredId)
            edit.Put(group with { LastDeliveredId = lastId });
        context.Touch(stored, edit, group.Name, consumer, isActive: claimed.Count > 0);
        stored.Save(edit, null);
        return Reply.Array(replies);
    }

    private static Reply ClaimIdle(Context context, ReadOnlySpan<Bytes> args)
    {
        var (minIdle, from) = (Number(args[3], "min-idle-time", "XAUTOCLAIM"), args[4].ToBound(isEnd: false));
        var (count, onlyIds, now) = (100L, false, context.UnixMilliseconds);
        for (var i = 5; i < args.Length; i++)
        {
            if (args[i].Is("JUSTID"u8))
                onlyIds = true;
            else if (!args[i].Is("COUNT"u8) || ++i == args.Length)
                throw Errors.Syntax;
            else if ((count = ArgumentParser.TryNumber(args[i].Span) ?? 0) is < 1 or > long.MaxValue / StreamId.Size)
                throw new ErrorReplyException("ERR COUNT must be > 0");
        }

        var (stored, stream) = context.Stream(args[0]);
        var (group, edit, attempts) = (stream.GroupOrFail(args[0], args[1]).Name, stored.Edit(), count * Attempts);
        var (next, claimed, deleted) = (default(StreamId), new List<Reply>(), new List<Reply>());
        foreach (var pending in stream.Pending(group, null, from, StreamId.Max))
        {
            if (attempts-- == 0 || claimed.Count + deleted.Count == count)
            {
                next = pending.Id;
                break;
            }

            context.Spend(1);
            if (stream.Entry(pending.Id) is not { } entry)
            {
                edit.Remove(pending);
                deleted.Add(pending.Id.ToReply());
            }
            else if (minIdle <= 0 || now - pending.DeliveryTime >= minIdle)
            {
                edit.Put(new PendingEntry(group, entry.Id, args[2], now, pending.Deliveries + (onlyIds ? 0 : 1)));
                claimed.Add(onlyIds ? entry.Id.ToReply() : entry.ToReply());
            }
        }

        context.Touch(stored, edit, group, args[2], isActive: claimed.Count > 0);
        stored.Save(edit, null);
        return Reply.Array(next.ToReply(), Reply.Array(claimed), Reply.Array(deleted));
    }

    private static long Number(Bytes text, string what, string command = "XCLAIM") =>
        ArgumentParser.TryNumber(text.Span)
        ?? throw new ErrorReplyException($"ERR Invalid {what} argument for {command}");
}
