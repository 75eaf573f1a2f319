using Akka.Actor;
using Akka.Event;
using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Node.Metrics;
using LogLevel = Akka.Event.LogLevel;

namespace Failover.Node.Application;

/// <summary>Runs health checks one at a time, and publishes their result for the heartbeats.</summary>
internal sealed class HealthActor : ReceiveActor, IWithTimers
{
    private readonly HealthSettings _settings;
    private readonly Func<Task<string?>> _check;
    private readonly SharedNodeStatus _nodeStatus;
    private readonly IActorRef _voter;
    private readonly FailoverMetrics _metrics;
    private readonly ApplicationHealth _health;
    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <param name="check">Returns null on success, otherwise the error; see <see cref="ExternalCommand.Run"/>.</param>
    /// <param name="hasHandler">A handler starts the application, so checks that fail before it has run do not count.</param>
    public HealthActor(
        HealthSettings settings,
        Func<Task<string?>> check,
        bool hasHandler,
        SharedNodeStatus nodeStatus,
        IActorRef voter,
        FailoverMetrics metrics
    )
    {
        _settings = settings;
        _check = check;
        _nodeStatus = nodeStatus;
        _voter = voter;
        _metrics = metrics;
        _health = new ApplicationHealth(settings.Failures, settings.Recoveries);

        Receive<Due>(_ =>
        {
            var counts = !hasHandler || _nodeStatus.ApplicationHasStarted;
            _check().PipeTo(Self, success: f => new Checked(f, counts), failure: e => new Checked(e.Message, counts));
        });
        Receive<Checked>(OnChecked);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private sealed record Due
    {
        public static readonly Due Instance = new();
    }

    private sealed record Checked(string? Failure, bool Counts);

    protected override void PreStart()
    {
        _metrics.Application(healthy: true);
        Self.Tell(Due.Instance);
    }

    private void OnChecked(Checked result)
    {
        var before = _health.Fault;
        if (result.Failure is not { } reason || _nodeStatus.ApplicationIsLeftStopped)
            _health.Passed();
        else if (result.Counts)
            _health.Failed(reason);
        _metrics.HealthChecked(result.Failure is null);
        if (_health.Fault != before)
            Tell(_health.Fault);
        Timers.StartSingleTimer(nameof(Due), Due.Instance, _settings.Interval);
    }

    private void Tell(string? fault)
    {
        _nodeStatus.HealthFault = fault;
        _metrics.Application(fault is null);
        // Notify the peers now instead of with the next heartbeat.
        _voter.Tell(VoterInput.ReplicaChanged.Instance);
        var message = fault ?? "the application's health check passes again";
        _log.Log(fault is null ? LogLevel.InfoLevel : LogLevel.WarningLevel, null, "{0}", message);
        Context.System.EventStream.Publish(new OperatorEvent("health", message));
    }
}
