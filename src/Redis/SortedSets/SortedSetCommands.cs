using Failover.Core.Store.Records;
using Failover.Core.Store.SortedSets;
using Failover.Redis.Commands;

namespace Failover.Redis.SortedSets;

/// <summary>The commands on single members of a sorted set.</summary>
internal static class SortedSetCommands
{
    private const Traits Blocks = Traits.Takes | Traits.Blocks;

    public static readonly CommandSpec[] All =
    [
        new("ZADD", -4, Traits.WritesKey, (c, a) => Add(c, a, AddOptions.None)),
        new("ZINCRBY", 4, Traits.WritesKey, (c, a) => Add(c, a, AddOptions.Incr)),
        new("ZREM", -3, Traits.Removes, Remove),
        new("ZCARD", 2, Traits.Key, (c, a) => Reply.Integer(c.SortedSet(a[0]).Set.Count)),
        new("ZSCORE", 3, Traits.Key, (c, a) => Reply.DoubleOrNull(c.SortedSet(a[0]).Set.ScoreOf(a[1]))),
        new("ZMSCORE", -3, Traits.Key, Scores),
        new("ZRANK", -3, Traits.Key, (c, a) => Rank(c, a, isReversed: false)),
        new("ZREVRANK", -3, Traits.Key, (c, a) => Rank(c, a, isReversed: true)),
        new("ZRANDMEMBER", -2, Traits.Key, Pick),
        new("ZSCAN", -3, Traits.Key, (c, a) => c.Scan(a, DataType.SortedSet, [ScoredSet.ByMember], Scanned)),
        new("ZPOPMIN", -2, Traits.Takes, (c, a) => Pop(c, a, isLowest: true)),
        new("ZPOPMAX", -2, Traits.Takes, (c, a) => Pop(c, a, isLowest: false)),
        new("BZPOPMIN", -3, Blocks, (c, a) => PopOrBlock(c, a, isLowest: true)),
        new("BZPOPMAX", -3, Blocks, (c, a) => PopOrBlock(c, a, isLowest: false)),
        new("ZMPOP", -4, Traits.Takes, (c, a) => PopMany(c, a, null)) { KeyAt = 2 },
        new("BZMPOP", -5, Blocks, (c, a) => PopMany(c, a[1..], a[0])) { KeyAt = 3 },
        .. RangeCommands.All,
        .. CombiningCommands.All,
    ];

    [Flags]
    private enum AddOptions
    {
        None = 0,
        Nx = 1,
        Xx = 2,
        Gt = 4,
        Lt = 8,
        Ch = 16,
        Incr = 32,
    }

    public static (Stored Stored, ScoredSet Set) SortedSet(this Context context, Bytes key)
    {
        var stored = new Stored(context, key, DataType.SortedSet);
        return (stored, new ScoredSet(stored.Records));
    }

    /// <summary>With scores, RESP3 has a pair for each member, and RESP2 a flat list.</summary>
    public static Reply Members(
        this Context context,
        ScoredSet set,
        (int Start, int End, bool Reverse) ranks,
        bool withScores
    ) =>
        context.Aggregate(
            '*',
            set.Records,
            ranks,
            withScores
                ? (to, record) => WritePair(to, ScoredSet.MemberIn(record), ScoredSet.ScoreIn(record))
                : (to, record) => to.Bulk(ScoredSet.MemberIn(record)),
            each: withScores && !context.IsResp3 ? 2 : 1
        );

    public static Reply Store(this Context context, Bytes key, IEnumerable<Scored> members, string name)
    {
        var (content, count) = (new RecordEdit(default), 0);
        foreach (var scored in members)
        {
            context.Spend(1);
            default(ScoredSet).Set(content, scored);
            count++;
        }

        Stored.Replace(context, key, DataType.SortedSet, content, name);
        return Reply.Integer(count);
    }

