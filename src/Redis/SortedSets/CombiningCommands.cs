using Failover.Core.Store.Records;
using Failover.Core.Store.Sets;
using Failover.Core.Store.SortedSets;
using Failover.Redis.Commands;

namespace Failover.Redis.SortedSets;

/// <summary>Unions, intersections and differences. A plain set counts as a sorted set whose scores are 1.</summary>
internal static class CombiningCommands
{
    public static readonly CommandSpec[] All =
    [
        Reading("ZUNION", Operation.Union),
        Reading("ZINTER", Operation.Intersection),
        Reading("ZDIFF", Operation.Difference),
        Reading("ZINTERCARD", Operation.Cardinality),
        Storing("ZUNIONSTORE", Operation.Union),
        Storing("ZINTERSTORE", Operation.Intersection),
        Storing("ZDIFFSTORE", Operation.Difference),
    ];

    private enum Operation
    {
        Union,
        Intersection,
        Difference,
        Cardinality,
    }

    private sealed record Source(RecordSequence Records, bool IsSorted)
    {
        public double Weight { get; set; } = 1;
        public int Count => IsSorted ? new ScoredSet(Records).Count : Records.Count;

        public IEnumerable<Scored> Members =>
            IsSorted
                ? new ScoredSet(Records)
                    .Range(0, Count)
                    .Select(scored => scored with { Score = Weighted(scored.Score) })
                : SetType.Members(Records).Select(member => new Scored(member, Weight));

        public double? ScoreOf(Bytes member) =>
            IsSorted ? new ScoredSet(Records).ScoreOf(member) * Weight
            : SetType.Contains(Records, SetType.RecordOf(member), out _) ? Weight
            : null;

        private double Weighted(double score) => NotNaN(score * Weight);
    }

    private static CommandSpec Reading(string name, Operation operation) =>
        new(name, -3, Traits.Key, (c, a) => Combine(c, a, name.ToLowerInvariant(), operation, null)) { KeyAt = 2 };

    private static CommandSpec Storing(string name, Operation operation) =>
        new(name, -4, Traits.WritesKey, (c, a) => Combine(c, a[1..], name.ToLowerInvariant(), operation, a[0]));

    private static Reply Combine(
        Context context,
        ReadOnlySpan<Bytes> args,
        string name,
        Operation operation,
        Bytes? target
    )
    {
        var sources = args[0].ToNumber() switch
        {
            < 1 => throw new ErrorReplyException($"ERR at least 1 input key is needed for '{name}' command"),
            var keys when keys < args.Length => Array.ConvertAll(args.Slice(1, (int)keys).ToArray(), key =>
                Open(context, key)
            ),
            _ => throw Errors.Syntax,
        };
        var (withScores, limit, isWeighted) = (false, 0L, operation is Operation.Union or Operation.Intersection);
        Func<double, double, double> aggregate = Sum;
        for (var i = sources.Length + 1; i < args.Length; i++)
        {
            if (isWeighted && args[i].Is("WEIGHTS"u8) && i + sources.Length < args.Length)
                foreach (var source in sources)
                    source.Weight = args[++i].ToDouble("ERR weight value is not a float");
            else if (isWeighted && args[i].Is("AGGREGATE"u8) && i + 1 < args.Length)
                aggregate =
                    args[++i].Is("SUM"u8) ? Sum
                    : args[i].Choose("MIN"u8, "MAX"u8) ? Min
                    : Max;
            else if (operation != Operation.Cardinality && target is null && args[i].Is("WITHSCORES"u8))
                withScores = true;
            else if (operation == Operation.Cardinality && args[i].Is("LIMIT"u8) && i + 1 < args.Length)
                limit = args[++i].AtLeast(0, "ERR LIMIT can't be negative");
            else
                throw Errors.Syntax;
        }

        var members = Members(context, sources, operation, aggregate);
        if (operation == Operation.Cardinality)
            return Reply.Integer(members.Take(limit == 0 ? int.MaxValue : int.CreateSaturating(limit)).Count());
        if (target is { } stored)
            return context.Store(stored, members, name);
        var sorted = members.Order().ToList();
        return context.Members([.. sorted], withScores);
    }

    private static IEnumerable<Scored> Members(
        Context context,
        Source[] sources,
        Operation operation,
        Func<double, double, double> aggregate
    )
    {
        // The smallest comes first, as in Redis: it bounds an intersection, and the order of a sum decides its rounding.
        sources = operation == Operation.Difference ? sources : [.. sources.OrderBy(source => source.Count)];
        var (first, others) = (sources[0], sources[1..]);
        context.Spend(
            operation == Operation.Union ? sources.Sum(s => (long)s.Count) : (long)first.Count * sources.Length
        );
        return operation switch
        {
            Operation.Union => sources
                .SelectMany(source => source.Members)
                .GroupBy(scored => scored.Member, scored => scored.Score)
                .Select(scores => new Scored(scores.Key, scores.Aggregate(aggregate))),
            Operation.Difference => first.Members.Where(scored => others.All(s => s.ScoreOf(scored.Member) is null)),
            _ => from scored in first.Members
            let scores = Array.ConvertAll(others, source => source.ScoreOf(scored.Member))
            where !scores.Contains(null)
            select scored with
            {
                Score = scores.OfType<double>().Aggregate(scored.Score, aggregate),
            },
        };
    }

    private static Source Open(Context context, Bytes key)
    {
        var isSorted = context.Find(key).Value.Type != DataType.UnorderedSet;
        return new(new Stored(context, key, isSorted ? DataType.SortedSet : DataType.UnorderedSet).Records, isSorted);
    }

    private static double Sum(double left, double right) => NotNaN(left + right);

    /// <summary>A tie keeps the first score, and so does NaN.</summary>
    private static double Min(double left, double right) => right < left ? right : left;

    private static double Max(double left, double right) => right > left ? right : left;

    private static double NotNaN(double score) => double.IsNaN(score) ? 0 : score;
}
