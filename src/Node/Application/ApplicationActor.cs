using Akka.Actor;
using Akka.Event;
using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Node.Heartbeats;
using Failover.Node.Membership;
using Failover.Node.Metrics;
using Failover.Node.Routing;
using LogLevel = Akka.Event.LogLevel;

namespace Failover.Node.Application;

/// <summary>
/// Keeps an application in this node's role: primary where its partition's primary serves; standby on every other data node, and on all
/// nodes of a standby site. Coordinates with the same actor on the other nodes, so that one application is demoted before the next is
/// promoted. Partition 0 has the operator's application; the others may have services with their own leases.
/// </summary>
internal sealed class ApplicationActor : ReceiveActor, IWithTimers
{
    /// <summary>Polls, because lease expiry sends no message, and messages to other nodes may be lost.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly ApplicationSetup _setup;
    private readonly RoleReconciler _reconciler;
    private readonly ApplicationHealth _health;
    private readonly List<RoleReconcilerEffect> _effects = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private DesiredRole? _desired;
    private DesiredRole? _running;
    private Instant _runningSince;
    private Action? _abort;
    private (Epoch In, Instant Until) _held;
    private Instant? _lookAt;
    private Instant _otherSiteHasEnded;
    private IActorRef? _stopsFor;
    private bool _mayBePrimary;

    /// <summary>The last run has left the application primary without this node's lease: in a pause, or in the failsafe mode.</summary>
    private bool _isStillPrimary;

