using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>Entries that may have been acknowledged, and that the primary or the site that took over does not have.</summary>
/// <param name="Shared">Both have the same up to this version.</param>
/// <param name="Written">Keys that were written behind it by entries which are not in memory any more, as they stand.</param>
/// <param name="Entries">The entries behind those, in their order.</param>
internal sealed record DivergedTail(
    PartitionId Partition,
    long Shared,
    ImmutableArray<KeyValuePair<Bytes, StoredValue>> Written,
    ImmutableArray<LogEntry> Entries
)
{
    /// <summary>The map after all entries, because an edit does not contain the whole value. Null before format 6.</summary>
    internal StoredMap? Final { get; init; }
}
