using System.Text.Json;
using Confluent.Kafka;
using Failover.Logs.Sources;

namespace Failover.Logs.Tests;

/// <summary>Kafka's protocol, spoken with librdkafka's own stand-in for a cluster. It keeps everything in memory.</summary>
public sealed class KafkaTests : IDisposable
{
    private readonly MockBroker _broker = new();
    private readonly KafkaSource _source;

    public KafkaTests() => _source = NewSource();

    [Fact]
    public async Task Events_are_read_on_from_the_given_offsets_and_those_of_one_source_in_order()
    {
        await _source.Append(
            [.. Enumerable.Range(0, 100).Select(i => Events.One($"{i:00}", source: $"s{i % 7}"))],
            default
        );
        var (ids, positions) = await _source.Take(100);
        await _source.Append(Events.Of("next"), default);
        var (more, _) = await _source.Take(1, positions);

        Assert.Equal(100, ids.Distinct().Count());
        Assert.All(ids.GroupBy(id => int.Parse(id) % 7), one => Assert.Equal(one.Order(), one));
        Assert.Equal(["next"], more);
        var partitions = await _source.Measure(positions, default);
        Assert.Equal((100, 1), (partitions.Sum(each => each.Offset), partitions.Sum(each => each.Lag)));
    }

    [Fact]
    public async Task An_event_that_no_broker_takes_is_refused_before_the_others_are_queued()
    {
        LogEvent[] events = [Events.One("1"), Events.One("2") with { Message = new string('x', 1_000_000) }];

        var refused = await Assert.ThrowsAsync<EventTooLargeException>(() => _source.Append(events, default));
        await _source.Append(Events.Of("3"), default);

        Assert.StartsWith("event 2 is 1000", refused.Message, StringComparison.Ordinal);
        Assert.Equal(["3"], (await _source.Take(1)).Ids);
    }

    /// <summary>Kafka's own bytes around an event count, too.</summary>
    [Fact]
    public async Task An_event_near_the_limit_is_accepted_or_refused_as_too_large()
    {
        const int limit = 2000;
        using var source = new KafkaSource(
            "near",
            new() { ["bootstrap.servers"] = _broker.Address, ["message.max.bytes"] = $"{limit}" }
        );
        var empty = Events.One("1") with { Message = "" };
        var beside =
            JsonSerializer.SerializeToUtf8Bytes(empty, LogDocuments.Relaxed.LogEvent).Length + empty.Source.Length;
        var refusals = new List<Exception?>();

        for (var size = limit - 150; size <= limit + 1; size++)
            refusals.Add(
                await Record.ExceptionAsync(() =>
                    source.Append([empty, empty with { Message = new string('x', size - beside) }], default)
                )
            );

        Assert.Equal([null, typeof(EventTooLargeException)], refusals.Select(refusal => refusal?.GetType()).Distinct());
        var partitions = await source.Measure(new Dictionary<string, long>(), default);
        Assert.Equal(2 * refusals.Count(refusal => refusal is null), partitions.Sum(each => each.Lag));
    }

    /// <summary>Some producers give microseconds or nanoseconds where Kafka expects milliseconds.</summary>
    [Theory]
    [InlineData(CompressionType.Gzip, 1_797_000_000_000)]
    [InlineData(CompressionType.Snappy, 1_797_000_000_000_000)]
    [InlineData(CompressionType.Lz4, 1_797_000_000_000_000_000)]
    [InlineData(CompressionType.Zstd, -1)]
    public async Task A_record_of_another_producer_is_read_whatever_its_compression_and_its_time(
        CompressionType compression,
        long time
    )
    {
        using var other = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = _broker.Address, CompressionType = compression }
        ).Build();
        await other.ProduceAsync(
            new TopicPartition("log-events", 0),
            new() { Value = new string('x', 1000), Timestamp = new(time, TimestampType.CreateTime) }
        );

        Assert.StartsWith("log-events-0:0:", Assert.Single((await _source.Take(1)).Ids), StringComparison.Ordinal);
    }

    /// <summary>Rights to produce at all, to the topic, and for the numbers that a producer without duplicates needs.</summary>
    [Theory]
    [InlineData(MockBroker.Produce, MockBroker.TopicAuthorizationFailed)]
    [InlineData(MockBroker.InitProducerId, MockBroker.ClusterAuthorizationFailed)]
    public async Task A_right_that_was_missing_is_used_as_soon_as_it_is_there(short request, int error)
    {
        _broker.Refuse(request, error, times: 1);
        await Assert.ThrowsAsync<KafkaException>(() => _source.Append(Events.Of("refused"), default));

        await _source.Append(Events.Of("accepted"), default);

        Assert.Contains("accepted", (await _source.Take(1)).Ids);
    }

    [Fact]
    public async Task A_topic_that_may_not_be_seen_is_used_as_soon_as_it_may()
    {
        await _source.Append(Events.Of("first"), default);
        _broker.Refuse("log-events", MockBroker.TopicAuthorizationFailed);
        using var other = NewSource();
        await Assert.ThrowsAsync<KafkaException>(() => other.Append(Events.Of("refused"), default));
        await Assert.ThrowsAsync<KafkaException>(() => other.Take(1));

        _broker.Refuse("log-events", 0);
        await other.Append(Events.Of("accepted"), default);

        Assert.Contains("first", (await other.Take(2)).Ids);
    }

    public void Dispose()
    {
        _source.Dispose();
        _broker.Dispose();
    }

    private KafkaSource NewSource() =>
        new("log-events", new Dictionary<string, string> { ["bootstrap.servers"] = _broker.Address });
}
