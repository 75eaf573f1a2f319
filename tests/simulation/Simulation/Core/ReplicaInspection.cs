namespace Failover.Core.Replication;

internal sealed partial class ReplicaData
{
    /// <summary>The entries that the last step applied.</summary>
    public List<LogEntry> AppliedInStep { get; } = [];

    partial void Applied(LogEntry entry) => AppliedInStep.Add(entry);
}