    public ApplicationActor(ApplicationSetup setup)
    {
        _setup = setup;
        _reconciler = new RoleReconciler(setup.Reconciler);
        _health = setup.Health;

        Receive<Look>(_ => OnLook());
        Receive<StateLearned>(_ => OnLook());
        Receive<OperatorEvent>(_ => OnLook(), m => m.Kind == "role");
        Receive<OperatorEvent>(_ => { });
        Receive<Demote>(m => Drive(new RoleReconcilerInput.Asked(m.From, m.Epoch)));
        Receive<Demoted>(m => Drive(new RoleReconcilerInput.Demoted(m.From, m.Epoch)));
        Receive<Reinit>(OnReinit);
        Receive<Ended>(m => OnEnded(m.Failure));
        Receive<TakeDown>(_ => OnTakeDown());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    internal sealed record Look
    {
        public static readonly Look Instance = new();
    }

    /// <summary>Demotes the application at shutdown. The reply is <see cref="IsDown"/>, even if that fails on a standby.</summary>
    internal sealed record TakeDown
    {
        public static readonly TakeDown Instance = new();
    }

    internal sealed record IsDown
    {
        public static readonly IsDown Instance = new();
    }

    private sealed record Ended(string? Failure);

    protected override void PreStart()
    {
        if (IsOperators)
            _setup.NodeStatus.Application = "changing";
        Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
        Context.System.EventStream.Subscribe(Self, typeof(OperatorEvent));
        Timers.StartPeriodicTimer(nameof(Look), Look.Instance, TimeSpan.Zero, PollInterval);
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _abort?.Invoke();
    }

    /// <summary>Whether this is the operator's application, whose state the node publishes.</summary>
    private bool IsOperators => _setup.Partition.Value == 0;

    /// <summary>The report of the application that this actor runs; null unless it is the operator's and reports.</summary>
    private ApplicationReport? Report => IsOperators ? _setup.NodeStatus.ApplicationReport : null;

    private void OnReinit(Reinit request)
    {
        if (_desired is not { Role: ApplicationRole.Standby } || _desired.Primary != request.Primary)
            return;
        _setup.RequestCopy();
        Say($"replacing the application's data with a copy from {request.Primary}, as an operator asked");
        Sender.Tell(request);
    }

    private void OnTakeDown()
    {
        _stopsFor = Sender;
        OnLook();
        TellIfDown(failed: false);
    }

    private void TellIfDown(bool failed)
    {
        if ((failed && !_mayBePrimary) || _reconciler.Is is { Role: ApplicationRole.Standby })
            _stopsFor?.Tell(IsDown.Instance);
    }

    private void OnLook()
    {
        var others = Others();
        Drive(
            new RoleReconcilerInput.Observed(_desired = Desired(), others, others.RemoveAll(n => !IsGone(n)))
            {
                State = _setup.StateCache.State,
                Self = _setup.Self,
                Partition = _setup.Partition,
            }
        );
        // Wake up at the deadline instead of at the next poll after it.
        if (_reconciler.NextDeadline is { } at && at != _lookAt && at > _setup.Clock.Now)
            Timers.StartSingleTimer(nameof(_lookAt), Look.Instance, at - _setup.Clock.Now);
        _lookAt = _reconciler.NextDeadline;
    }

    private DesiredRole Desired()
    {
        var state = _setup.StateCache.State;
        var view = state?.ViewOf(_setup.Partition);
        if (state?.Site is { IsActive: false })
        {
            // The other site does not report when its application stops, so after a takeover wait for the longest that it may take.
            _otherSiteHasEnded =
                _setup.Clock.Now + _setup.Lease + _setup.Reconciler.Timeout.AtLeast(state.Site.OtherStopsWithin);
            return new DesiredRole(ApplicationRole.Standby, view?.Epoch ?? Epoch.None, null);
        }

        if (_stopsFor is null && _setup.NodeStatus.Of(_setup.Partition) is { } line && Leads(line))
            return new DesiredRole(ApplicationRole.Primary, line.Epoch, _setup.Self);
        // This node is being promoted. Running the standby handler again would only delay that.
        if (view?.Primary.Node == _setup.Self && _stopsFor is null && _desired is { Role: ApplicationRole.Standby })
            return _desired;
        // The view may be older than what this node's own replica knows. Then the primary is unknown.
        var primary = view is null || view.Primary.Node == _setup.Self ? (NodeId?)null : view.Primary.Node;
        return new DesiredRole(ApplicationRole.Standby, view?.Epoch ?? Epoch.None, primary);
    }

    /// <summary>A process pause lets the lease lapse briefly. Only a lapse that allows a successor demotes the application.</summary>
    private bool Leads(ReplicaStatus line)
    {
        if (
            line is not { Role: ReplicaRole.Primary or ReplicaRole.Draining, Released: false }
            || _setup.Clock.Now < _otherSiteHasEnded
            || (_setup.NodeStatus.LimitsArePending && _held.In != line.Epoch)
        )
            return false;
        var lease = _setup.NodeStatus.LeaseOf(_setup.Partition).Current;
        if (lease.Epoch == line.Epoch && lease.HeldUntil is { } until)
            _held = (lease.Epoch, until);
        var lapse = Report is null ? _setup.Lease : _setup.Lease.AtLeast(ApplicationReport.ToleratedPause);
        return _held.In == line.Epoch && (_setup.Clock.Now < _held.Until + lapse || _setup.IsAlone());
    }

    private ImmutableArray<NodeId> Others() =>
        [.. _setup.Directory.Nodes.Values.Where(n => n.HasData && n.Node != _setup.Self).Select(n => n.Node).Order()];

    private bool IsGone(NodeId node) => _setup.PeerStatuses.Peers.GetValueOrDefault(node) is { Verdict: Verdict.Dead };

    private void Drive(RoleReconcilerInput input)
    {
        _reconciler.Step(input, _setup.Clock.Now, _effects);
        // Before the handler runs: it may ask this node for its role.
        if (IsOperators)
            _setup.NodeStatus.Application = CurrentRole is { } role ? Name(role) : "changing";
        foreach (var effect in _effects)
            Perform(effect);
        _effects.Clear();
    }

    private ApplicationRole? CurrentRole => _isStillPrimary ? ApplicationRole.Primary : _reconciler.Is?.Role;

    private void Perform(RoleReconcilerEffect effect)
    {
        switch (effect)
        {
            case RoleReconcilerEffect.Run run:
                Start(run.Desired);
                break;
            case RoleReconcilerEffect.Abort:
                _abort?.Invoke();
                break;
            case RoleReconcilerEffect.RequestDemotion ask:
                Peer(ask.Node)?.Tell(new Demote(_setup.Self, ask.Epoch));
                break;
            case RoleReconcilerEffect.Demote demote:
                Peer(demote.For)?.Tell(new Demoted(_setup.Self, demote.Epoch));
                break;
            case RoleReconcilerEffect.DemotionTimedOut waits:
                Say(
                    $"promoting the application although {string.Join(", ", waits.For)} did not step down in time",
                    LogLevel.WarningLevel
                );
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"Unhandled effect: {effect}");
        }
    }

    private IActorRef? Peer(NodeId node) => _setup.Directory.Actor(node, ActorNames.Following(_setup.Partition));

