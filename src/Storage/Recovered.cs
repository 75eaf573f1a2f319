using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>The content of a replica's directory when it was opened.</summary>
/// <param name="Data">Which life of the data this is; new when the directory was empty or damaged.</param>
/// <param name="Snapshot">All that is known to be committed.</param>
/// <param name="Entries">The newest entries without gaps: some that the snapshot contains, and all behind it.</param>
/// <param name="Problems">
/// Damage that cost the data: the files were moved aside and the replica starts empty, as another one.
/// </param>
/// <param name="TailCut">
/// Where the last write before a crash was cut short. Nothing of it was ever acknowledged: no reason for alarm.
/// </param>
internal sealed record Recovered(
    DataId Data,
    Snapshot Snapshot,
    ImmutableArray<LogEntry> Entries,
    ImmutableArray<StorageProblem> Problems,
    StorageProblem? TailCut
)
{
    /// <summary>The last entry held.</summary>
    public Position Tail => Entries is [.., var last] ? last.Position : Snapshot.At;
}
