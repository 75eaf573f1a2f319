namespace Failover.Logs.Sources;

/// <summary>A durable queue that holds events from their acceptance until the consumer has stored them.</summary>
/// <remarks>It is partitioned. Events are ordered within a partition, and a position marks how far they have been read.</remarks>
internal interface ISource
{
    /// <summary>Returns once the events would survive a crash of this machine or a broker.</summary>
    /// <exception cref="SourceFullException">The source is full.</exception>
    /// <exception cref="EventTooLargeException">An event exceeds the source's size limit.</exception>
    Task Append(IReadOnlyList<LogEvent> events, CancellationToken cancellation);

    /// <summary>Streams existing and future events after these positions. A partition without one starts at its beginning.</summary>
    /// <remarks>If it no longer has the events at a position, a batch reports the <see cref="Batch.Loss"/>.</remarks>
    IAsyncEnumerable<Batch> Read(IReadOnlyDictionary<string, long> positions, CancellationToken cancellation);

    /// <summary>How many events precede these positions, and how many are queued after them.</summary>
    Task<IReadOnlyList<PartitionStatus>> Measure(
        IReadOnlyDictionary<string, long> positions,
        CancellationToken cancellation
    );

    /// <summary>Events before a position are stored. They are needed again only if the store loses them.</summary>
    void Release(string partition, long position);
}

/// <summary>Consecutive events of one partition.</summary>
/// <param name="Position">The position after the last event.</param>
internal sealed record Batch(string Partition, long Position, IReadOnlyList<LogEvent> Events)
{
    /// <summary>The records in this range that are not valid events.</summary>
    public IReadOnlyList<Refused> Refused { get; init; } = [];

    /// <summary>What is missing between the previous position and these events.</summary>
    public Loss? Loss { get; init; }
}

/// <summary>Events that the store lacks and the source has deleted.</summary>
/// <param name="Count">Null if it is unknown.</param>
/// <param name="Reason">Describes the missing events, for messages.</param>
internal sealed record Loss(string Partition, long? Count, string Reason);

/// <summary>The backlog has reached its limit.</summary>
internal sealed class SourceFullException(string message) : Exception(message);

/// <summary>An event exceeds the source's size limit, so a retry cannot succeed.</summary>
internal sealed class EventTooLargeException(string message) : Exception(message);
