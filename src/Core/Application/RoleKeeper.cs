using System.Diagnostics;
using Failover.Core.Views;

namespace Failover.Core.Application;

internal enum ApplicationRole
{
    Standby,
    Primary,
}

/// <summary>The role that a node's application should have.</summary>
/// <param name="Epoch">Of the view that says so: the application's fencing token.</param>
/// <param name="Primary">The node that leads, which may be this one; null while there is none.</param>
internal sealed record RoleWish(ApplicationRole Role, Epoch Epoch, NodeId? Primary);

/// <param name="Timeout">How long a new primary waits for the others to make theirs a standby.</param>
/// <param name="Settle">
/// How long it waits for a node whose process seems to be gone. A firewall can make a living one seem so, which notices within
/// this time that it does not lead any more.
/// </param>
/// <param name="Repeat">From the end of a run to the next one for the same role, also after a failure.</param>
internal sealed record RoleKeeperOptions(TimeSpan Timeout, TimeSpan Settle, TimeSpan Repeat);

internal abstract record RoleKeeperInput
{
    private RoleKeeperInput() { }

    /// <summary>How things are now. Comes with every change, and regularly without one, because it is also the clock.</summary>
    /// <param name="Others">The other data nodes.</param>
    /// <param name="Gone">Those among them whose process seems to be gone.</param>
    public sealed record Looked(RoleWish Wish, ImmutableArray<NodeId> Others, ImmutableArray<NodeId> Gone)
        : RoleKeeperInput
    {
        /// <summary>The register, with the time that each node's application takes to stop.</summary>
        internal FormationState? State { get; init; }

        internal NodeId Self { get; init; }

        internal PartitionId Partition { get; init; }
    }

    /// <summary>Another node wants to be primary in this epoch, once this one's application is not.</summary>
    public sealed record Asked(NodeId By, Epoch Epoch) : RoleKeeperInput;

    /// <summary>Another node's application is no primary, and becomes none in this epoch or an older one.</summary>
    public sealed record SteppedAside(NodeId Node, Epoch Epoch) : RoleKeeperInput;

    /// <param name="Failure">What went wrong; null if the application is now what it was told to be.</param>
    public sealed record RunEnded(string? Failure) : RoleKeeperInput;
}

internal abstract record RoleKeeperEffect
{
    private RoleKeeperEffect() { }

    /// <summary>Make the application so. <see cref="RoleKeeperInput.RunEnded"/> must follow.</summary>
    public sealed record Run(RoleWish Wish) : RoleKeeperEffect;

    /// <summary>End the run under way: its role is lost. Its <see cref="RoleKeeperInput.RunEnded"/> still comes.</summary>
    public sealed record Abort : RoleKeeperEffect;

    public sealed record AskToStepAside(NodeId Node, Epoch Epoch) : RoleKeeperEffect;

    public sealed record StepAside(NodeId For, Epoch Epoch) : RoleKeeperEffect;

    /// <summary>These did not answer in time. The application becomes primary all the same.</summary>
    public sealed record WaitsNoLonger(ImmutableArray<NodeId> For) : RoleKeeperEffect;
}

/// <summary>
/// Keeps an application in its node's role by calling its handler, at each change and regularly after that. One run at a
/// time; the newest wish wins. An application becomes primary only when every other living node has said that its own is
/// a standby.
/// </summary>
/// <remarks>Pure; exactly one owner drives it and carries the effects out in their order.</remarks>
internal sealed class RoleKeeper(RoleKeeperOptions options)
{
    private readonly Dictionary<NodeId, Epoch> _askers = [];
    private readonly HashSet<NodeId> _aside = [];

    /// <summary>When each node may last have been the primary, for all that this process knows.</summary>
    private readonly Dictionary<NodeId, Instant> _ledAt = [];
    private FormationState? _state;
    private RoleWish? _wish;
    private ImmutableArray<NodeId> _others = [];
    private ImmutableArray<NodeId> _gone = [];
    private RoleWish? _running;
    private bool _aborted;
    private RoleWish? _tried;
    private Instant _again;
    private Epoch _yieldedTo = Epoch.None;
    private Epoch? _asking;
    private Instant _askedSince;
    private bool _isClear;

