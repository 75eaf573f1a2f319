using Failover.Core.Store.Streams;
using Failover.Redis.Commands;

namespace Failover.Redis.Streams;

/// <summary>The commands on a stream's entries.</summary>
internal static class StreamCommands
{
    /// <summary>The default <c>LIMIT</c> of an approximate trim.</summary>
    private const long MaxTrimmed = 10_000;

    public static readonly CommandSpec[] All =
    [
        new("XADD", -5, Traits.WritesKey, Add),
        new("XTRIM", -4, Traits.Removes, Trim),
        new("XDEL", -3, Traits.Removes, Delete),
        new("XSETID", -3, Traits.WritesKey, SetId),
        new("XLEN", 2, Traits.Key, (c, a) => Reply.Integer(c.Stream(a[0]).View.Length)),
        new("XRANGE", -4, Traits.Key, (c, a) => Range(c, a, reverse: false)),
        new("XREVRANGE", -4, Traits.Key, (c, a) => Range(c, a, reverse: true)),
        .. ReadCommands.All,
        .. GroupCommands.All,
        .. ClaimCommands.All,
        StreamInfo.Command,
    ];

    /// <param name="Limit">0 for none.</param>
    /// <param name="End">The index of the first argument after the options.</param>
    private readonly record struct Options(long? MaxLength, StreamId? MinId, long Limit, bool MustExist, int End);

    private static Options ParseOptions(ReadOnlySpan<Bytes> args, bool isAdding)
    {
        var (options, isApproximate, limit, i) = (new Options(), false, default(long?), 1);
        for (; i < args.Length; i++)
        {
            var (isLength, more) = (args[i].Is("MAXLEN"u8), args.Length - 1 - i);
            if ((isLength || args[i].Is("MINID"u8)) && more > 0)
            {
                if (options is not { MaxLength: null, MinId: null })
                    throw Refused("syntax error, MAXLEN and MINID options at the same time are not compatible");
                if (more > 1 && args[i + 1].Span is [(byte)'~' or (byte)'='])
                    isApproximate = args[++i].Span[0] == '~';
                options = isLength
                    ? options with
                    {
                        MaxLength = NotNegative(args[++i], "MAXLEN"),
                    }
                    : options with
                    {
                        MinId = args[++i].ToId(),
                    };
            }
            else if (args[i].Is("LIMIT"u8) && more > 0)
                limit = NotNegative(args[++i], "LIMIT");
            else if (!isAdding)
                throw Errors.Syntax;
            else if (args[i].Is("NOMKSTREAM"u8))
                options = options with { MustExist = true };
            else
                break;
        }

        if (i < args.Length)
            ParseNewId(args[i]);
        if (options is { MaxLength: null, MinId: null } && limit > 0)
            throw Refused("syntax error, LIMIT cannot be used without specifying a trimming strategy");
        if (options is { MaxLength: null, MinId: null } && !isAdding)
            throw Refused("syntax error, XTRIM must be called with a trimming strategy");
        return limit is not null && !isApproximate
            ? throw Refused("syntax error, LIMIT cannot be used without the special ~ option")
            : options with
            {
                Limit = limit ?? (isApproximate ? MaxTrimmed : 0),
                End = i,
            };

        static long NotNegative(Bytes text, string name) =>
            text.ToNumber() is >= 0 and var number ? number : throw Refused($"The {name} argument must be >= 0.");
    }

    /// <returns>No ID for <c>*</c>.</returns>
    private static (StreamId? Id, bool HasSequence) ParseNewId(Bytes text) =>
        text.Span is [(byte)'*'] ? (null, false)
        : text.Span.EndsWith("-*"u8) && text.Span.Count((byte)'-') == 1 ? (new Bytes(text.Memory[..^2]).ToId(), false)
        : (text.ToId(), true);

    private static Reply Add(Context context, ReadOnlySpan<Bytes> args)
    {
        var options = ParseOptions(args, isAdding: true);
        if (args[options.End..] is not [var text, _, _, ..] words || words.Length % 2 == 0)
            throw Errors.Arity("xadd");
        var (given, hasSequence) = ParseNewId(text);
        if (hasSequence && given is { IsZero: true })
            throw Refused("The ID specified in XADD must be greater than 0-0");
        var (stored, stream) = context.Stream(args[0]);
        if (!stream.Exists && options.MustExist)
            return Reply.Null;
        var header = stream.Header;
        if (header.LastId == StreamId.Max)
            throw Refused("The stream has exhausted the last possible ID, unable to add more items");

        var (id, next) = (
            given ?? new StreamId((ulong)context.UnixMilliseconds, 0),
            new StreamId(header.LastId.Value + 1)
        );
        if (id < next && (given is null || (!hasSequence && id.Milliseconds == next.Milliseconds)))
            id = next;
        if (id < next)
            throw Refused("The ID specified in XADD is equal or smaller than the target stream top item");
        var edit = stored.Edit();
        edit.Put(new StreamEntry(id, Array.ConvertAll(words[1..].ToArray(), context.Checked)));
        edit.Put(header with { LastId = id, EntriesAdded = header.EntriesAdded + 1 });
        Trim(stored.Save(edit, "xadd"), options);
        return id.ToReply();
    }

