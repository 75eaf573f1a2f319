using Failover.Redis.Commands;

namespace Failover.Redis.Keys;

/// <summary>Commands for keys of any type.</summary>
internal static class KeyCommands
{
    public static readonly CommandSpec[] All =
    [
        new("EXISTS", -2, Traits.Key | Traits.Splits, Exists),
        new("TOUCH", -2, Traits.Key | Traits.Splits, Exists),
        new("DEL", -2, Traits.Removes, Delete),
        new("UNLINK", -2, Traits.Removes, Delete),
        new("TYPE", 2, Traits.Key, (c, a) => Reply.Simple(TypeOf(c.Find(a[0])))),
        new("RENAME", 3, Traits.WritesKey | Traits.Drains, (c, a) => Rename(c, a[0], a[1], replaces: true)),
        new("RENAMENX", 3, Traits.WritesKey | Traits.Drains, (c, a) => Rename(c, a[0], a[1], replaces: false)),
        new("COPY", -3, Traits.WritesKey, Copy),
        new("SORT", -2, Traits.WritesKey, (c, a) => SortCommand.Run(c, a, mayStore: true)),
        new("SORT_RO", -2, Traits.Key, (c, a) => SortCommand.Run(c, a, mayStore: false)),
        new("MEMORY", -2, Traits.Key, MemoryUsage)
        {
            KeyAt = 2,
            Subcommands = new() { ["USAGE"] = -3 },
        },
        // These handlers serve transactions and scripts. Sent alone, the commands go to each partition through the client's node.
        new("KEYS", 2, Traits.None, (c, a) => Reply.Array([.. c.Matching(new Glob(a[0])).Select(Reply.Bulk)])),
        new("SCAN", -2, Traits.AfterCommit, Scan),
        new("DBSIZE", 1, Traits.AfterCommit | Traits.NotInScripts, DatabaseCommands.Size),
        new("RANDOMKEY", 1, Traits.AfterCommit | Traits.NotInScripts, DatabaseCommands.RandomKey),
        new("FLUSHDB", -1, Traits.Writes | Traits.Frees, (c, a) => Flush(c, Flushed(a, c.Database))),
        new("FLUSHALL", -1, Traits.Writes | Traits.Frees, (c, a) => Flush(c, Flushed(a, null))),
    ];

    /// <summary>The databases that <c>FLUSHDB</c> empties, or <c>FLUSHALL</c> if none is given.</summary>
    public static DatabaseSet Flushed(ReadOnlySpan<Bytes> args, int? database) =>
        !IsFlushMode(args) ? throw Errors.Syntax
        : database is { } one ? DatabaseSet.Of(one)
        : DatabaseSet.All;

    /// <summary>One partition's reply to <c>KEYS</c>.</summary>
    public static Reply List(Context context, Glob pattern)
    {
        var (keys, bytes) = (new List<Bytes>(), 0L);
        foreach (var key in context.MatchingInPartition(pattern))
        {
            if ((bytes += key.Length + 32) > context.Limits.ReplyBytes)
                throw Errors.TooManyKeys(context.Limits.ReplyBytes);
            keys.Add(key);
        }

        return Reply.Strings(keys);
    }

    public static bool IsFlushMode(ReadOnlySpan<Bytes> args) =>
        args.IsEmpty || (args is [var mode] && (mode.Is("SYNC"u8) || mode.Is("ASYNC"u8)));

    private static string TypeOf(in Item item) => item.Exists ? item.Value.Type.Name : "none";

    private static Reply Exists(Context context, ReadOnlySpan<Bytes> keys)
    {
        var count = 0;
        foreach (var key in keys)
            count += context.Find(key).Exists ? 1 : 0;
        return Reply.Integer(count);
    }

    private static Reply Delete(Context context, ReadOnlySpan<Bytes> keys)
    {
        var count = 0;
        foreach (var key in keys)
            count += context.Find(key) is { Exists: true } item && context.Keys.Delete(item.Key) ? 1 : 0;
        return Reply.Integer(count);
    }

    private static Reply Rename(Context context, Bytes from, Bytes to, bool replaces)
    {
        if (context.Find(from) is not { Exists: true } item)
            throw Errors.NoSuchKey;
        if (!replaces && context.Find(to).Exists)
            return Reply.Flag(false);
        if (from != to)
        {
            context.Keys.Copy(item, context.Key(to));
            context.Keys.Delete(item.Key, "rename_from");
            context.Keys.Notify(KeyEvents.Generic, "rename_to", context.Key(to));
        }

        return replaces ? Reply.Ok : Reply.Flag(true);
    }

    private static Reply Copy(Context context, ReadOnlySpan<Bytes> args)
    {
        var (database, replaces) = (context.Database, false);
        for (var i = 2; i < args.Length; i++)
        {
            if (args[i].Is("REPLACE"u8))
                replaces = true;
            else if (args[i].Is("DB"u8) && i + 1 < args.Length)
                database = args[++i].ToDatabase();
            else
                throw Errors.Syntax;
        }

        if (database != 0 && context.Limits.IsCluster)
            throw new ErrorReplyException("ERR Copying to another database is not allowed in cluster mode");
        if (database == context.Database && args[0] == args[1])
            throw new ErrorReplyException("ERR source and destination objects are the same");
        var (item, to) = (context.Find(args[0]), context.KeyIn(database, args[1]));
        if (!item.Exists || (context.FindQualified(to).Exists && !replaces))
            return Reply.Flag(false);
        context.Keys.Copy(item, to);
        context.Keys.Notify(KeyEvents.Generic, "copy_to", to);
        return Reply.Flag(true);
    }

    /// <summary>Each value knows its size, so nothing is sampled.</summary>
    private static Reply MemoryUsage(Context context, ReadOnlySpan<Bytes> args)
    {
        for (var options = args[2..]; !options.IsEmpty; options = options[2..])
        {
            if (options is not [var name, var samples, ..] || !name.Is("SAMPLES"u8) || samples.ToNumber() < 0)
                throw Errors.Syntax;
        }

        return context.Find(args[1]) is { Exists: true } item ? Reply.Integer(item.Size) : Reply.Null;
    }

    private static Reply Scan(Context context, ReadOnlySpan<Bytes> args)
    {
        var (cursor, options) = (ScanOptions.ToCursor(args[0]), ScanOptions.Parse(args[1..], hasType: true));
        if (!context.IsInScript)
            return DatabaseCommands.Scan(context, cursor, options);
        var keys = context
            .Matching(options.Pattern)
            .Where(key => options.Type is null || TypeOf(context.Find(key)) == options.Type);
        return ScanOptions.Page(0, Reply.Array([.. keys.Select(Reply.Bulk)]));
    }

    private static Reply Flush(Context context, DatabaseSet databases)
    {
        var selected = context.Database;
        foreach (var database in databases.Numbers)
        {
            context.Database = database;
            Delete(context, [.. context.Matching(Glob.Any)]);
        }

        context.Database = selected;
        context.Flushed |= databases.Bits;
        return Reply.Ok;
    }
}
