using System.Diagnostics;
using Failover.Core.Consensus;

namespace Failover.Core.Application;

internal enum ApplicationRole
{
    Standby,
    Primary,
}

/// <summary>The role that a node's application should have.</summary>
/// <param name="Epoch">The epoch of the view that assigns the role. It is the application's fencing token.</param>
/// <param name="Primary">The current primary, which may be this node; null if there is none.</param>
internal sealed record DesiredRole(ApplicationRole Role, Epoch Epoch, NodeId? Primary);

/// <param name="Timeout">How long a new primary waits for the other nodes to demote their applications.</param>
/// <param name="Settle">
/// How long it waits for a node that appears dead. A firewall can make a live node appear dead; that node notices within this time that
/// it is no longer primary.
/// </param>
/// <param name="Repeat">The delay before the handler runs again for the same role, even after a failure.</param>
internal sealed record RoleReconcilerOptions(TimeSpan Timeout, TimeSpan Settle, TimeSpan Repeat);

internal closed record RoleReconcilerInput
{
    /// <summary>The current state. Sent on every change, and also periodically to drive the timers.</summary>
    /// <param name="Others">The other data nodes.</param>
    /// <param name="Gone">The other data nodes that appear dead.</param>
    public sealed record Observed(DesiredRole Desired, ImmutableArray<NodeId> Others, ImmutableArray<NodeId> Gone)
        : RoleReconcilerInput
    {
        /// <summary>The register, with the time that each node's application takes to stop.</summary>
        internal FormationState? State { get; init; }

        internal NodeId Self { get; init; }

        internal PartitionId Partition { get; init; }
    }

    /// <summary>Another node asks this one to demote its application, so that it can become primary in this epoch.</summary>
    public sealed record Asked(NodeId By, Epoch Epoch) : RoleReconcilerInput;

    /// <summary>Another node's application is demoted, and will not become primary in this epoch or an older one.</summary>
    public sealed record Demoted(NodeId Node, Epoch Epoch) : RoleReconcilerInput;

    /// <param name="Failure">The error; null if the application now has the requested role.</param>
    public sealed record RunEnded(string? Failure) : RoleReconcilerInput
    {
        /// <summary>The run has left a primary running on purpose, so no demotion may be confirmed.</summary>
        public bool IsStillPrimary { get; init; }
    }
}

internal closed record RoleReconcilerEffect
{
    /// <summary>Run the handler for this role. <see cref="RoleReconcilerInput.RunEnded"/> must follow.</summary>
    public sealed record Run(DesiredRole Desired) : RoleReconcilerEffect;

    /// <summary>Cancel the running handler, whose role is lost. <see cref="RoleReconcilerInput.RunEnded"/> must still follow.</summary>
    public sealed record Abort : RoleReconcilerEffect;

    public sealed record RequestDemotion(NodeId Node, Epoch Epoch) : RoleReconcilerEffect;

    public sealed record Demote(NodeId For, Epoch Epoch) : RoleReconcilerEffect;

    /// <summary>These nodes did not confirm their demotion in time. The application is promoted anyway.</summary>
    public sealed record DemotionTimedOut(ImmutableArray<NodeId> For) : RoleReconcilerEffect;
}

/// <summary>
/// Keeps an application in its node's role by calling its handler on each change, and periodically after that. One handler runs at a
/// time, and the latest desired role wins. Promotion waits until every other live node confirms its demotion.
/// </summary>
/// <remarks>A pure state machine. Exactly one owner drives it and executes its effects in order.</remarks>
internal sealed class RoleReconciler(RoleReconcilerOptions options)
{
    private readonly Dictionary<NodeId, Epoch> _replyTargets = [];
    private readonly HashSet<NodeId> _demoted = [];

    /// <summary>The latest time at which each node may have been primary, as far as this process knows.</summary>
    private readonly Dictionary<NodeId, Instant> _ledAt = [];
    private FormationState? _state;
    private DesiredRole? _desired;
    private ImmutableArray<NodeId> _others = [];
    private ImmutableArray<NodeId> _gone = [];
    private DesiredRole? _running;
    private bool _aborted;
    private DesiredRole? _tried;
    private Instant _again;
    private Epoch _yieldedTo = Epoch.None;
    private Epoch? _asking;
    private Instant _askedSince;
    private bool _isClear;

    /// <summary>The role that the handler last applied; null during a change or after a failure.</summary>
    public DesiredRole? Is { get; private set; }

    /// <summary>When the wait for nodes that appear dead ends; null if no promotion is waiting.</summary>
    public Instant? NextDeadline =>
        _asking is null || _isClear ? null : _askedSince + _gone.Select(SettleOf).DefaultIfEmpty(options.Settle).Max();

