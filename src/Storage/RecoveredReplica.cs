using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>The content of a replica's directory when it was opened.</summary>
/// <param name="Data">Identifies this copy of the data; new if the directory was empty or corrupt.</param>
/// <param name="Snapshot">The committed state.</param>
/// <param name="Entries">The latest entries, contiguous: some that the snapshot covers, and all after it.</param>
/// <param name="Problems">
/// Corruption that caused the files to be set aside. The replica starts empty, with a new identity.
/// </param>
/// <param name="TailCut">The location of a torn last write, which is normal after a crash.</param>
internal sealed record RecoveredReplica(
    DataId Data,
    Snapshot Snapshot,
    ImmutableArray<LogEntry> Entries,
    ImmutableArray<StorageProblem> Problems,
    StorageProblem? TailCut
)
{
    /// <summary>The entries after the snapshot.</summary>
    public LogEntry[] Uncommitted => [.. Entries.Where(entry => entry.Sequence > Snapshot.At.Sequence)];

    /// <summary>The last entry held.</summary>
    public Position Tail => Entries is [.., var last] ? last.Position : Snapshot.At;
}
