using System.Collections.Concurrent;
using Failover.Core.Application;
using Failover.Core.Memory;
using Failover.Core.Voting;
using Failover.Node.Replication;
using Prometheus;

namespace Failover.Node.Metrics;

/// <summary>The metrics that the node's actors record. Thread-safe.</summary>
internal sealed class FailoverMetrics(MetricsRegistry registry)
{
    // csharpier-ignore
    private static readonly double[] Seconds =
        [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5];

    // csharpier-ignore
    private static readonly double[] LongSeconds =
        [0.01, 0.02, 0.05, 0.1, 0.15, 0.2, 0.3, 0.4, 0.5, 0.7, 1, 2, 5, 10, 30];

    private readonly Counter _failovers = Exposed(
        registry.Create.CreateCounter(
            "failover_events_total",
            "Primary changes that this node executed or decided, by kind (failover, switchover, forced).",
            "kind"
        )
    );
    private readonly Histogram _recovery = registry.Create.CreateHistogram(
        "failover_recovery_time_seconds",
        "Time from the old primary's last sign of life to the new primary's first commit.",
        new HistogramConfiguration { Buckets = LongSeconds }
    );
    private readonly Histogram _switchovers = registry.Create.CreateHistogram(
        "failover_switchover_time_seconds",
        "Time from the last request admitted by the old primary to the new primary's first commit, for planned switchovers.",
        new HistogramConfiguration { Buckets = LongSeconds }
    );
    private readonly Counter _processed = registry.Create.CreateCounter(
        "messages_processed_total",
        "Commands applied to this node's replicas."
    );
    private readonly Counter _lost = registry.Create.CreateCounter(
        "messages_lost_total",
        "Acknowledged writes discarded by a forced failover that accepted data loss."
    );
    private readonly Gauge _tailFiles = registry.Create.CreateGauge(
        "failover_tail_files",
        "Files on this node with writes that may have been acknowledged and are missing from the store."
    );
    private readonly Histogram _writes = registry.Create.CreateHistogram(
        "failover_write_duration_seconds",
        "Write latency at the primary, from arrival to response, by outcome.",
        ["outcome"],
        new HistogramConfiguration { Buckets = Seconds }
    );

    /// <summary>Cached on first use, so that no series is exported for an event that never happened.</summary>
    private Histogram.Child? _writesDone;
    private Histogram.Child? _linearizableReads;
    private readonly Histogram _reads = registry.Create.CreateHistogram(
        "failover_read_duration_seconds",
        "Read latency at the responding replica, by consistency.",
        ["consistency"],
        new HistogramConfiguration { Buckets = Seconds }
    );
    private readonly Histogram _fsyncs = registry.Create.CreateHistogram(
        "failover_log_fsync_duration_seconds",
        "Duration of an fdatasync of a replica's log.",
        new HistogramConfiguration { Buckets = Seconds }
    );
    private readonly Histogram _batches = registry.Create.CreateHistogram(
        "failover_replication_batch_entries",
        "Log entries per replication batch.",
        new HistogramConfiguration { Buckets = Histogram.ExponentialBuckets(1, 2, 11) }
    );
    private readonly Counter _messages = registry.Create.CreateCounter(
        "failover_replication_messages_total",
        "Messages sent to other replicas, including replies."
    );
    private readonly Histogram _rounds = registry.Create.CreateHistogram(
        "failover_register_round_duration_seconds",
        "Duration of a view register round, by outcome.",
        ["outcome"],
        new HistogramConfiguration { Buckets = Seconds }
    );
    private readonly Gauge _storeEntries = registry.Create.CreateGauge(
        "failover_store_entries",
        "Keys in this node's replica of a partition.",
        "partition"
    );
    private readonly Gauge _storeBytes = registry.Create.CreateGauge(
        "failover_store_bytes",
        "Approximate memory used by keys and values in this node's replica of a partition.",
        "partition"
    );
    private readonly Gauge _storeLimit = registry.Create.CreateGauge(
        "failover_store_limit_bytes",
        "The node's memory limit for data, divided among its partitions in proportion to their sizes.",
        "partition"
    );
    private readonly ConcurrentDictionary<PartitionId, StoreMetrics> _stores = [];
    private readonly Gauge _memoryUsed = registry.Create.CreateGauge(
        "failover_memory_used_bytes",
        "Memory in use, by share of this node's budget.",
        "share"
    );
    private readonly Gauge _memoryLimit = registry.Create.CreateGauge(
        "failover_memory_limit_bytes",
        "Size of each share of this node's memory budget; they add up to its total.",
        "share"
    );
    private readonly ShareGauges?[] _shares = new ShareGauges?[Enum.GetValues<MemoryUse>().Length];
    private readonly Counter _healthChecks = registry.Create.CreateCounter(
        "failover_health_checks_total",
        "Application health checks on this node, by result (passed, failed); none without failover.health.command.",
        "result"
    );
    private readonly Gauge _application = registry.Create.CreateGauge(
        "failover_application_healthy",
        "Whether this node's application is healthy (1) or not (0); absent without failover.health.command.",
        new GaugeConfiguration { SuppressInitialValue = true }
    );
    private readonly Gauge _applicationRole = registry.Create.CreateGauge(
        "failover_application_role",
        "Role of this node's application: 1 primary, 0 standby, -1 changing or failed; absent without failover.application.",
        new GaugeConfiguration { SuppressInitialValue = true }
    );
    private readonly Histogram _applicationRuns = registry.Create.CreateHistogram(
        "failover_application_run_duration_seconds",
        "Duration of an application handler run, by role (primary, standby) and result (passed, failed).",
        ["role", "result"],
        new HistogramConfiguration { Buckets = LongSeconds }
    );

