using Akka.Actor;
using Failover.Core.Consensus;
using Failover.Core.Memory;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Node.Metrics;
using Failover.Node.Replication;
using Failover.Node.Routing;

namespace Failover.Node.Hosting;

/// <summary>The periodic work behind health, alarms and charts. Each has its own thread, so a hung disk hides no outage.</summary>
internal sealed partial class FormationWatch(
    NodeHost host,
    NodeSettings settings,
    AccessTokens tokens,
    HttpAddress http,
    FailoverMetrics metrics,
    RequestMetrics requests,
    MetricsHistory history,
    DataHistory dataHistory,
    IHostApplicationLifetime lifetime,
    ILogger<FormationWatch> log,
    TimeProvider time
) : BackgroundService
{
    private static readonly TimeSpan UpdateAlarmsEvery = TimeSpan.FromSeconds(1);

    /// <summary>An outage that recurs within this time is not logged again, as when a store hovers at its limit.</summary>
    private static readonly TimeSpan RecoveredAfter = TimeSpan.FromSeconds(5);

    /// <summary>The diagnoses logged since all partitions were last serving.</summary>
    private readonly HashSet<Diagnosis> _logged = [];
    private readonly CollectionPauses _pauses = new(settings.Node);
    private OutageDetector? _detector;
    private Instant _lastOutageAt;
    private bool _isShort;

    /// <summary>Runs before the server accepts clients, unlike <see cref="ExecuteAsync"/>.</summary>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        requests.Include(host.Redis.Server.Statistics);
        host.Redis.Server.Flushed += dataHistory.Flushed;
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        foreach (var problem in settings.Ignored)
            LogIgnored(problem);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, lifetime.ApplicationStopping);
        await Task.WhenAll(
            Repeat("Detecting outages", () => _detector?.NextStepIn ?? OutageDetector.StepEvery, Detect, stop.Token),
            Repeat("Updating alarms", () => UpdateAlarmsEvery, UpdateAlarms, stop.Token),
            Repeat("Sampling for the dashboard", () => MetricsHistory.PollInterval, Sample, stop.Token),
            dataHistory.Run(Propose, log, stop.Token)
        );
    }

    private async Task<bool> Propose(Change change) =>
        await new RegisterClient(host.Actors.Context).Propose(change, DataHistory.Interval)
            is { Outcome: not ProposalOutcome.Unknown };

    /// <summary>A sleeping thread costs one wake-up per step. A timer costs about five, on the timer thread and in the thread pool.</summary>
    private Task Repeat(string task, Func<TimeSpan> period, Action step, CancellationToken stop) =>
        Task.Factory.StartNew(
            () => Loop(task, period, step, stop),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private void Loop(string task, Func<TimeSpan> period, Action step, CancellationToken stop)
    {
        Thread.CurrentThread.Name = "failover-watch";
        var isFailing = false;
        while (!stop.WaitHandle.WaitOne(period()))
        {
            try
            {
                step();
                isFailing = false;
            }
            catch (Exception failure)
            {
                // Monitoring must not stop a node that serves.
                if (!isFailing && !stop.IsCancellationRequested)
                    LogFailed(task, failure);
                isFailing = true;
            }
        }
    }

    private static Task<bool> Probe(NodeContext context, PartitionId partition)
    {
        var read = new ProbeRead(partition);
        context.Router.Tell(read, ActorRefs.NoSender);
        return read.Answered;
    }

    private void Detect()
    {
        var context = host.Actors.Context;
        var detector = _detector ??= new(new ReadProbes(partition => Probe(context, partition)), settings.Partitions);
        var (state, now) = (context.StateCache.State, context.Clock.Now);
        var diagnostics = new PartitionDiagnostics(
            context.Self,
            state,
            state?.VoterConfiguration ?? settings.Voters,
            context.PeerStatuses.Peers
        )
        {
            HoldsSiteLease = context.NodeStatus.SiteHeldUntil > now,
            RecoveryTimeout = settings.RecoveryWait,
        };
        detector.Step(diagnostics, context.NodeStatus.LatencyMargin, now, context.Clock.WallNow);
        // First, so that a client is not refused after a health check has passed.
        UpdateIsolation(diagnostics, detector.Outages, now);
        context.NodeStatus.Outages = detector.Outages;
        context.Feed.Faults = WatchFaults(context.NodeStatus);

        foreach (var outage in detector.Outages ?? [])
        {
            _lastOutageAt = now;
            if (_logged.Add(outage.Diagnosis))
                LogOutage(HealthMessages.Line(outage));
        }

        if (_logged.Count > 0 && now - _lastOutageAt >= RecoveredAfter)
        {
            _logged.Clear();
            LogRecovered();
        }
    }

    private void UpdateIsolation(PartitionDiagnostics diagnostics, IReadOnlyList<Outage>? outages, Instant now)
    {
        var wasIsolated = host.Isolation.IsIsolated;
        host.Isolation.Step(diagnostics, outages, now);
        if (host.Isolation.IsIsolated && !wasIsolated)
            LogIsolated();
        host.Redis.Refresh();
    }

    /// <summary>Why this node cannot serve watches, indexed by partition.</summary>
    private static string?[] WatchFaults(SharedNodeStatus nodeStatus)
    {
        var faults = new string?[nodeStatus.Count];
        foreach (var outage in nodeStatus.Outages?.Where(o => o.Diagnosis.BlocksReads) ?? [])
        {
            foreach (var partition in outage.Partitions.Where(p => p.Value < faults.Length))
                faults[partition.Value] ??= outage.Diagnosis.Reason;
        }

        for (var i = 0; i < faults.Length; i++)
        {
            if (nodeStatus.Of(new(i))?.Role is ReplicaRole.Starting or ReplicaRole.Joining or ReplicaRole.Failed)
                faults[i] ??= $"this node's replica of partition {i} is not in sync";
        }

        return faults;
    }

    private void UpdateAlarms()
    {
        if (_pauses.Step(host.Actors.Context.StateCache.State, GC.GetTotalPauseDuration()) is { } explanation)
            _ = Propose(explanation);
        var files = host.Actors.Tails.Kept;
        metrics.TailFiles(files.Count);
        var shortage = MemoryWatch.Shortage(host.Actors.Context);
        if (shortage is not null && !_isShort)
            LogShortage(shortage);
        _isShort = shortage is not null;
        var split = host.Actors.Context.Directory.SplitAlarm;
        host.Actors.Context.NodeStatus.Alarms =
        [
            .. NodeAlarms.OfTailFiles(files),
            .. settings.Ignored,
            .. new[]
            {
                tokens.Problem,
                host.Actors.Secrets.Problem,
                shortage,
                split,
                http.Certificate?.Problem,
            }.OfType<string>(),
            .. TransportState.Of(host.Actors.Context.System).Alarms,
        ];
    }

    private void Sample()
    {
        var node = host.Service;
        var (memory, context) = (host.Actors.Memory, host.Actors.Context);
        memory.Set(MemoryUse.Watches, context.Feed.History.Size);
        node.PublishCounters(metrics.Sample(memory));
        var follows = context.StateCache.State?.Site is { IsActive: false };
        history.Look(NodeSnapshotBuilder.AllAnswer(context), () => node.Current, follows, time.GetUtcNow());
    }

    [LoggerMessage(1, LogLevel.Warning, "{Task} failed, and will be retried")]
    private partial void LogFailed(string task, Exception failure);

    [LoggerMessage(2, LogLevel.Warning, "Requests fail for {Outage}")]
    private partial void LogOutage(string outage);

    [LoggerMessage(3, LogLevel.Information, "All partitions serve requests again")]
    private partial void LogRecovered();

    [LoggerMessage(4, LogLevel.Warning, "Refusing clients until a majority of the voters is reachable")]
    private partial void LogIsolated();

    [LoggerMessage(5, LogLevel.Warning, "Replicas wait for memory: {Shortage}")]
    private partial void LogShortage(string shortage);

    [LoggerMessage(6, LogLevel.Error, "{Problem}")]
    private partial void LogIgnored(string problem);
}
