using System.Globalization;
using Confluent.Kafka;

namespace Failover.Logs.Sources;

/// <summary>A topic as the brokers describe it now, and what the store's positions mean for it.</summary>
/// <param name="Identity">From the topic's ID, which changes when it is recreated. 0 with brokers before 2.8, which have none.</param>
internal sealed record KafkaTopic(string Name, int PartitionCount, long Identity)
{
    public IEnumerable<TopicPartition> Partitions =>
        Enumerable.Range(0, PartitionCount).Select(number => new TopicPartition(Name, number));

    /// <summary>The identity is stored like a position, so that it stays consistent with the offsets in every restore.</summary>
    private string IdentityKey => $"{Name}/id";

    /// <returns>A positive number, or 0 for the null ID.</returns>
    public static long IdentityOf(Uuid? id) =>
        (id is null ? 0 : id.MostSignificantBits.Value ^ id.LeastSignificantBits.Value) & long.MaxValue;

    public static string Number(TopicPartition partition) =>
        partition.Partition.Value.ToString(CultureInfo.InvariantCulture);

    /// <summary>Includes the topic's name, or a node configured for another topic would skip that topic's events.</summary>
    public static string Key(TopicPartition partition) => $"{partition.Topic}/{Number(partition)}";

    /// <returns>Null if the store has none.</returns>
    public long? PositionOf(TopicPartition partition, IReadOnlyDictionary<string, long> positions)
    {
        if (IsRecreated(positions))
            return 0;
        if (positions.TryGetValue(Key(partition), out var position))
            return position;

        // Older releases stored positions without the topic. Those apply until a second topic appears.
        var hasOtherTopic = positions.Keys.Any(key => key.Split('/') is [var topic, _] && topic != Name);
        return !hasOtherTopic && positions.TryGetValue(Number(partition), out position) ? position : null;
    }

    /// <summary>The batches that make the positions refer to this topic. They must be stored before any of its records.</summary>
    public IEnumerable<Batch> Adopt(IReadOnlyDictionary<string, long> positions)
    {
        if (Identity == 0 || positions.GetValueOrDefault(IdentityKey) == Identity)
            yield break;
        Loss? loss = null;
        if (IsRecreated(positions))
        {
            // Also the partitions that the new topic lacks, because they may be added later.
            var stored = positions.Keys.Where(key => key.StartsWith($"{Name}/", StringComparison.Ordinal));
            foreach (var key in stored.Union(Partitions.Select(Key)).Where(key => key != IdentityKey))
                yield return new Batch(key, 0, []);
            var reason = $"the topic {Name} was recreated, and any records that were not stored by then are gone";
            loss = new($"{IdentityKey}/{Identity}", null, reason);
        }

        // Last, so that a crash repeats the reset.
        yield return new Batch(IdentityKey, Identity, []) { Loss = loss };
    }

    private bool IsRecreated(IReadOnlyDictionary<string, long> positions) =>
        Identity != 0 && positions.GetValueOrDefault(IdentityKey) is not 0 and var stored && stored != Identity;
}
