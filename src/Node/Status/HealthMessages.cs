using System.Text.Json;
using Failover.Core.Voting;

namespace Failover.Node.Status;

/// <summary>Phrases that health messages share.</summary>
internal static class HealthMessages
{
    /// <inheritdoc cref="ListFormatting.Partitions"/>
    public static string Partitions(IEnumerable<PartitionId> partitions) => ListFormatting.Partitions(partitions);

    /// <inheritdoc cref="ListFormatting.List"/>
    public static string List<T>(IEnumerable<T> items, string conjunction = "and") =>
        ListFormatting.List(items, conjunction);

    /// <summary>"a is", or "a and b are".</summary>
    public static string Are(NodeId[] nodes) => $"{List(nodes)} {(nodes.Length == 1 ? "is" : "are")}";

    public static string Name(OutageCause cause) => JsonNamingPolicy.KebabCaseLower.ConvertName(cause.ToString());

    public static string Line(Outage outage) => Line(outage.Partitions, outage.Diagnosis);

    public static string Line(IEnumerable<PartitionId> partitions, Diagnosis diagnosis) =>
        $"{Partitions(partitions)}: {diagnosis.Reason}; {diagnosis.Advice}";
}