    /// <summary>The application's role by its handler's last word; null while it changes, or after a failure.</summary>
    public RoleWish? Is { get; private set; }

    /// <summary>When it stops waiting for a node that does not answer; null if it does not wait.</summary>
    public Instant? NextDeadline =>
        _asking is null || _isClear ? null : _askedSince + _gone.Select(SettleOf).DefaultIfEmpty(options.Settle).Max();

    public void Step(RoleKeeperInput input, Instant now, List<RoleKeeperEffect> effects)
    {
        switch (input)
        {
            case RoleKeeperInput.Looked looked:
                (_wish, _others, _gone) = (looked.Wish, looked.Others, looked.Gone);
                AddUnmet(looked, now);
                break;
            case RoleKeeperInput.Asked asked:
                _askers[asked.By] = asked.Epoch;
                break;
            case RoleKeeperInput.SteppedAside aside when aside.Epoch == _asking:
                _aside.Add(aside.Node);
                break;
            case RoleKeeperInput.SteppedAside:
                break;
            case RoleKeeperInput.RunEnded ended:
                OnRunEnded(ended.Failure, now);
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        if (_wish is { } wish)
            Advance(wish, now, effects, mayAsk: input is RoleKeeperInput.Looked);
    }

    /// <summary>A former primary may still run its application although this process has never met it.</summary>
    private void AddUnmet(RoleKeeperInput.Looked looked, Instant now)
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
                && now - at < limits.StopsWithin + Leases.Overlap.EndsWithin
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

    private void Advance(RoleWish wish, Instant now, List<RoleKeeperEffect> effects, bool mayAsk)
    {
        if (wish.Role != ApplicationRole.Primary)
            _asking = null;
        if (Is is { Role: ApplicationRole.Standby } && wish.Role == ApplicationRole.Standby)
            AnswerAskers(effects);
        if (_running is { } running)
        {
            if (running.Role == ApplicationRole.Primary && wish.Role != ApplicationRole.Primary && !_aborted)
            {
                _aborted = true;
                effects.Add(new RoleKeeperEffect.Abort());
            }

            return;
        }

        var isDue = wish != _tried || now >= _again;
        if (isDue && (wish.Role == ApplicationRole.Standby || MayLead(wish, now, effects, mayAsk)))
            Run(wish, effects);
    }

    private void Run(RoleWish wish, List<RoleKeeperEffect> effects)
    {
        // A repetition changes nothing while all is well. Anything else leaves it open what the application is.
        if (Is != wish)
            Is = null;
        (_running, _tried) = (wish, wish);
        effects.Add(new RoleKeeperEffect.Run(wish));
    }

    private void AnswerAskers(List<RoleKeeperEffect> effects)
    {
        foreach (var (asker, epoch) in _askers)
        {
            if (epoch > _yieldedTo)
                _yieldedTo = epoch;
            effects.Add(new RoleKeeperEffect.StepAside(asker, epoch));
        }

        _askers.Clear();
    }

    private bool MayLead(RoleWish wish, Instant now, List<RoleKeeperEffect> effects, bool mayAsk)
    {
        if (wish.Epoch <= _yieldedTo)
            return false;
        if (_asking != wish.Epoch)
        {
            (_asking, _askedSince, _isClear) = (wish.Epoch, now, false);
            _aside.Clear();
        }

        if (_isClear)
            return true;
        var asked = now - _askedSince;
        var awaited = _others.RemoveAll(n => _aside.Contains(n) || (asked >= SettleOf(n) && _gone.Contains(n)));
        if (awaited.Any(node => asked < options.Timeout.AtLeast(LimitsOf(node).StopsWithin)))
        {
            if (mayAsk)
                effects.AddRange(awaited.Select(node => new RoleKeeperEffect.AskToStepAside(node, wish.Epoch)));
            return false;
        }

        if (!awaited.IsEmpty)
            effects.Add(new RoleKeeperEffect.WaitsNoLonger(awaited));
        return _isClear = true;
    }
}