    private void Start(DesiredRole desired)
    {
        if (CurrentRole is null)
            Say($"switching the application to {Describe(desired)}");
        _mayBePrimary |= desired.Role == ApplicationRole.Primary;
        var abort = new CancellationTokenSource();
        (_running, _runningSince, _abort) = (desired, _setup.Clock.Now, abort.Cancel);
        _setup.Run(desired, abort.Token).PipeTo(Self, success: f => new Ended(f), failure: e => new Ended(e.Message));
    }

    private void OnEnded(string? failure)
    {
        var (desired, before) = (_running!, _reconciler.Is);
        var took = _setup.Clock.Now - _runningSince;
        _running = null;
        var wasStillPrimary = _isStillPrimary;
        // A node that stops during a pause does not wait for a demotion.
        _isStillPrimary =
            (desired.Role, failure, Report?.Server.Role) is (ApplicationRole.Standby, null, ServerRole.Primary)
            && !(_stopsFor is not null && _setup.StateCache.State is { Paused: true });
        _mayBePrimary &= desired.Role == ApplicationRole.Primary || failure is not null || _isStillPrimary;
        Drive(new RoleReconcilerInput.RunEnded(failure) { IsStillPrimary = _isStillPrimary });
        if (IsOperators)
        {
            _setup.Metrics.ApplicationRun(Name(desired.Role), failure is null, took);
            _setup.Metrics.ApplicationRole(CurrentRole);
            // A standby site passes no primary to its handlers.
            if (desired.Primary is not null || _setup.StateCache.State?.Site is { IsActive: false })
                _setup.NodeStatus.ApplicationHasStarted = true;
        }

        if (desired.Role == ApplicationRole.Standby)
            TellIfDown(failed: failure is not null);
        if (failure is null)
            _health.Passed();
        else
            _health.Failed(failure);
        if (failure is not null)
            Say($"failed to switch the application to {Describe(desired)}: {failure}", LogLevel.WarningLevel);
        else if (_isStillPrimary && !wasStillPrimary)
            Say("the application remains primary without this node's lease", LogLevel.WarningLevel);
        else if (before != desired && !_isStillPrimary)
            Say($"the application is {Describe(desired)}, after {took.TotalMilliseconds:0} ms");
        if (!IsOperators || _health.Fault == _setup.NodeStatus.HandlerFault)
            return;
        _setup.NodeStatus.HandlerFault = _health.Fault;
        // Notify the peers now instead of with the next heartbeat.
        _setup.Voter.Tell(VoterInput.ReplicaChanged.Instance);
    }

    private static string Describe(DesiredRole desired) =>
        desired.Role == ApplicationRole.Primary ? $"primary in epoch {desired.Epoch}"
        : desired.Primary is { } primary ? $"standby of {primary}"
        : "standby without a primary";

    private static string Name(ApplicationRole role) => role == ApplicationRole.Primary ? "primary" : "standby";

    private void Say(string what, LogLevel level = LogLevel.InfoLevel)
    {
        if (!IsOperators)
            what = $"partition {_setup.Partition}: {what}";
        _log.Log(level, null, "{0}", what);
        Context.System.EventStream.Publish(new OperatorEvent("application", $"{_setup.Self}: {what}"));
    }
}

/// <summary>The dependencies of an application actor.</summary>
/// <param name="Lease">How long the application stays primary after the lease has expired.</param>
/// <param name="Run">Applies a role. Returns null on success, and otherwise the error.</param>
internal sealed record ApplicationSetup(
    NodeId Self,
    RoleReconcilerOptions Reconciler,
    ApplicationHealth Health,
    TimeSpan Lease,
    Func<DesiredRole, CancellationToken, Task<string?>> Run,
    MonotonicClock Clock,
    SharedNodeStatus NodeStatus,
    FormationStateCache StateCache,
    PeerStatusTable PeerStatuses,
    PeerDirectory Directory,
    IActorRef Voter,
    FailoverMetrics Metrics
)
{
    /// <summary>The partition whose primary the application follows.</summary>
    public PartitionId Partition { get; init; } = new(0);

    /// <summary>Whether no other node can become primary, however long this one is paused.</summary>
    public Func<bool> IsAlone { get; init; } = () => false;

    /// <summary>Makes the handler replace the application's data.</summary>
    public Action RequestCopy { get; init; } = () => { };
}
