using Failover.Logs.Gateway;
using Prometheus;

namespace Failover.Logs;

/// <summary>The log pipeline's metrics on this node, exported together with the node's own.</summary>
internal sealed class LogMetrics(MetricFactory metrics)
{
    // Shared with the node, which counts the map's commands in it.
    private readonly Counter _processed = metrics.CreateCounter("messages_processed_total", "");
    private readonly Counter _accepted = metrics.CreateCounter(
        "failover_logs_accepted_total",
        "Log events that this node has accepted (HTTP 202)."
    );
    private readonly Counter _duplicates = metrics.CreateCounter(
        "failover_logs_duplicates_total",
        "Log events dropped because an event with the same id was already stored."
    );
    private readonly Counter _setAside = metrics.CreateCounter(
        "failover_logs_set_aside_total",
        "Records that can never be stored and were set aside in a file on this node."
    );
    private readonly Counter _rollbacks = metrics.CreateCounter(
        "failover_logs_rollbacks_total",
        "Times that this node's consumer found that the store had lost transactions, and read their events again."
    );
    private readonly Counter _lost = metrics.CreateCounter(
        "failover_logs_lost_total",
        "Log events that the store lacks and the source has deleted, where their number is known."
    );
    private readonly Gauge _losses = metrics.CreateGauge(
        "failover_logs_losses",
        "Ranges of missing log events that this node has found and no operator has acknowledged."
    );
    private readonly Gauge _waiting = metrics.CreateGauge(
        "failover_logs_waiting",
        "Log events accepted but not yet stored, as seen by this node; absent while it cannot be measured.",
        new GaugeConfiguration { SuppressInitialValue = true }
    );
    private readonly Gauge _failing = metrics.CreateGauge(
        "failover_logs_failing_seconds",
        "How long this node has been failing to accept (source), read (reading) or store (store) events.",
        "circuit"
    );

    public void Accepted(int events) => _accepted.Inc(events);

    public void Stored(int events, int duplicates)
    {
        _processed.Inc(events);
        _duplicates.Inc(duplicates);
    }

    public void SetAside(int records) => _setAside.Inc(records);

    public void RolledBack() => _rollbacks.Inc();

    public void Lost(long events) => _lost.Inc(events);

    public void Losses(int unacknowledged) => _losses.Set(unacknowledged);

    /// <param name="events">Null if unknown.</param>
    public void Waiting(long? events)
    {
        if (events is { } known)
            _waiting.Set(known);
        else
            _waiting.Unpublish();
    }

    /// <param name="circuit">The circuit breaker's name.</param>
    /// <param name="time">Zero while it is healthy.</param>
    public void Failing(string circuit, TimeSpan time) => _failing.WithLabels(circuit).Set(time.TotalSeconds);
}

/// <summary>Polls the backlog every few seconds, so that Prometheus sees it even when no consumer is running.</summary>
/// <param name="services">Resolved lazily, because the pipeline's services need a started node.</param>
internal sealed class WaitingEvents(IServiceProvider services, CircuitBreakers circuits, TimeProvider time)
    : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(PollInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var metrics = services.GetRequiredService<LogMetrics>();
            foreach (var (name, circuit) in circuits.All)
                metrics.Failing(name, circuit.Fault is { } fault ? time.GetUtcNow() - fault.Since : TimeSpan.Zero);
            metrics.Losses(services.GetRequiredService<LossFile>().All.Count);
            var status = await services.GetRequiredService<StatusReport>().Make(stoppingToken);
            metrics.Waiting(status.IsMeasured ? status.Lag : null);
        }
    }
}
