using System.Text.Json;
using Failover.Core.Voting;

namespace Failover.Node.Status;

/// <summary>Phrases that health messages share.</summary>
internal static class Wording
{
    private const int MostListed = 4;

    /// <summary>"partition 3", "partitions 0 and 3", or "200 partitions (0, 1, 2, 3, ...)".</summary>
    public static string Partitions(IEnumerable<PartitionId> partitions) =>
        partitions.Order().ToArray() switch
        {
            [var one] => $"partition {one}",
            { Length: <= MostListed } few => $"partitions {List(few)}",
            var many => $"{many.Length} partitions ({string.Join(", ", many.Take(MostListed))}, ...)",
        };

    /// <summary>"a", "a and b", or "a, b and c".</summary>
    public static string List<T>(IEnumerable<T> items, string conjunction = "and") =>
        items.ToArray() is var all && all.Length > 1
            ? $"{string.Join(", ", all[..^1])} {conjunction} {all[^1]}"
            : string.Concat(all);

    /// <summary>"a is", or "a and b are".</summary>
    public static string Are(NodeId[] nodes) => $"{List(nodes)} {(nodes.Length == 1 ? "is" : "are")}";

    public static string Name(OutageCause cause) => JsonNamingPolicy.KebabCaseLower.ConvertName(cause.ToString());

    public static string Line(Outage outage) => Line(outage.Partitions, outage.Diagnosis);

    public static string Line(IEnumerable<PartitionId> partitions, Diagnosis diagnosis) =>
        $"{Partitions(partitions)}: {diagnosis.Reason}; {diagnosis.Advice}";
}