    private static Reply Trim(Context context, ReadOnlySpan<Bytes> args)
    {
        var options = ParseOptions(args, isAdding: false);
        return Reply.Integer(Trim(context.Stream(args[0]).Stored, options));
    }

    /// <summary>Removing any range is cheap, so an approximate trim is exact too, up to its limit.</summary>
    private static int Trim(Stored stored, Options options)
    {
        var (stream, edit) = (new StreamView(stored.Records), stored.Edit());
        var excess =
            options.MinId is { } id ? stream.Before(id)
            : options.MaxLength is { } length ? Math.Max(0, stream.Length - length)
            : 0;
        var count = (int)(options.Limit == 0 ? excess : Math.Min(excess, options.Limit));
        edit.Remove(0, count);
        stored.Save(edit, "xtrim");
        return count;
    }

    private static Reply Delete(Context context, ReadOnlySpan<Bytes> args)
    {
        var (stored, stream) = context.Stream(args[0]);
        var ids = stream.Exists ? Array.ConvertAll(args[1..].ToArray(), text => text.ToId()) : [];
        var (header, edit) = (stream.Header, stored.Edit());
        var entries = ids.Distinct().Select(stream.Entry).OfType<StreamEntry>().ToList();
        foreach (var entry in entries)
        {
            edit.Remove(entry);
            header = entry.Id > header.MaxDeletedId ? header with { MaxDeletedId = entry.Id } : header;
        }

        if (entries.Count > 0)
            edit.Put(header);
        stored.Save(edit, "xdel");
        return Reply.Integer(entries.Count);
    }

    private static Reply SetId(Context context, ReadOnlySpan<Bytes> args)
    {
        var (id, added, deleted) = (args[1].ToId(), default(long?), default(StreamId));
        for (var options = args[2..]; !options.IsEmpty; options = options[2..])
        {
            if (options.Length < 2)
                throw Errors.Syntax;
            if (options[0].Choose("ENTRIESADDED"u8, "MAXDELETEDID"u8))
                added = options[1].ToNumber() is >= 0 and var count
                    ? count
                    : throw Refused("entries_added must be positive");
            else if (id < (deleted = options[1].ToId()))
                throw Refused("The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
        }

        var (stored, stream) = context.Stream(args[0]);
        var (header, edit) = (stream.Exists ? stream.Header : throw Errors.NoSuchKey, stored.Edit());
        if (id < header.MaxDeletedId)
            throw Refused("The ID specified in XSETID is smaller than current max_deleted_entry_id");
        if (stream.Through(id) < stream.Length)
            throw Refused("The ID specified in XSETID is smaller than the target stream top item");
        if (added < stream.Length)
            throw Refused("The entries_added specified in XSETID is smaller than the target stream length");
        edit.Put(new StreamHeader(id, deleted.IsZero ? header.MaxDeletedId : deleted, added ?? header.EntriesAdded));
        stored.Save(edit, "xsetid");
        return Reply.Ok;
    }

    private static Reply Range(Context context, ReadOnlySpan<Bytes> args, bool reverse)
    {
        var (from, to) = (args[reverse ? 2 : 1].ToBound(isEnd: false), args[reverse ? 1 : 2].ToBound(isEnd: true));
        var limit = long.MaxValue;
        for (var options = args[3..]; !options.IsEmpty; options = options[2..])
            limit = options is [var name, var value, ..] && name.Is("COUNT"u8) ? value.ToNumber() : throw Errors.Syntax;
        var stream = context.Stream(args[0]).View;
        if (limit <= 0)
            return stream.Exists ? Reply.NullArray : Reply.Array();
        var (start, end) = (stream.Before(from), stream.Through(to));
        var count = (int)Math.Clamp(end - start, 0, limit);
        return reverse
            ? context.Entries(stream, end - count, end, reverse)
            : context.Entries(stream, start, start + count);
    }

    private static ErrorReplyException Refused(string why) => new($"ERR {why}");
}
