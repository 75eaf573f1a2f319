namespace Failover.Logs.Sources;

/// <summary>Checks that every node that can become the consumer reads the inbox that this node writes.</summary>
/// <remarks>
/// Each node creates its partition when it starts, so a data node without one uses another directory. The check needs no
/// majority, because gateways accept events without one. Any thread may call it.
/// </remarks>
/// <param name="directory">Null if the source is not the inbox.</param>
/// <param name="dataNodes">Empty while they are unknown. Too slow to call for each request.</param>
internal sealed class SharedInbox(string? directory, string self, Func<string[]> dataNodes, TimeProvider time)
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

    private string? Check(string inbox)
    {
        var readers = dataNodes();
        var present = Directory.GetDirectories(inbox).Select(Path.GetFileName).ToArray();
        if (readers is [] && present.All(name => name == self))
            return "the formation's data nodes are not known yet";
        var absent = readers.Except(present).ToArray();
        return absent is []
            ? null
            : $"{inbox} is not shared with {string.Join(", ", absent)}, whose consumer could not read it; "
                + "give all nodes the same failover.logs.directory, or on several machines set failover.logs.source = kafka";
    }
}
