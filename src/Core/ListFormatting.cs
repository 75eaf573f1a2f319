namespace Failover.Core;

/// <summary>Formats lists for human-readable messages.</summary>
internal static class ListFormatting
{
    private const int MaxListed = 4;

    /// <summary>"partition 3", "partitions 0 and 3", or "200 partitions (0, 1, 2, 3, ...)".</summary>
    public static string Partitions(IEnumerable<PartitionId> partitions) =>
        partitions.Order().ToArray() switch
        {
            [var one] => $"partition {one}",
            { Length: <= MaxListed } few => $"partitions {List(few)}",
            var many => $"{many.Length} partitions ({string.Join(", ", many.Take(MaxListed))}, ...)",
        };

    /// <summary>"a", "a and b", or "a, b and c".</summary>
    public static string List<T>(IEnumerable<T> items, string conjunction = "and") =>
        items.ToArray() is var all && all.Length > 1
            ? $"{string.Join(", ", all[..^1])} {conjunction} {all[^1]}"
            : string.Concat(all);
}
