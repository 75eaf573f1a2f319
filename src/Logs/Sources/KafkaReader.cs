using Confluent.Kafka;
using Failover.Storage.Disk;

namespace Failover.Logs.Sources;

/// <summary>Turns a consumer's records into batches, and notices offsets that the brokers deleted before they were read.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class KafkaReader
{
    private const int MaxBatchSize = 5000;

    private readonly IConsumer<Ignore, byte[]> _consumer;
    private readonly Dictionary<TopicPartition, long?> _positions;
    private readonly Func<TopicPartition, long> _oldestOffset;

    /// <param name="positions">The next offset of each partition; null to begin with the oldest one.</param>
    /// <param name="oldestOffset">Queries the brokers for a partition's oldest offset.</param>
    public KafkaReader(
        IConsumer<Ignore, byte[]> consumer,
        Dictionary<TopicPartition, long?> positions,
        Func<TopicPartition, long> oldestOffset
    )
    {
        (_consumer, _positions, _oldestOffset) = (consumer, positions, oldestOffset);
        consumer.Assign(positions.Select(each => new TopicPartitionOffset(each.Key, each.Value ?? Offset.Beginning)));
    }

    /// <summary>Waits for a record or the end of a partition, and adds any other available records.</summary>
    /// <remarks>A partition without records gets an empty batch, so that the store has a position to count losses from.</remarks>
    public List<Batch> Next(CancellationToken cancellation)
    {
        var results = new List<ConsumeResult<Ignore, byte[]>>();
        for (var next = _consumer.Consume(cancellation); next is not null; next = _consumer.Consume(TimeSpan.Zero))
        {
            results.Add(next);
            if (results.Count == MaxBatchSize)
                break;
        }

        return [.. results.GroupBy(result => result.TopicPartition).SelectMany(each => Batches(each.Key, each))];
    }

    /// <summary>One batch, and another one after each loss.</summary>
    private IEnumerable<Batch> Batches(TopicPartition partition, IEnumerable<ConsumeResult<Ignore, byte[]>> results)
    {
        var (key, name) = (KafkaTopic.Key(partition), $"{partition.Topic}-{KafkaTopic.Number(partition)}");
        var (events, refused) = (new List<LogEvent>(), new List<Refused>());
        var position = _positions[partition];
        long? oldest = null;
        foreach (var result in results)
        {
            var offset = result.Offset.Value;
            // Compaction and transactions leave gaps too, but only deletion moves the oldest offset.
            if (position is { } from && offset > from && (oldest ??= _oldestOffset(partition)) > from)
            {
                var to = Math.Min(offset, oldest.Value);
                var reason = $"Kafka deleted offsets {from} to {to - 1} of {key} before they were stored";
                yield return new Batch(key, from, events) { Refused = refused };
                yield return new Batch(key, to, []) { Loss = new(key, to - from, reason) };
                (events, refused) = ([], []);
            }

            position = result.IsPartitionEOF ? offset : offset + 1;
            if (
                !result.IsPartitionEOF
                && LogEvent.Read(result.Message.Value, name, PlaceOf(result), TimeOf(result.Message.Timestamp), refused)
                    is { } one
            )
                events.Add(one);
        }

        if (position != _positions[partition] || events.Count + refused.Count > 0)
            yield return new Batch(key, position!.Value, events) { Refused = refused };
        _positions[partition] = position;
    }

    /// <summary>Identifies a record without an ID. The offset alone does not: a recreated or truncated partition reuses it.</summary>
    private static string PlaceOf(ConsumeResult<Ignore, byte[]> record) =>
        $"{record.Offset.Value}:{record.Message.Timestamp.UnixTimestampMs:x}:{Checksum.Of(record.Message.Value):x8}";

    /// <summary>A producer may set any timestamp, or none. An invalid one is replaced with the current time.</summary>
    private static DateTimeOffset TimeOf(Timestamp written) =>
        written.UnixTimestampMs > 0 && written.UnixTimestampMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(written.UnixTimestampMs)
            : TimeProvider.System.GetUtcNow();
}
