namespace Failover.Logs.Stores;

/// <summary>The store's positions and counters, and the consumer that wrote them.</summary>
/// <param name="Node">The consumer's node; empty before the first consumer.</param>
/// <param name="StoredAt">The time of the last transaction.</param>
/// <param name="GapMs">How long events waited with nothing stored, at the last consumer change.</param>
/// <param name="Positions">By partition.</param>
internal sealed record Progress(
    long Epoch,
    string Node,
    long Processed,
    long Duplicates,
    DateTimeOffset? StoredAt,
    double? GapMs,
    IReadOnlyDictionary<string, long> Positions
)
{
    /// <summary>Before the first consumer.</summary>
    public static Progress None { get; } = new(0, "", 0, 0, null, null, ImmutableDictionary<string, long>.Empty);

    /// <summary>The partitions whose stored position is behind the given one.</summary>
    public string[] Behind(IReadOnlyDictionary<string, long> positions) =>
        [.. positions.Where(each => Positions.GetValueOrDefault(each.Key, -1) < each.Value).Select(each => each.Key)];
}

/// <summary>
/// The write was rejected because the store is not in the state that the consumer expects: a database failover lost transactions, or the
/// reply to a commit was lost.
/// </summary>
internal sealed class StoreChangedException(string partition)
    : Exception($"the store's epoch or its position for {partition} is not the one that the consumer wrote");

/// <summary>The write was rejected because a consumer with a newer epoch has started.</summary>
internal sealed class FencedException(long epoch)
    : Exception($"the consumer of epoch {epoch} has been superseded; the store rejected its write");

/// <summary>The store permanently rejects some events because of their content. Nothing in their batch was stored.</summary>
internal sealed class UnstorableException(IReadOnlyList<Refused> refused) : Exception(refused[0].Reason)
{
    public IReadOnlyList<Refused> Refused { get; } = refused;
}

/// <summary>A filter for stored events. Null fields match everything.</summary>
/// <param name="After">Matches only events with a higher number.</param>
/// <param name="Limit">Selects the first N matches, or the last N if negative.</param>
internal sealed record Query(
    string? Level,
    string? Source,
    DateTimeOffset? From,
    DateTimeOffset? To,
    long After,
    int Limit
)
{
    /// <summary>The conditions and parameters of a WHERE clause.</summary>
    public (List<string> Conditions, List<(string Name, object Value)> Values) Conditions()
    {
        List<string> conditions = ["number > @after"];
        List<(string, object)> values = [("after", After), ("limit", Math.Abs(Limit))];
        Add("level = @level", "level", Level?.ToUpperInvariant());
        Add("source = @source", "source", Source);
        Add("timestamp >= @from", "from", From?.ToUniversalTime());
        Add("timestamp < @to", "to", To?.ToUniversalTime());
        return (conditions, values);

        void Add(string condition, string name, object? value)
        {
            if (value is null)
                return;
            conditions.Add(condition);
            values.Add((name, value));
        }
    }
}