    public static Reply Members(this Context context, Scored[] members, bool withScores)
    {
        if (!withScores)
            return context.Aggregate('*', Array.ConvertAll(members, scored => scored.Member));
        var writer = context.BeginAggregate('*', members.Length * (context.IsResp3 ? 1 : 2), bytes: 0);
        foreach (var (member, score) in members)
            WritePair(writer, member.Span, score);
        return context.EndAggregate(writer);
    }

    private static void WritePair(ReplyWriter to, ReadOnlySpan<byte> member, double score)
    {
        if (to.IsResp3)
            to.Aggregate('*', 2);
        to.Bulk(member);
        to.Double(score);
    }

    private static Reply[] Pair(Scored scored) => [Reply.Bulk(scored.Member), Reply.Double(scored.Score)];

    private static Bytes[] Scanned(Bytes record) =>
        ScoredSet.Read(record) is var (member, score) ? [member, Doubles.Format(score)] : [];

    private static Reply Add(Context context, ReadOnlySpan<Bytes> args, AddOptions options)
    {
        var wanted = ParseAdd(args[1..], ref options);
        var (stored, set) = context.SortedSet(args[0]);
        var (scores, added, updated, last) = (new Dictionary<Bytes, double>(), 0, 0, default(double?));
        foreach (var (member, given) in wanted)
        {
            var before = scores.TryGetValue(member, out var earlier) ? earlier : set.ScoreOf(member);
            if (options.HasFlag(before is null ? AddOptions.Xx : AddOptions.Nx))
                continue;
            var score = options.HasFlag(AddOptions.Incr) ? given + before ?? given : given;
            if (double.IsNaN(score))
                throw new ErrorReplyException("ERR resulting score is not a number (NaN)");
            if (options.HasFlag(AddOptions.Gt) ? score <= before : options.HasFlag(AddOptions.Lt) && score >= before)
                continue;
            last = score;
            if (score == before)
                continue;
            scores[context.Checked(member)] = score;
            (added, updated) = before is null ? (added + 1, updated) : (added, updated + 1);
        }

        var edit = stored.Edit();
        foreach (var (member, score) in scores)
            set.Set(edit, new Scored(member, score));
        stored.Save(edit, options.HasFlag(AddOptions.Incr) ? "zincr" : "zadd");
        return options.HasFlag(AddOptions.Incr)
            ? Reply.DoubleOrNull(last)
            : Reply.Integer(options.HasFlag(AddOptions.Ch) ? added + updated : added);
    }

    private static Scored[] ParseAdd(ReadOnlySpan<Bytes> args, ref AddOptions options)
    {
        for (; args is [var word, ..] && OptionOf(word) is not AddOptions.None and var option; args = args[1..])
            options |= option;
        if (args.IsEmpty || args.Length % 2 != 0)
            throw Errors.Syntax;
        if (options.HasFlag(AddOptions.Nx | AddOptions.Xx))
            throw new ErrorReplyException("ERR XX and NX options at the same time are not compatible");
        if (int.PopCount((int)(options & (AddOptions.Nx | AddOptions.Gt | AddOptions.Lt))) > 1)
            throw new ErrorReplyException("ERR GT, LT, and/or NX options at the same time are not compatible");
        if (options.HasFlag(AddOptions.Incr) && args.Length > 2)
            throw new ErrorReplyException("ERR INCR option supports a single increment-element pair");
        var members = new Scored[args.Length / 2];
        for (var i = 0; i < members.Length; i++)
            members[i] = new Scored(args[(2 * i) + 1], args[2 * i].ToDouble());
        return members;
    }

    private static AddOptions OptionOf(Bytes word) =>
        word.Is("NX"u8) ? AddOptions.Nx
        : word.Is("XX"u8) ? AddOptions.Xx
        : word.Is("GT"u8) ? AddOptions.Gt
        : word.Is("LT"u8) ? AddOptions.Lt
        : word.Is("CH"u8) ? AddOptions.Ch
        : word.Is("INCR"u8) ? AddOptions.Incr
        : AddOptions.None;

