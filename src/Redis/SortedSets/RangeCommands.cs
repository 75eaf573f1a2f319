using Failover.Core.Store.SortedSets;
using Failover.Redis.Commands;

namespace Failover.Redis.SortedSets;

/// <summary>The commands on a range of a sorted set. Every range is converted to ranks first.</summary>
internal static class RangeCommands
{
    public static readonly CommandSpec[] All =
    [
        new("ZRANGE", -4, Traits.Key, (c, a) => Read(c, a, null, null)),
        new("ZRANGESTORE", -5, Traits.WritesKey, (c, a) => Read(c, a[1..], null, null, target: a[0])),
        new("ZREVRANGE", -4, Traits.Key, (c, a) => Read(c, a, By.Rank, true)),
        new("ZRANGEBYSCORE", -4, Traits.Key, (c, a) => Read(c, a, By.Score, false)),
        new("ZREVRANGEBYSCORE", -4, Traits.Key, (c, a) => Read(c, a, By.Score, true)),
        new("ZRANGEBYLEX", -4, Traits.Key, (c, a) => Read(c, a, By.Lex, false)),
        new("ZREVRANGEBYLEX", -4, Traits.Key, (c, a) => Read(c, a, By.Lex, true)),
        new("ZCOUNT", 4, Traits.Key, (c, a) => Count(c, a, By.Score)),
        new("ZLEXCOUNT", 4, Traits.Key, (c, a) => Count(c, a, By.Lex)),
        new("ZREMRANGEBYRANK", 4, Traits.Removes, (c, a) => Remove(c, a, By.Rank, "zremrangebyrank")),
        new("ZREMRANGEBYSCORE", 4, Traits.Removes, (c, a) => Remove(c, a, By.Score, "zremrangebyscore")),
        new("ZREMRANGEBYLEX", 4, Traits.Removes, (c, a) => Remove(c, a, By.Lex, "zremrangebylex")),
    ];

    private enum By
    {
        Rank,
        Score,
        Lex,
    }

    /// <param name="by">Null if an option may choose it.</param>
    /// <param name="isReversed">The same.</param>
    private static Reply Read(Context context, ReadOnlySpan<Bytes> args, By? by, bool? isReversed, Bytes? target = null)
    {
        var (withScores, offset, limit) = (false, 0L, -1L);
        for (var i = 3; i < args.Length; i++)
        {
            if (target is null && args[i].Is("WITHSCORES"u8))
                withScores = true;
            else if (args[i].Is("LIMIT"u8) && i + 2 < args.Length)
                (offset, limit) = (args[++i].ToNumber(), args[++i].ToNumber());
            else if (isReversed is null && args[i].Is("REV"u8))
                isReversed = true;
            else
                by =
                    by is not null ? throw Errors.Syntax
                    : args[i].Choose("BYSCORE"u8, "BYLEX"u8) ? By.Score
                    : By.Lex;
        }

        var (kind, reverse) = (by ?? By.Rank, isReversed ?? false);
        if (limit != -1 && kind == By.Rank)
            throw new ErrorReplyException(
                "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"
            );
        if (withScores && kind == By.Lex)
            throw new ErrorReplyException("ERR syntax error, WITHSCORES not supported in combination with BYLEX");

        var swaps = reverse && kind != By.Rank;
        var (_, set, start, end) = Find(context, args[0], args[swaps ? 2 : 1], args[swaps ? 1 : 2], kind);
        if (kind == By.Rank)
            (start, end, offset) = reverse ? (set.Count - end, set.Count - start, 0) : (start, end, 0);
        var skipped = offset < 0 ? end - start : (int)Math.Min(offset, end - start);
        var count = (int)Math.Min(limit < 0 ? long.MaxValue : limit, end - start - skipped);
        start = reverse ? end - skipped - count : start + skipped;
        return target is { } key
            ? context.Store(key, set.Range(start, start + count, reverse), "zrangestore")
            : context.Members(set, (start, start + count, reverse), withScores);
    }

    private static Reply Count(Context context, ReadOnlySpan<Bytes> args, By by)
    {
        var (_, _, start, end) = Find(context, args[0], args[1], args[2], by);
        return Reply.Integer(end - start);
    }

    private static Reply Remove(Context context, ReadOnlySpan<Bytes> args, By by, string name)
    {
        var (stored, set, start, end) = Find(context, args[0], args[1], args[2], by);
        var edit = stored.Edit();
        context.Spend(end - start == set.Count ? 0 : end - start);
        set.RemoveRange(edit, start, end);
        stored.Save(edit, name);
        return Reply.Integer(end - start);
    }

    /// <summary>As in Redis, a malformed bound is reported before a key of the wrong type.</summary>
    private static (Stored Stored, ScoredSet Set, int Start, int End) Find(
        Context context,
        Bytes key,
        Bytes min,
        Bytes max,
        By by
    )
    {
        Ranks(default, min, max, by);
        var (stored, set) = context.SortedSet(key);
        var (start, end) = Ranks(set, min, max, by);
        return (stored, set, start, Math.Max(start, end));
    }

    private static (int Start, int End) Ranks(ScoredSet set, Bytes min, Bytes max, By by) =>
        by switch
        {
            By.Rank => Collections.Range(min.ToNumber(), max.ToNumber(), set.Count),
            By.Score => (RankOfScore(set, min.Span, isEnd: false), RankOfScore(set, max.Span, isEnd: true)),
            _ => (RankOfMember(set, min.Span, isEnd: false), RankOfMember(set, max.Span, isEnd: true)),
        };

    private static int RankOfScore(ScoredSet set, ReadOnlySpan<byte> bound, bool isEnd)
    {
        var isExclusive = bound is [(byte)'(', ..];
        var text = bound[(isExclusive ? 1 : 0)..];
        var score = text.IsEmpty ? 0 : Doubles.TryParse(text.TrimStart((byte)' '));
        return set.RankOf(
            score ?? throw new ErrorReplyException("ERR min or max is not a float"),
            isExclusive != isEnd
        );
    }

    /// <summary>As in Redis, it ignores the scores, and so is exact only if their order agrees with that of the members.</summary>
    private static int RankOfMember(ScoredSet set, ReadOnlySpan<byte> bound, bool isEnd)
    {
        if (bound is [(byte)'-' or (byte)'+'])
            return bound[0] == '-' ? 0 : set.Count;
        if (bound is not [(byte)'[' or (byte)'(', .. var member])
            throw new ErrorReplyException("ERR min or max not valid string range item");
        var (isAfterEqual, low, high) = ((bound[0] == '(') != isEnd, 0, set.Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            var order = ScoredSet.Read(set.Records[middle]).Member.Span.SequenceCompareTo(member);
            (low, high) = order < 0 || (order == 0 && isAfterEqual) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
