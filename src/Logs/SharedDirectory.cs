using Failover.Core.Membership;

namespace Failover.Logs;

/// <summary>Checks that every node that can become the consumer uses the same inbox and SQLite database as this node.</summary>
/// <remarks>
/// Each node has a subdirectory from its start on, so a data node without one uses another directory. The check needs no
/// majority, because gateways accept events without one. Any thread may call it.
/// </remarks>
/// <param name="directory">Has a subdirectory per node. Null if the nodes share no files.</param>
/// <param name="dataNodes">Empty while they are unknown. Too slow to call for each request.</param>
internal sealed class SharedDirectory(string? directory, string self, Func<string[]> dataNodes, TimeProvider time)
{
    private static readonly TimeSpan ValidFor = TimeSpan.FromSeconds(1);

    private readonly DateTimeOffset _started = time.GetUtcNow();
    private long _confirmedAt;

    /// <summary>Why this node must not accept events; null if it may.</summary>
    public PersistentError? Fault
    {
        get
        {
            if (directory is null || (_confirmedAt != 0 && time.GetElapsedTime(_confirmedAt) < ValidFor))
                return null;
            if (Check(directory) is { } reason)
                return new("events cannot be accepted", _started, reason);
            _confirmedAt = time.GetTimestamp();
            return null;
        }
    }

    /// <param name="level">The formation's protocol level.</param>
    public static SharedDirectory Of(LogSettings settings, Func<string[]> dataNodes, Func<int> level, TimeProvider time)
    {
        if (settings.Source == "embedded")
            return new(settings.InboxDirectory, settings.Node, dataNodes, time);
        if (settings.Store != "sqlite")
            return new(null, settings.Node, dataNodes, time);
        var nodes = $"{settings.SqliteFile}-nodes";
        SyncedFiles.CreateDirectory(Path.Combine(nodes, settings.Node));
        // Release 0.4.0 creates no subdirectory here. While the data nodes are unknown, Kafka keeps the events safe.
        return new(
            nodes,
            settings.Node,
            () => level() >= ProtocolLevel.SafeDefaults.Value && dataNodes() is [_, ..] known ? known : [settings.Node],
            time
        );
    }

    private string? Check(string shared)
    {
        var readers = dataNodes();
        // An operator may have deleted it together with the database.
        SyncedFiles.CreateDirectory(Path.Combine(shared, self));
        var present = Directory.GetDirectories(shared).Select(Path.GetFileName).ToArray();
        if (readers is [] && present.All(name => name == self))
            return "the formation's data nodes are not known yet";
        var absent = readers.Except(present).ToArray();
        return absent is []
            ? null
            : $"{Path.GetDirectoryName(shared)} is not shared with {string.Join(", ", absent)}, whose consumer would use other files; "
                + "give all nodes the same failover.logs.directory, or on several machines set failover.logs.source = kafka "
                + "and failover.logs.store = postgresql";
    }
}
