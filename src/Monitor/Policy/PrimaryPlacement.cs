using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>
/// Moves healthy primaries for the sake of the services, actors and entities that follow them: to nodes that have registered them, off
/// nodes in maintenance, and apart once a restart is over. Only the Monitor does this, and only if something is registered.
/// </summary>
/// <remarks>
/// No move increases what a partition's primary lacks, so moves cannot form a cycle. It needs no timer, because every node is observed at
/// least once a second.
/// </remarks>
internal sealed class PrimaryPlacement(PolicyContext context, FailoverDamping damping)
{
    private static readonly TimeSpan ReviewEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a node must have been fit before it gets a primary.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(1);

    /// <summary>Even a switchover that fails holds requests, so it is not repeated quickly.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    private readonly OperatorChoices _operatorChoices = new();
    private readonly Dictionary<NodeId, (Incarnation Run, Instant Since)> _fit = [];
    private readonly Dictionary<PartitionId, (PrimaryMove Move, Instant RetryAt)> _moves = [];
    private Instant _reviewAt;

    /// <summary>When a view or the nodes in maintenance last changed, other than by one of these moves.</summary>
    private Instant _changedAt;

    /// <summary>False from an even spread until the next disturbance, so that no move compensates for an operator's switchover.</summary>
    private bool _isSpreadDue = true;

    private bool IsMonitor => context.Options.PolicyRole == PolicyRole.Monitor;

    public void OnState(FormationState? before, FormationState state, Instant now)
    {
        if (!IsMonitor)
            return;
        _operatorChoices.OnState(before, state);
        if (before is null || !before.Maintenance.SetEquals(state.Maintenance))
            (_changedAt, _isSpreadDue) = (now, true);
        foreach (var (partition, view) in state.Views)
        {
            if (before?.ViewOf(partition) is not { } previous || previous == view)
                continue;
            var isOwn =
                view.Epoch != previous.Epoch
                && _moves.Remove(partition, out var asked)
                && asked.Move.To == view.Primary.Node;
            if (!isOwn)
                _changedAt = now;
            _isSpreadDue |= !_operatorChoices.Contains(partition);
        }
    }

    public void OnObserved(NodeId node, Instant now)
    {
        if (!IsMonitor)
            return;
        if (
            context.ReportOf(node) is not { IsStopping: false, Registrations: not null } report
            || context.WhySlow(node) is not null
            || report.Replicas.Any(r => r.Fault is not null)
        )
        {
            _fit.Remove(node);
        }
        else if (!_fit.TryGetValue(node, out var fit) || fit.Run != report.Incarnation)
        {
            _fit[node] = (report.Incarnation, now);
            _isSpreadDue = true;
        }
    }

    public void Review(FormationState state, Instant now, ICollection<PolicyEffect> effects)
    {
        if (!IsMonitor || now < _reviewAt || state.Paused || state.Site is { IsActive: false })
            return;
        _reviewAt = now + ReviewEvery;
        if (context.Registrations.All.IsEmpty)
            return;
        foreach (var (partition, view) in state.Views)
            FollowRegistrations(state, partition, view, now, effects);
        if (_isSpreadDue && HasSomethingToSpread(state) && IsStable(state, now))
            Spread(state, now, effects);
    }

    private void FollowRegistrations(
        FormationState state,
        PartitionId partition,
        View view,
        Instant now,
        ICollection<PolicyEffect> effects
    )
    {
        var (table, primary) = (context.Registrations, view.Primary.Node);
        var missing = table.Missing(primary, partition);
        var isLeaving = state.Maintenance.Contains(primary) && table.In(partition).Any();
        if ((missing == 0 && !isLeaving) || !MayMove(state, partition, view, now))
            return;
        var targets = view.InSync.Where(r => CanTakeOver(state, partition, r, now)).Select(r => r.Node);
        if (table.BestFirst(partition, targets, context.StartOf).ToArray() is not [var target, ..])
            return;

        var move = new PrimaryMove(partition, view.Epoch, primary, target);
        var gain = missing - table.Missing(target, partition);
        if (isLeaving && gain >= 0)
        {
            Ask(move, $"{primary} is in maintenance", now, effects);
        }
        // The back-off keeps the role away from a node that its own service has just crashed.
        else if (gain > 0 && !(now < damping.StaysUntil(partition, view)))
        {
            var gained = table.In(partition).Where(r => table.Lacks(primary, r) && !table.Lacks(target, r));
            Ask(move, $"{primary} has not registered {ListFormatting.List(gained)}", now, effects);
        }
    }

    /// <summary>Failovers, evacuations, shutdowns and replica moves choose their own targets.</summary>
    private bool MayMove(FormationState state, PartitionId partition, View view, Instant now) =>
        _fit.ContainsKey(view.Primary.Node)
        && context.ReportOf(partition, view.Primary) is { Role: ReplicaRole.Primary, Released: false } report
        && report.Epoch == view.Epoch
        && !(state.Copies > 0 && view.Placement.Length > state.Copies)
        && !(_moves.TryGetValue(partition, out var asked) && now < asked.RetryAt);

    private bool CanTakeOver(FormationState state, PartitionId partition, ReplicaId replica, Instant now) =>
        IsFitFor(replica.Node, SettleTime, now)
        && context.ApplicationIn(partition, state.Views[partition]).WhyNoSwitchover(replica.Node) is null
        && !state.Maintenance.Contains(replica.Node)
        && state.StageOf(replica.Node) is not (MemberStage.Leaving or MemberStage.Removed)
        && context.ReportOf(partition, replica) is { Role: ReplicaRole.Standby, IsUnconfirmed: false } report
        && report.Idle < context.HungAfter(replica.Node);

    private bool IsFitFor(NodeId node, TimeSpan duration, Instant now) =>
        _fit.TryGetValue(node, out var fit) && now - fit.Since >= duration;

    private bool HasSomethingToSpread(FormationState state) =>
        state.Views.Count > 1 && context.Registrations.All.Any(r => r.Kind != RegistrationKind.Service);

    /// <summary>Whether every replica has been in sync on a fit node for so long that no rolling restart is likely to be in progress.</summary>
    private bool IsStable(FormationState state, Instant now) =>
        now - _changedAt >= context.Options.RebalanceAfter
        && !state.Members.Values.Any(member => member.IsChanging)
        && state.Views.All(v =>
            MayMove(state, v.Key, v.Value, now)
            && state
                .NodesOf(v.Value)
                .All(node => v.Value.On(node) is not null && IsFitFor(node, context.Options.RebalanceAfter, now))
        );

    /// <summary>Starts one step of the plan. The next step is planned when this one has ended.</summary>
    private void Spread(FormationState state, Instant now, ICollection<PolicyEffect> effects)
    {
        var plan = Rebalancing.Plan(state, _fit.ContainsKey, context.Registrations, _operatorChoices.Contains);
        _isSpreadDue = !plan.Moves.IsEmpty;
        foreach (var move in plan.Moves.Take(Math.Max(1, state.Views.Count / Rebalancing.Steps)))
            Ask(move, "the primaries are spread unevenly", now, effects, plan.Spread);
    }

    private void Ask(
        PrimaryMove move,
        string reason,
        Instant now,
        ICollection<PolicyEffect> effects,
        params ImmutableArray<string> evidence
    )
    {
        _moves[move.Partition] = (move, now + RetryAfter);
        effects.Add(
            new PolicyEffect.MoveAway(move.Partition, move.Epoch, move.From, move.To, reason, evidence)
            {
                IsPlanned = true,
            }
        );
    }
}