    private static Reply Remove(Context context, ReadOnlySpan<Bytes> args)
    {
        var (stored, set) = context.SortedSet(args[0]);
        var edit = stored.Edit();
        foreach (var member in args[1..])
            set.Remove(edit, member);
        return Reply.Integer(set.Count - new ScoredSet(stored.Save(edit, "zrem").Records).Count);
    }

    private static Reply Scores(Context context, ReadOnlySpan<Bytes> args)
    {
        var set = context.SortedSet(args[0]).Set;
        return Reply.Array(Array.ConvertAll(args[1..].ToArray(), member => Reply.DoubleOrNull(set.ScoreOf(member))));
    }

    private static Reply Rank(Context context, ReadOnlySpan<Bytes> args, bool isReversed)
    {
        if (args.Length > 3)
            throw Errors.Arity(isReversed ? "zrevrank" : "zrank");
        var withScore = args is [_, _, var option] && (option.Is("WITHSCORE"u8) ? true : throw Errors.Syntax);
        var set = context.SortedSet(args[0]).Set;
        if (set.ScoreOf(args[1]) is not { } score)
            return withScore ? Reply.NullArray : Reply.Null;
        var below = set.RankOf(new Scored(args[1], score));
        var rank = Reply.Integer(isReversed ? set.Count - 1 - below : below);
        return withScore ? Reply.Array(rank, Reply.Double(score)) : rank;
    }

    private static Reply Pick(Context context, ReadOnlySpan<Bytes> args)
    {
        var count = args.Length > 1 ? args[1].ToSigned() : 1;
        var withScores =
            args.Length > 2 && (args is [_, _, var option] && option.Is("WITHSCORES"u8) ? true : throw Errors.Syntax);
        if (withScores && Math.Abs(count) > long.MaxValue / 2)
            throw new ErrorReplyException("ERR value is out of range");
        var set = context.SortedSet(args[0]).Set;
        var picked = Array.ConvertAll(context.Sample(set.Count, count), rank => ScoredSet.Read(set.Records[rank]));
        return args.Length > 1 ? context.Members(picked, withScores)
            : picked is [var one] ? Reply.Bulk(one.Member)
            : Reply.Null;
    }

    private static Scored[] Take(Context context, Stored stored, bool isLowest, long wanted)
    {
        var (set, edit) = (new ScoredSet(stored.Records), stored.Edit());
        var count = (int)Math.Min(wanted, set.Count);
        var start = isLowest ? 0 : set.Count - count;
        context.Expect(count);
        set.RemoveRange(edit, start, start + count);
        stored.Save(edit, isLowest ? "zpopmin" : "zpopmax");
        return [.. set.Range(start, start + count, !isLowest)];
    }

    private static Reply Pop(Context context, ReadOnlySpan<Bytes> args, bool isLowest)
    {
        var count =
            args.Length > 2 ? throw Errors.Syntax
            : args is [_, var text] ? text.ToCount()
            : 1;
        var taken = Take(context, context.SortedSet(args[0]).Stored, isLowest, count);
        return args.Length == 2 ? context.Members(taken, withScores: true) : Reply.Array([.. taken.SelectMany(Pair)]);
    }

    private static Reply PopOrBlock(Context context, ReadOnlySpan<Bytes> args, bool isLowest) =>
        context.PopAny(args[..^1], DataType.SortedSet, args[^1].ToTimeout(), 1, (key, stored) =>
            Reply.Array([Reply.Bulk(key), .. Pair(Take(context, stored, isLowest, 1)[0])])
        ) ?? Reply.NullArray;

    private static Reply PopMany(Context context, ReadOnlySpan<Bytes> args, Bytes? timeout)
    {
        var (keys, isLowest, count) = Collections.ParseMultiPop(args, "MIN"u8, "MAX"u8);
        return context.PopAny(keys, DataType.SortedSet, timeout?.ToTimeout(), count, Pairs) ?? Reply.NullArray;

        Reply Pairs(Bytes key, Stored stored) =>
            Reply.Array(
                Reply.Bulk(key),
                Reply.Array([.. Take(context, stored, isLowest, count).Select(scored => Reply.Array(Pair(scored)))])
            );
    }
}
