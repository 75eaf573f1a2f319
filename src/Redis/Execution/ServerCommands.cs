using Failover.Redis.Commands;

namespace Failover.Redis.Execution;

/// <summary>Commands that belong to no type. Their handlers serve transactions and scripts.</summary>
internal static class ServerCommands
{
    private const Traits Script = Traits.RunsScript | Traits.NotInScripts;

    public static readonly CommandSpec[] All =
    [
        new("EVAL", -3, Script, (c, a) => Evaluate(c, a[0], a)),
        new("EVALSHA", -3, Script, (c, a) => Evaluate(c, Source(c.Keys, a[0]), a)),
        new("EVAL_RO", -3, Script, (c, a) => Evaluate(c, a[0], a, isReadOnly: true)),
        new("EVALSHA_RO", -3, Script, (c, a) => Evaluate(c, Source(c.Keys, a[0]), a, isReadOnly: true)),
        new("SCRIPT", -2)
        {
            Subcommands = new()
            {
                ["LOAD"] = 3,
                ["EXISTS"] = -3,
                ["FLUSH"] = -2,
                ["KILL"] = 2,
            },
        },
        new("PING", -1, Traits.None, (_, a) => Ping(a)),
        new("ECHO", 2, Traits.None, (_, a) => Reply.Bulk(a[0])),
        new("TIME", 1, Traits.None, (c, _) => Time(c.UnixTicks)),
        new("SELECT", 2, Traits.None, Select),
        new("PUBLISH", 3, Traits.AfterCommit, Publish),
        new("PUBSUB", -2)
        {
            Subcommands = new()
            {
                ["CHANNELS"] = -2,
                ["NUMSUB"] = -2,
                ["NUMPAT"] = 2,
            },
        },
        new("CONFIG", -2)
        {
            Subcommands = new()
            {
                ["GET"] = -3,
                ["SET"] = -4,
                ["RESETSTAT"] = 2,
            },
        },
        new("COMMAND", -1)
        {
            Subcommands = new()
            {
                ["COUNT"] = 2,
                ["DOCS"] = -2,
                ["GETKEYS"] = -3,
                ["INFO"] = -2,
                ["LIST"] = -2,
            },
        },
        new("CLIENT", -2)
        {
            Subcommands = new()
            {
                ["SETNAME"] = 3,
                ["GETNAME"] = 2,
                ["ID"] = 2,
                ["SETINFO"] = 4,
                ["NO-EVICT"] = 3,
                ["NO-TOUCH"] = 3,
                ["INFO"] = 2,
                ["LIST"] = -2,
                ["KILL"] = -3,
            },
        },
        new("SLOWLOG", -2)
        {
            Subcommands = new()
            {
                ["GET"] = -2,
                ["LEN"] = 2,
                ["RESET"] = 2,
            },
        },
        new("WAIT", 3),
        .. Local(1, "MULTI", "EXEC", "DISCARD", "UNWATCH", "RESET", "ROLE"),
        .. Local(-1, "HELLO", "QUIT", "INFO", "UNSUBSCRIBE", "PUNSUBSCRIBE"),
        .. Local(-2, "WATCH", "AUTH", "SUBSCRIBE", "PSUBSCRIBE", "SENTINEL"),
    ];

    public static Reply Ping(ReadOnlySpan<Bytes> args) =>
        args switch
        {
            [] => Reply.Simple("PONG"),
            [var text] => Reply.Bulk(text.Span.ToArray()),
            _ => throw Errors.Arity("ping"),
        };

    public static Reply Time(long unixTicks)
    {
        var (seconds, ticks) = Math.DivRem(unixTicks, TimeSpan.TicksPerSecond);
        return Reply.Array(
            Reply.Bulk(ArgumentParser.FromNumber(seconds)),
            Reply.Bulk(ArgumentParser.FromNumber(ticks / TimeSpan.TicksPerMicrosecond))
        );
    }

    public static Bytes Normalize(Bytes digest) =>
        digest.Span.ContainsAnyInRange((byte)'A', (byte)'F') ? digest.ToString().ToLowerInvariant() : digest;

    public static Bytes? Source(Keyspace keys, Bytes digest) =>
        keys.Scripts.TryGetValue(Normalize(digest), out var source) ? source : default(Bytes?);

    private static IEnumerable<CommandSpec> Local(int arity, params string[] names) =>
        names.Select(name => new CommandSpec(name, arity));

    private static Reply Evaluate(Context context, Bytes? source, ReadOnlySpan<Bytes> args, bool isReadOnly = false)
    {
        var keys = args[1].ToNumber();
        return keys < 0 ? Reply.Error("ERR Number of keys can't be negative")
            : keys > args.Length - 2 ? Reply.Error("ERR Number of keys can't be greater than number of args")
            : source is { } known
                ? context.RunScript(known, args.Slice(2, (int)keys), args[(2 + (int)keys)..], isReadOnly)
            : Reply.Error("NOSCRIPT No matching script. Please use EVAL.");
    }

    private static Reply Select(Context context, ReadOnlySpan<Bytes> args)
    {
        if (context.Limits.IsCluster && args[0].ToNumber() != 0)
            throw new ErrorReplyException("ERR SELECT is not allowed in cluster mode");
        context.Database = args[0].ToDatabase();
        return Reply.Ok;
    }

    private static Reply Publish(Context context, ReadOnlySpan<Bytes> args)
    {
        context.Published.AddRange(args);
        context.PublishedBytes += args[0].Length + args[1].Length + 32;
        return Reply.Integer(context.Subscribers(args[0]));
    }
}
