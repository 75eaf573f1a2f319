using System.Globalization;
using Failover.Core.Consensus;

namespace Failover.Monitor.Policy;

/// <summary>Detects flapping: partitions with so many automatic failovers that the cause must lie elsewhere.</summary>
internal static class FailoverAlarms
{
    /// <summary>More automatic failovers than this within <see cref="Window"/> are too many.</summary>
    public const int Tolerated = 3;

    public static readonly TimeSpan Window = TimeSpan.FromHours(1);

    /// <summary>Messages that name the flapping partitions; empty if there are none.</summary>
    /// <param name="now">The reader's wall clock, used only for display. The Monitor raises its alarm by its monotonic clock.</param>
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
