using System.Globalization;
using Failover.Core.Consensus;

namespace Failover.Monitor.Policy;

/// <summary>The partitions that fail over by themselves too often: something is wrong that no failover mends.</summary>
internal static class FailoverAlarms
{
    /// <summary>More automatic failovers than this within <see cref="Window"/> are too many.</summary>
    public const int Tolerated = 3;

    public static readonly TimeSpan Window = TimeSpan.FromHours(1);

    /// <summary>Names the partitions that have failed over too often, for people; empty when all is calm.</summary>
    /// <param name="now">The reader's wall clock. Nothing is decided by it: the Monitor raises its alarm by its own instants.</param>
    public static ImmutableArray<string> Of(FormationState state, WallTime now) =>
        [
            .. Sentences(
                from entry in state.History
                where entry is { Kind: DecisionKind.Failover, Partition: not null }
                where now.UnixMilliseconds - entry.At.UnixMilliseconds <= Window.TotalMilliseconds
                group entry by entry.Partition!.Value into failovers
                let count = failovers.Count()
                where count > Tolerated
                select (failovers.Key, count)
            ),
        ];

    /// <summary>One sentence for all partitions with the same count.</summary>
    internal static IEnumerable<string> Sentences(IEnumerable<(PartitionId Partition, int Count)> flapping) =>
        from one in flapping
        orderby one.Partition
        group one.Partition by one.Count into same
        select string.Create(
            CultureInfo.InvariantCulture,
            $"{ListFormatting.Partitions(same)} failed over {same.Key} times by {(same.Count() == 1 ? "itself" : "themselves")} within an hour"
        );
}
