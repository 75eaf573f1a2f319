using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Akka.Configuration;
using Failover.Logs.Gateway;
using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Failover.Node;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Prometheus;

namespace Failover.Logs.Tests;

/// <summary>A consumer with a SQLite store that can go back to an earlier state, as a database does in a failover.</summary>
internal sealed class ConsumerRig : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly TemporaryDirectory _directory = new();
    private readonly FakeTimeProvider _time = new(Events.Noon);
    private readonly FakeLogger<Consumer> _log = new();
    private readonly CollectorRegistry _registry = Metrics.NewCustomRegistry();
    private readonly CircuitBreakers _circuits = CircuitBreakers.Create(
        TimeProvider.System,
        NullLogger<CircuitBreakers>.Instance
    );
    private readonly LogSettings _settings = new("app1", "", "", "", "", 0, 0, 0, 0, Config.Empty);
    private readonly ObservedSource _source;
    private readonly SqliteStore _store;
    private readonly DeadLetterFile _aside;
    private (CancellationTokenSource Lost, Task Running)? _term;
    private long _epoch;

    public ConsumerRig(ISource source)
    {
        _source = new ObservedSource(source);
        _store = new SqliteStore(_directory["logs.db"]);
        _aside = new DeadLetterFile(_directory["set-aside"], _time);
        Losses = new LossFile(_directory["lost"], _time);
    }

    public LossFile Losses { get; }

    public IEnumerable<string> Logged(LogLevel level) =>
        _log.Collector.GetSnapshot().Where(record => record.Level == level).Select(record => record.Message);

    /// <summary>Starts the consumer of the next epoch.</summary>
    public void Start()
    {
        var metrics = new LogMetrics(Metrics.WithCustomRegistry(_registry));
        var consumer = new Consumer(_source, _store, _aside, Losses, _circuits, metrics, _settings, _time, _log);
        var lost = new CancellationTokenSource();
        _term = (lost, consumer.RunAsync(new PrimaryTerm(++_epoch, lost.Token)));
    }

    public async Task Stop()
    {
        if (_term is not var (lost, running))
            return;
        _term = null;
        await lost.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running.WaitAsync(Timeout));
        lost.Dispose();
    }

    public void LetItVerify() => _time.Advance(Consumer.VerifyEvery);

    /// <summary>Waits until the store has this event, and the consumer has finished with its batch.</summary>
    /// <returns>All stored ids, in order.</returns>
    public async Task<string[]> StoredUpTo(string id)
    {
        await Until(() => _source.Handled.Contains(id));
        return [.. (await _store.Find(new(null, null, null, null, 0, 1000), default)).Select(one => one.Id)];
    }

    public Task Until(Func<bool> condition) => _source.Changed.Until(condition, Timeout);

    public Task HasPositions(int partitions) =>
        Until(() => _source.Partitions.Keys.Count(key => char.IsAsciiDigit(key[^1])) == partitions);

    /// <summary>The standby receives everything up to now.</summary>
    public void Replicate() => Copy("logs.db", "standby.db");

    public void FailOver()
    {
        _source.Handled.Clear();
        Copy("standby.db", "logs.db");
    }

    public Task<StatusDocument> Status() =>
        new StatusReport(_source, _store, _aside, Losses, _circuits, _settings).Make(default);

    public async Task<HealthStatus> Health() => (await new LossHealth(Losses).CheckHealthAsync(new(), default)).Status;

    public async Task<string> Metric(string name)
    {
        using var text = new MemoryStream();
        await _registry.CollectAndExportAsTextAsync(text);
        var lines = Encoding.UTF8.GetString(text.ToArray()).Split('\n').Select(line => line.Split(' '));
        return lines.Single(words => words[0] == name)[1];
    }

    public async ValueTask DisposeAsync()
    {
        await Stop();
        await _store.DisposeAsync();
        _directory.Dispose();
    }

    private void Copy(string from, string to)
    {
        using var source = new SqliteConnection($"Data Source={_directory[from]};Pooling=false");
        using var target = new SqliteConnection($"Data Source={_directory[to]};Pooling=false");
        source.Open();
        source.BackupDatabase(target);
    }

    /// <summary>Notes the batches after which the consumer asked for the next one.</summary>
    private sealed class ObservedSource(ISource source) : ISource
    {
        public Signal Changed { get; } = new();

        public ConcurrentQueue<string> Handled { get; } = [];

        public ConcurrentDictionary<string, long> Partitions { get; } = [];

        public async IAsyncEnumerable<Batch> Read(
            IReadOnlyDictionary<string, long> positions,
            [EnumeratorCancellation] CancellationToken cancellation
        )
        {
            await foreach (var batch in source.Read(positions, cancellation))
            {
                yield return batch;
                foreach (var one in batch.Events)
                    Handled.Enqueue(one.Id!);
                Partitions[batch.Partition] = batch.Position;
                Changed.Set();
            }
        }

        public Task Append(IReadOnlyList<LogEvent> events, CancellationToken cancellation) =>
            source.Append(events, cancellation);

        public Task<IReadOnlyList<PartitionStatus>> Measure(
            IReadOnlyDictionary<string, long> positions,
            CancellationToken cancellation
        ) => source.Measure(positions, cancellation);

        public void Release(string partition, long position) => source.Release(partition, position);
    }
}
