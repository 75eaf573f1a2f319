using System.Diagnostics;
using Failover.Core.Consensus;

namespace Failover.Core.Application;

internal enum ApplicationRole
{
    Standby,
    Primary,
}

/// <summary>The role that a node's application should have.</summary>
/// <param name="Epoch">Of the view that says so: the application's fencing token.</param>
/// <param name="Primary">The node that leads, which may be this one; null while there is none.</param>
internal sealed record DesiredRole(ApplicationRole Role, Epoch Epoch, NodeId? Primary);

/// <param name="Timeout">How long a new primary waits for the others to make theirs a standby.</param>
/// <param name="Settle">
/// How long it waits for a node whose process seems to be gone. A firewall can make a living one seem so, which notices within
/// this time that it does not lead any more.
/// </param>
/// <param name="Repeat">From the end of a run to the next one for the same role, also after a failure.</param>
internal sealed record RoleReconcilerOptions(TimeSpan Timeout, TimeSpan Settle, TimeSpan Repeat);

internal abstract record RoleReconcilerInput
{
    private RoleReconcilerInput() { }

    /// <summary>How things are now. Comes with every change, and regularly without one, because it is also the clock.</summary>
    /// <param name="Others">The other data nodes.</param>
    /// <param name="Gone">Those among them whose process seems to be gone.</param>
    public sealed record Observed(DesiredRole Desired, ImmutableArray<NodeId> Others, ImmutableArray<NodeId> Gone)
        : RoleReconcilerInput
    {
        /// <summary>The register, with the time that each node's application takes to stop.</summary>
        internal FormationState? State { get; init; }

        internal NodeId Self { get; init; }

        internal PartitionId Partition { get; init; }
    }

    /// <summary>Another node wants to be primary in this epoch, once this one's application is not.</summary>
    public sealed record Asked(NodeId By, Epoch Epoch) : RoleReconcilerInput;

    /// <summary>Another node's application is no primary, and becomes none in this epoch or an older one.</summary>
    public sealed record Demoted(NodeId Node, Epoch Epoch) : RoleReconcilerInput;

    /// <param name="Failure">What went wrong; null if the application is now what it was told to be.</param>
    public sealed record RunEnded(string? Failure) : RoleReconcilerInput;
}

internal abstract record RoleReconcilerEffect
{
    private RoleReconcilerEffect() { }

    /// <summary>Make the application so. <see cref="RoleReconcilerInput.RunEnded"/> must follow.</summary>
    public sealed record Run(DesiredRole Desired) : RoleReconcilerEffect;

    /// <summary>End the run under way: its role is lost. Its <see cref="RoleReconcilerInput.RunEnded"/> still comes.</summary>
    public sealed record Abort : RoleReconcilerEffect;

    public sealed record RequestDemotion(NodeId Node, Epoch Epoch) : RoleReconcilerEffect;

    public sealed record Demote(NodeId For, Epoch Epoch) : RoleReconcilerEffect;

    /// <summary>These did not answer in time. The application becomes primary all the same.</summary>
    public sealed record DemotionTimedOut(ImmutableArray<NodeId> For) : RoleReconcilerEffect;
}

/// <summary>
/// Keeps an application in its node's role by calling its handler, at each change and regularly after that. One run at a
/// time; the newest wish wins. An application becomes primary only when every other living node has said that its own is
/// a standby.
/// </summary>
/// <remarks>Pure; exactly one owner drives it and carries the effects out in their order.</remarks>
internal sealed class RoleReconciler(RoleReconcilerOptions options)
{
    private readonly Dictionary<NodeId, Epoch> _replyTargets = [];
    private readonly HashSet<NodeId> _aside = [];

    /// <summary>When each node may last have been the primary, for all that this process knows.</summary>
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

    /// <summary>The application's role by its handler's last word; null while it changes, or after a failure.</summary>
    public DesiredRole? Is { get; private set; }

    /// <summary>When it stops waiting for a node that does not answer; null if it does not wait.</summary>
    public Instant? NextDeadline =>
        _asking is null || _isClear ? null : _askedSince + _gone.Select(SettleOf).DefaultIfEmpty(options.Settle).Max();

    public void Step(RoleReconcilerInput input, Instant now, List<RoleReconcilerEffect> effects)
    {
        switch (input)
        {
            case RoleReconcilerInput.Observed looked:
                (_desired, _others, _gone) = (looked.Desired, looked.Others, looked.Gone);
                AddUnmet(looked, now);
                break;
            case RoleReconcilerInput.Asked asked:
                _replyTargets[asked.By] = asked.Epoch;
                break;
            case RoleReconcilerInput.Demoted aside when aside.Epoch == _asking:
                _aside.Add(aside.Node);
                break;
            case RoleReconcilerInput.Demoted:
                break;
            case RoleReconcilerInput.RunEnded ended:
                OnRunEnded(ended.Failure, now);
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        if (_desired is { } desired)
            Advance(desired, now, effects, mayAsk: input is RoleReconcilerInput.Observed);
    }

    /// <summary>A former primary may still run its application although this process has never met it.</summary>
    private void AddUnmet(RoleReconcilerInput.Observed looked, Instant now)
    {
        if (looked.State is not { } state)
            return;
        var primary = (_state ?? state).ViewOf(looked.Partition)?.Primary.Node;
        foreach (var (node, limits) in state.Limits)
        {
            if (node == primary || (_state is null && state.Voters.Contains(node)))
                _ledAt[node] = now;
            if (
                node != looked.Self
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

    private void OnRunEnded(string? failure, Instant now)
    {
        Is = failure is null && !_aborted ? _running : null;
        // An attempt that was broken off says nothing about the next one.
        _again = _aborted ? now : now + options.Repeat;
        (_running, _aborted) = (null, false);
    }

    private void Advance(DesiredRole desired, Instant now, List<RoleReconcilerEffect> effects, bool mayAsk)
    {
        if (desired.Role != ApplicationRole.Primary)
            _asking = null;
        if (Is is { Role: ApplicationRole.Standby } && desired.Role == ApplicationRole.Standby)
            AnswerAskers(effects);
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
        // A repetition changes nothing while all is well. Anything else leaves it open what the application is.
        if (Is != desired)
            Is = null;
        (_running, _tried) = (desired, desired);
        effects.Add(new RoleReconcilerEffect.Run(desired));
    }

    private void AnswerAskers(List<RoleReconcilerEffect> effects)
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
            _aside.Clear();
        }

        if (_isClear)
            return true;
        var asked = now - _askedSince;
        var awaited = _others.RemoveAll(n => _aside.Contains(n) || (asked >= SettleOf(n) && _gone.Contains(n)));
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
