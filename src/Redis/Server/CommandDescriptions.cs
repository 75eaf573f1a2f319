using Failover.Redis.Commands;
using Failover.Redis.Execution;

namespace Failover.Redis.Server;

/// <summary><c>COMMAND</c>, from which clients learn where a request's keys are.</summary>
internal static class CommandDescriptions
{
    private static readonly CommandSpec[] InCluster = [.. CommandTable.All, .. ClusterCommands.All];

    public static Reply Run(Bytes[] args, bool isCluster)
    {
        var all = isCluster ? InCluster : CommandTable.All;
        return (args is [var what, ..] ? $"{what}".ToUpperInvariant() : "INFO") switch
        {
            "COUNT" => Reply.Integer(all.Length),
            "LIST" => List(all, args[1..]),
            "INFO" when args.Length <= 1 => Reply.Array([.. all.Select(Describe)]),
            "INFO" => Reply.Array([.. args[1..].Select(name => Find(name) is { } spec ? Describe(spec) : Reply.Null)]),
            "GETKEYS" => Find(args[1]) is { } spec
                ? GetKeys(spec, args[1..])
                : Reply.Error("ERR Invalid command specified"),
            _ => Reply.Array(),
        };

        CommandSpec? Find(Bytes name) => CommandTable.Find(name) ?? (isCluster ? ClusterCommands.Find(name) : null);
    }

    /// <returns>0 if even its shortest request may touch several keys. <c>SORT</c> finds further ones by patterns.</returns>
    public static int MaxWordsWithOneKey(CommandSpec spec) =>
        FixedKeysOf(spec) switch
        {
            _ when CountAt(spec) > 0 || spec.Name is "SORT" or "SORT_RO" => 0,
            (> 0 and var first, var last, _) when first == last => int.MaxValue,
            (1, -1, var step) => 1 + step,
            _ => 0,
        };

    /// <summary>No command has a module or an ACL category.</summary>
    private static Reply List(CommandSpec[] all, Bytes[] options)
    {
        if (options is [])
            return Reply.Array([.. all.Select(NameOf)]);
        if (options is not [var filterBy, var kind, var text] || !filterBy.Is("FILTERBY"u8))
            throw Errors.Syntax;
        if (!kind.Is("PATTERN"u8))
            return Reply.Array();
        var pattern = new Glob($"{text}".ToUpperInvariant());
        return Reply.Array([.. all.Where(spec => pattern.Matches(new Bytes(spec.Name).Span)).Select(NameOf)]);
    }

    private static Reply NameOf(CommandSpec spec) => Reply.Bulk(spec.Name.ToLowerInvariant());

    private static Reply Describe(CommandSpec spec)
    {
        var (first, last, step) = FixedKeysOf(spec);
        string?[] flags =
        [
            spec.Has(Traits.Writes) ? "write"
            : spec.Has(Traits.Key) ? "readonly"
            : null,
            spec.Has(Traits.Blocks) ? "blocking" : null,
            spec.Name.Contains("SUBSCRIBE", StringComparison.Ordinal) || spec.Name is "PUBLISH" ? "pubsub" : null,
            CountAt(spec) > 0 || spec.KeyAt == CommandSpec.AfterStreams ? "movablekeys" : null,
        ];

        // ACL categories, tips, key specifications and subcommands are empty.
        return Reply.Array([
            NameOf(spec),
            Reply.Integer(spec.Arity),
            Reply.Array([.. flags.OfType<string>().Select(Reply.Simple)]),
            Reply.Integer(first),
            Reply.Integer(last),
            Reply.Integer(step),
            .. Enumerable.Repeat(Reply.Array(), 4),
        ]);
    }

    /// <summary>The keys whose places do not depend on other arguments. A negative index counts from the end.</summary>
    private static (int First, int Last, int Step) FixedKeysOf(CommandSpec spec) =>
        spec.Name switch
        {
            "MSET" or "MSETNX" => (1, -1, 2),
            "DEL" or "UNLINK" or "EXISTS" or "TOUCH" or "MGET" or "WATCH" => (1, -1, 1),
            "SUNION" or "SINTER" or "SDIFF" or "SUNIONSTORE" or "SINTERSTORE" or "SDIFFSTORE" => (1, -1, 1),
            "BITOP" => (2, -1, 1),
            "BLPOP" or "BRPOP" or "BZPOPMIN" or "BZPOPMAX" => (1, -2, 1),
            "RENAME" or "RENAMENX" or "COPY" or "SMOVE" or "ZRANGESTORE" => (1, 2, 1),
            "RPOPLPUSH" or "BRPOPLPUSH" or "LMOVE" or "BLMOVE" => (1, 2, 1),
            _ when spec.Has(Traits.Key) && (spec.KeyAt == 1 || spec.Subcommands is not null) => (
                spec.KeyAt,
                spec.KeyAt,
                1
            ),
            _ => (0, 0, 0),
        };

    /// <returns>The index of the number of keys, which they follow; 0 if there is none.</returns>
    private static int CountAt(CommandSpec spec) =>
        spec.Has(Traits.RunsScript) || spec.Name is "ZUNIONSTORE" or "ZINTERSTORE" or "ZDIFFSTORE" ? 2
        : spec is { KeyAt: > 1, Subcommands: null, Name: not "BITOP" } ? spec.KeyAt - 1
        : 0;

    private static Reply GetKeys(CommandSpec spec, Bytes[] request)
    {
        if (!CommandTable.Allows(spec.Arity, request.Length))
            return Reply.Error("ERR Invalid number of arguments specified for command");

        var keys = new List<Bytes>();
        var (first, last, step) = FixedKeysOf(spec);
        for (var i = first; step > 0 && i < request.Length && i <= (last < 0 ? request.Length + last : last); i += step)
            keys.Add(request[i]);
        if (
            spec.KeyAt == CommandSpec.AfterStreams
            && CommandSpec.StreamOptionIn(request, "STREAMS"u8) is > 0 and var streams
        )
            keys.AddRange(request.Skip(streams + 1).Take((request.Length - streams - 1) / 2));
        if (CountAt(spec) is > 0 and var at)
        {
            if (
                ArgumentParser.TryNumber(request[at].Span) is not { } count
                || count < 0
                || count >= request.Length - at
            )
                return Reply.Error("ERR Invalid arguments specified for command");
            keys.AddRange(request.Skip(at + 1).Take((int)count));
        }

        return keys.Count > 0 || spec.Has(Traits.RunsScript)
            ? Reply.Strings(keys)
            : Reply.Error("ERR The command has no key arguments");
    }
}
