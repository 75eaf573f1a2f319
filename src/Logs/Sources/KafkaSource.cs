using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;

namespace Failover.Logs.Sources;

/// <summary>Queues events in a Kafka topic, keyed by the event's source, which preserves the order within each source.</summary>
/// <remarks>Consumer groups are not used: the formation chooses the consumer, and the store holds its offsets.</remarks>
internal sealed class KafkaSource : ISource, IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan DescribeEvery = TimeSpan.FromSeconds(1);

    /// <summary>librdkafka's default limit.</summary>
    private const int DefaultMaxMessageBytes = 1_000_000;

    /// <summary>The bytes that librdkafka adds to key and value before it compares a message with its limit.</summary>
    private const int Framing = 36;

    private readonly string _topic;
    private readonly int _maxBytes;
    private readonly ConsumerConfig _reading;
    private readonly ProducerConfig _writing;
    private readonly Lock _gate = new();
    private readonly Lazy<IConsumer<Ignore, byte[]>> _observer;
    private readonly Lazy<IAdminClient> _admin;
    private IProducer<string, byte[]>? _producer;
    private volatile IProducer<string, byte[]>? _ended;
    private volatile string? _lastError;

    /// <param name="client">The librdkafka configuration.</param>
    public KafkaSource(string topic, Dictionary<string, string> client)
    {
        _topic = topic;
        client.TryAdd("reconnect.backoff.max.ms", "1000");
        // A broker whose machine fails does not close its connections, and the default timeout is a minute.
        client.TryAdd("socket.timeout.ms", "5000");
        _maxBytes = int.TryParse(client.GetValueOrDefault("message.max.bytes"), out var max)
            ? max
            : DefaultMaxMessageBytes;
        _reading = new ConsumerConfig(new ClientConfig(new Dictionary<string, string>(client)))
        {
            GroupId = "failover-logs",
            EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            // Reveals deleted offsets even if no record follows them.
            EnablePartitionEof = true,
        };
        client.TryAdd("message.timeout.ms", "5000");
        _writing = new ProducerConfig(new ClientConfig(client))
        {
            Acks = Acks.All,
            EnableIdempotence = true,
            LingerMs = 2,
        };
        _observer = new(NewConsumer);
        _admin = new(() => new DependentAdminClientBuilder(_observer.Value.Handle).Build());
        // Fail on invalid settings now.
        Producer();
    }

    public async Task Append(IReadOnlyList<LogEvent> events, CancellationToken cancellation)
    {
        // Validate all events before queuing any, because a request is accepted or rejected as a whole.
        var messages = events.Select(Message).ToArray();
        var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var left = messages.Length;
        var producer = Producer();
        foreach (var (index, message) in messages.Index())
        {
            while (!TryQueue(producer, message, Written))
            {
                if (index == 0)
                    throw new SourceFullException("the brokers cannot keep up with incoming events");
                await Task.Delay(LookAgainAfter, cancellation);
            }
        }

        await written.Task.WaitAsync(cancellation);

        void Written(DeliveryReport<string, byte[]> report)
        {
            if (report.Error.Code == ErrorCode.MsgSizeTooLarge)
                written.TrySetException(
                    new EventTooLargeException(
                        $"the brokers' message size limit is below {_maxBytes} bytes: set message.max.bytes in failover.logs.kafka.client to what the topic allows"
                    )
                );
            else if (report.Error.IsError)
                written.TrySetException(Failed(producer, report.Error));
            else if (Interlocked.Decrement(ref left) == 0)
                written.TrySetResult();
        }
    }

    public async IAsyncEnumerable<Batch> Read(
        IReadOnlyDictionary<string, long> positions,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var topic = await Describe(cancellation);
        foreach (var batch in topic.Adopt(positions))
            yield return batch;
        using var consumer = NewConsumer();
        var reader = new KafkaReader(
            consumer,
            topic.Partitions.ToDictionary(each => each, each => topic.PositionOf(each, positions)),
            partition => _observer.Value.QueryWatermarkOffsets(partition, Timeout).Low
        );
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var changed = UntilChanged(topic, reading.Token);
        Task<List<Batch>> next = Task.FromResult<List<Batch>>([]);
        try
        {
            while (true)
            {
                next = Task.Run(() => reader.Next(reading.Token), reading.Token);
                if (await Task.WhenAny(changed, next) == changed)
                {
                    await changed;
                    throw new IOException($"the topic {_topic} was recreated, or has new partitions");
                }

                foreach (var batch in await next)
                    yield return batch;
            }
        }
        finally
        {
            // Neither may use a client after it is disposed.
            await reading.CancelAsync();
            await Task.WhenAll(changed, next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async Task<IReadOnlyList<PartitionStatus>> Measure(
        IReadOnlyDictionary<string, long> positions,
        CancellationToken cancellation
    )
    {
        var topic = await Describe(cancellation);
        return await Task.Run(() => topic.Partitions.Select(Measure).ToArray(), cancellation);

        PartitionStatus Measure(TopicPartition partition)
        {
            var kept = _observer.Value.QueryWatermarkOffsets(partition, Timeout);
            var read = Math.Max(kept.Low, topic.PositionOf(partition, positions) ?? 0);
            return new(KafkaTopic.Number(partition), read, kept.High - read);
        }
    }

    /// <summary>Does nothing: the brokers manage retention.</summary>
    public void Release(string partition, long position) { }

    public void Dispose()
    {
        if (_admin.IsValueCreated)
            _admin.Value.Dispose();
        if (_observer.IsValueCreated)
            _observer.Value.Dispose();
        _producer?.Dispose();
    }

    /// <exception cref="EventTooLargeException">The event exceeds the message size limit.</exception>
    private Message<string, byte[]> Message(LogEvent one, int index)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(one, LogDocuments.Relaxed.LogEvent);
        var size = Framing + json.Length + Encoding.UTF8.GetByteCount(one.Source);
        return size <= _maxBytes
            ? new() { Key = one.Source, Value = json }
            : throw new EventTooLargeException(
                $"event {index + 1} is {size} bytes, but the limit is {_maxBytes} (message.max.bytes in failover.logs.kafka.client); no events were accepted"
            );
    }

    /// <returns>False if the producer's queue is full.</returns>
    private bool TryQueue(
        IProducer<string, byte[]> producer,
        Message<string, byte[]> message,
        Action<DeliveryReport<string, byte[]>> written
    )
    {
        try
        {
            producer.Produce(_topic, message, written);
            return true;
        }
        catch (ProduceException<string, byte[]> full) when (full.Error.Code == ErrorCode.Local_QueueFull)
        {
            return false;
        }
        catch (ProduceException<string, byte[]> refused)
        {
            throw Failed(producer, refused.Error);
        }
    }

    /// <summary>The current producer. One that has failed permanently is replaced.</summary>
    private IProducer<string, byte[]> Producer()
    {
        lock (_gate)
        {
            if (_producer is not null && _producer != _ended)
                return _producer;
            if (_producer is { } ended)
                _ = Task.Run(() => End(ended));
            return _producer = new ProducerBuilder<string, byte[]>(_writing)
                .SetLogHandler((_, _) => { })
                .SetErrorHandler(
                    (producer, error) =>
                    {
                        _lastError = error.Reason;
                        if (error.IsFatal)
                            _ended = producer;
                    }
                )
                .Build();
        }
    }

    /// <summary>Flushes first, so that pending requests receive their delivery reports.</summary>
    private static void End(IProducer<string, byte[]> producer)
    {
        producer.Flush(TimeSpan.FromMinutes(1));
        producer.Dispose();
    }

    /// <summary>The client's own logging is off: a persistent error is logged once, as for any other source.</summary>
    private IConsumer<Ignore, byte[]> NewConsumer() =>
        new ConsumerBuilder<Ignore, byte[]>(_reading)
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, error) => _lastError = error.Reason)
            .Build();

    private KafkaException Failed(IProducer<string, byte[]> producer, Error error)
    {
        // A producer caches an authorization failure for minutes, while a new one checks again.
        if (error.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed)
            _ended = producer;
        // A message timeout does not show the cause, so add the last connection error.
        return new KafkaException(
            error.IsLocalError && _lastError is { } why ? new Error(error.Code, $"{error.Reason}: {why}") : error
        );
    }

    private async Task UntilChanged(KafkaTopic topic, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(DescribeEvery);
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            try
            {
                if (await Describe(cancellation) != topic)
                    return;
            }
            catch (KafkaException)
            {
                // The reader waits for the brokers too, and the status reports them.
            }
        }
    }

    /// <exception cref="KafkaException">No broker responds, or the topic does not exist.</exception>
    private async Task<KafkaTopic> Describe(CancellationToken cancellation)
    {
        // If auto-creation is enabled, only this request creates a missing topic, and only the next one returns its ID.
        var topic = await Task.Run(() => _admin.Value.GetMetadata(_topic, Timeout).Topics.Single(), cancellation);
        if (topic.Partitions.Count == 0 || topic.Error.IsError)
            throw new KafkaException(
                topic.Error.Code == ErrorCode.UnknownTopicOrPart
                    ? new(
                        topic.Error.Code,
                        $"the topic {_topic} does not exist; create it with kafka-topics.sh --create --replication-factor 3"
                    )
                    : topic.Error
            );
        var described = await _admin
            .Value.DescribeTopicsAsync(TopicCollection.OfTopicNames([_topic]), new() { RequestTimeout = Timeout })
            .WaitAsync(cancellation);
        return new(_topic, topic.Partitions.Count, KafkaTopic.IdentityOf(described.TopicDescriptions.Single().TopicId));
    }
}