    /// <param name="kind"><c>failover</c>, <c>switchover</c> or <c>forced</c>.</param>
    public void Failover(string kind) => _failovers.WithLabels(kind).Inc();

    /// <param name="time">From the old primary's last sign of life, or the last request it admitted, to the new one's first commit.</param>
    /// <param name="isPlanned">Whether it was a switchover rather than a failover.</param>
    public void Recovered(TimeSpan time, bool isPlanned = false) =>
        (isPlanned ? _switchovers : _recovery).Observe(time.TotalSeconds);

    public void HealthChecked(bool passed) => _healthChecks.WithLabels(Result(passed)).Inc();

    public void Application(bool healthy) => _application.Set(healthy ? 1 : 0);

    /// <param name="role">Null while it changes, or after a failure.</param>
    public void ApplicationRole(ApplicationRole? role) =>
        _applicationRole.Set(
            role switch
            {
                Core.Application.ApplicationRole.Primary => 1,
                Core.Application.ApplicationRole.Standby => 0,
                _ => -1,
            }
        );

    /// <param name="role"><c>primary</c> or <c>standby</c>.</param>
    public void ApplicationRun(string role, bool passed, TimeSpan time) =>
        _applicationRuns.WithLabels(role, Result(passed)).Observe(time.TotalSeconds);

    public void Processed(long commands = 1) => _processed.Inc(commands);

    public void Lost(long writes) => _lost.Inc(writes);

    /// <param name="time">From the command's arrival at the primary to its answer.</param>
    /// <param name="outcome"><c>ok</c>, <c>refused</c>, <c>conflict</c> or <c>failed</c>.</param>
    public void Write(TimeSpan time, string outcome) =>
        (outcome == "ok" ? _writesDone ??= _writes.WithLabels(outcome) : _writes.WithLabels(outcome)).Observe(
            time.TotalSeconds
        );

    /// <param name="time">From the read's arrival at the replica to its answer.</param>
    /// <param name="consistency"><c>linearizable</c> or <c>stale</c>.</param>
    public void Read(TimeSpan time, string consistency) =>
        (
            consistency == "linearizable"
                ? _linearizableReads ??= _reads.WithLabels(consistency)
                : _reads.WithLabels(consistency)
        ).Observe(time.TotalSeconds);

    public void LogFsync(TimeSpan time) => _fsyncs.Observe(time.TotalSeconds);

    public void TailFiles(int count) => _tailFiles.Set(count);

    public void MessageSent() => _messages.Inc();

    public void Batch(int entries) => _batches.Observe(entries);

    /// <param name="time">From the first prepare to the last answer needed.</param>
    /// <param name="outcome"><c>committed</c>, <c>conflict</c> or <c>no-majority</c>.</param>
    public void RegisterRound(TimeSpan time, string outcome) => _rounds.WithLabels(outcome).Observe(time.TotalSeconds);

    /// <summary>Updates the memory gauges.</summary>
    /// <returns>The counters that this node publishes to its peers.</returns>
    public NodeCounters Sample(NodeMemory memory)
    {
        var shares = memory.Shares(GC.GetTotalMemory(forceFullCollection: false));
        foreach (var share in shares)
        {
            var gauges = _shares[(int)share.Use] ??= new(
                _memoryUsed.WithLabels(share.Name),
                _memoryLimit.WithLabels(share.Name)
            );
            gauges.Used.Set(share.Used);
            gauges.Limit.Set(share.Limit);
        }

        // The partitions share the limit. Split it by size, so that each one's usage ratio equals the node's.
        var stores = _stores.ToArray();
        var limit = stores is [] ? 0 : memory.Budget[MemoryUse.Data];
        var weights = Array.ConvertAll(stores, store => store.Value.Bytes.Value + 1);
        var total = weights.Sum();
        for (var i = 0; i < stores.Length; i++)
            _storeLimit.WithLabels(stores[i].Key.ToString()).Set(Math.Ceiling(limit * (weights[i] / total)));

        var time = TimeSpan.FromSeconds(_writesDone?.Sum ?? 0);
        return new NodeCounters(_writesDone?.Count ?? 0, time, memory.UsedBy(MemoryUse.Data), limit)
        {
            Memory = shares,
        };
    }

    public StoreMetrics Store(PartitionId partition) =>
        _stores[partition] = new(_storeEntries.WithLabels($"{partition}"), _storeBytes.WithLabels($"{partition}"));

    private static string Result(bool passed) => passed ? "passed" : "failed";

    /// <summary>An alert on a rate needs the zero before the first event.</summary>
    private static Counter Exposed(Counter failovers)
    {
        foreach (var kind in (ReadOnlySpan<string>)["failover", "switchover", "forced"])
            failovers.WithLabels(kind).Publish();
        return failovers;
    }

    private sealed record ShareGauges(Gauge.Child Used, Gauge.Child Limit);
}

/// <summary>One replica's size gauges. They are set at every step, so the label lookup is done once.</summary>
internal readonly record struct StoreMetrics(Gauge.Child Entries, Gauge.Child Bytes)
{
    public void Set(long entries, long bytes)
    {
        Entries.Set(entries);
        Bytes.Set(bytes);
    }
}