    public void Step(RoleReconcilerInput input, Instant now, List<RoleReconcilerEffect> effects)
    {
        switch (input)
        {
            case RoleReconcilerInput.Observed observed:
                (_desired, _others, _gone) = (observed.Desired, observed.Others, observed.Gone);
                AddUnmet(observed, now);
                break;
            case RoleReconcilerInput.Asked asked:
                _replyTargets[asked.By] = asked.Epoch;
                break;
            case RoleReconcilerInput.Demoted demoted when demoted.Epoch == _asking:
                _demoted.Add(demoted.Node);
                break;
            case RoleReconcilerInput.Demoted:
                break;
            case RoleReconcilerInput.RunEnded ended:
                OnRunEnded(ended, now);
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        if (_desired is { } desired)
            Advance(desired, now, effects, mayAsk: input is RoleReconcilerInput.Observed);
    }

    /// <summary>A former primary may still run its application even if this process has never connected to it.</summary>
    private void AddUnmet(RoleReconcilerInput.Observed observed, Instant now)
    {
        if (observed.State is not { } state)
            return;
        var primary = (_state ?? state).ViewOf(observed.Partition)?.Primary.Node;
        foreach (var (node, limits) in state.Limits)
        {
            // A process that has just started does not know who led before the current primary.
            if (node == primary || _state is null)
                _ledAt[node] = now;
            if (
                node != observed.Self
                && !_others.Contains(node)
                && _ledAt.TryGetValue(node, out var at)
                && limits.StopsWithin > TimeSpan.Zero
                && now - at < limits.StopsWithin + Leases.LeaseOverlap.EndsWithin
            )
                _others = _others.Add(node);
        }

        _state = state;
    }

    private NodeLimits LimitsOf(NodeId node) =>
        _state is null || Mutant.OwnStopTimeout ? default : _state.Limits.GetValueOrDefault(node);

    private TimeSpan SettleOf(NodeId node) => options.Settle.AtLeast(LimitsOf(node).NoticesWithin);

    private void OnRunEnded(RoleReconcilerInput.RunEnded ended, Instant now)
    {
        Is = ended is { Failure: null, IsStillPrimary: false } && !_aborted ? _running : null;
        // An aborted run does not delay the next one.
        _again = _aborted ? now : now + options.Repeat;
        (_running, _aborted) = (null, false);
    }

    private void Advance(DesiredRole desired, Instant now, List<RoleReconcilerEffect> effects, bool mayAsk)
    {
        if (desired.Role != ApplicationRole.Primary)
            _asking = null;
        if (Is is { Role: ApplicationRole.Standby } && desired.Role == ApplicationRole.Standby)
            ReplyToRequests(effects);
        if (_running is { } running)
        {
            if (running.Role == ApplicationRole.Primary && desired.Role != ApplicationRole.Primary && !_aborted)
            {
                _aborted = true;
                effects.Add(new RoleReconcilerEffect.Abort());
            }

            return;
        }

        var isDue = desired != _tried || now >= _again;
        if (isDue && (desired.Role == ApplicationRole.Standby || MayLead(desired, now, effects, mayAsk)))
            Run(desired, effects);
    }

    private void Run(DesiredRole desired, List<RoleReconcilerEffect> effects)
    {
        // Repeating the current role keeps it known. During any other run, the application's role is unknown.
        if (Is != desired)
            Is = null;
        (_running, _tried) = (desired, desired);
        effects.Add(new RoleReconcilerEffect.Run(desired));
    }

    private void ReplyToRequests(List<RoleReconcilerEffect> effects)
    {
        foreach (var (replyTo, epoch) in _replyTargets)
        {
            if (epoch > _yieldedTo)
                _yieldedTo = epoch;
            effects.Add(new RoleReconcilerEffect.Demote(replyTo, epoch));
        }

        _replyTargets.Clear();
    }

    private bool MayLead(DesiredRole desired, Instant now, List<RoleReconcilerEffect> effects, bool mayAsk)
    {
        if (desired.Epoch <= _yieldedTo)
            return false;
        if (_asking != desired.Epoch)
        {
            (_asking, _askedSince, _isClear) = (desired.Epoch, now, false);
            _demoted.Clear();
        }

        if (_isClear)
            return true;
        var asked = now - _askedSince;
        var awaited = _others.RemoveAll(n => _demoted.Contains(n) || (asked >= SettleOf(n) && _gone.Contains(n)));
        if (awaited.Any(node => asked < options.Timeout.AtLeast(LimitsOf(node).StopsWithin)))
        {
            if (mayAsk)
                effects.AddRange(awaited.Select(node => new RoleReconcilerEffect.RequestDemotion(node, desired.Epoch)));
            return false;
        }

        if (!awaited.IsEmpty)
            effects.Add(new RoleReconcilerEffect.DemotionTimedOut(awaited));
        return _isClear = true;
    }
}
