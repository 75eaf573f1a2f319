namespace Failover.Core.Replication;

/// <summary>The parts of a replica that the checks look at.</summary>
public sealed partial class Replica
{
    internal ReplicatedLog InspectedLog => _log;

    internal Position InspectedPersisted => _persisted;

    internal Store.StoredMap InspectedMap => _map.Entries;

    internal bool InspectedRunsScript => _detached is { HasEnded: false };

    /// <summary>The entries that the last step applied.</summary>
    internal List<LogEntry> InspectedApplied { get; } = [];

    partial void Applied(LogEntry entry) => InspectedApplied.Add(entry);

    internal IEnumerable<ReplicaId> InspectedAckSet => _followers.Values.Where(f => f.Counts).Select(f => f.Id);
}
