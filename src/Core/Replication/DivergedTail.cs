using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>Entries that may have been acknowledged, but are missing from the primary or site that took over.</summary>
/// <param name="Shared">The last version that both logs share.</param>
/// <param name="Written">The current values of keys written after that version by entries that are no longer in memory.</param>
/// <param name="Entries">The later entries that are still in memory, in log order.</param>
internal sealed record DivergedTail(
    PartitionId Partition,
    long Shared,
    ImmutableArray<KeyValuePair<Bytes, StoredValue>> Written,
    ImmutableArray<LogEntry> Entries
)
{
    /// <summary>The map after all entries, because an edit does not contain the whole value. Null before format 6.</summary>
    /// <remarks>It pins the replica's pages until the host revokes it.</remarks>
    internal StoredMap? Final { get; init; }
}
