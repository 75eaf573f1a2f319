using Confluent.Kafka;
using Failover.Logs.Sources;

namespace Failover.Logs.Tests;

public sealed class KafkaTopicTests
{
    [Fact]
    public async Task Positions_count_for_their_own_topic_also_if_an_older_release_stored_them()
    {
        using var broker = new MockBroker();
        using var one = new KafkaSource("one", new() { ["bootstrap.servers"] = broker.Address });
        using var other = new KafkaSource("other", new() { ["bootstrap.servers"] = broker.Address });
        await one.Append(Events.Of("1"), default);
        var (_, positions) = await one.Take(1);
        var older = positions.ToDictionary(p => p.Key.Split('/')[^1], p => p.Value);
        await one.Append(Events.Of("2"), default);
        await other.Append(Events.Of("a", "b"), default);

        Assert.Equal("a", (await other.Take(1, positions)).Ids[0]);
        Assert.Equal(["2"], (await one.Take(1, older)).Ids);
    }

    [Fact]
    public async Task A_missing_topic_is_reported_and_not_created_with_a_single_replica()
    {
        using var broker = new MockBroker();
        var settings = GatewayTests.Settings(
            $"kafka {{ brokers = \"{broker.Address}\", client = [\"message.timeout.ms=1000\"] }}"
        );
        using var source = new KafkaSource("events", settings.KafkaClient());

        await Assert.ThrowsAsync<KafkaException>(() => source.Append(Events.Of("1"), default));
        var missing = await Assert.ThrowsAsync<KafkaException>(() =>
            source.Measure(new Dictionary<string, long>(), default)
        );

        Assert.StartsWith("the topic events does not exist;", missing.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_recreated_topic_is_stored_from_its_beginning_and_reported_once(bool whileConsuming)
    {
        using var broker = new MockBroker();
        await Produce(broker, "old");
        using var source = new KafkaSource(
            "events",
            new() { ["bootstrap.servers"] = broker.Address, ["fetch.wait.max.ms"] = "10" }
        );
        await using var rig = new ConsumerRig(source);
        rig.Start();
        await rig.StoredUpTo("old");
        if (!whileConsuming)
            await rig.Stop();

        broker.Delete("events");
        await Produce(broker, "new");
        if (!whileConsuming)
            rig.Start();

        await rig.Until(() => rig.Losses.All is [_, ..]);
        Assert.Equal(4, (await rig.StoredUpTo("new")).Length);
        await rig.Stop();
        await Produce(broker, "later");
        rig.Start();
        Assert.Equal(6, (await rig.StoredUpTo("later")).Length);
        Assert.Contains("was recreated", Assert.Single(rig.Losses.All).Loss.Reason, StringComparison.Ordinal);
    }

    /// <summary>Writes a record without an ID, and then an event with this one.</summary>
    private static async Task Produce(MockBroker broker, string id)
    {
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = broker.Address }
        ).Build();
        foreach (var record in new[] { $"text {id}", $$"""{"level":"I","source":"s","message":"m","id":"{{id}}"}""" })
            await producer.ProduceAsync(new TopicPartition("events", 0), new() { Value = record });
    }
}
