using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Replication;

namespace Failover.Monitor.Policy;

/// <summary>Moves the primary role away from a node that is slow, or whose application is unhealthy or not eligible. As in a switchover, no request fails.</summary>
internal sealed class PrimaryEvacuation(
    PolicyContext context,
    FailoverDamping damping,
    PartitionAlarms alarms,
    SuccessorSelection successors
)
{
    /// <summary>The retry delay after a primary refuses a handover.</summary>
    private static readonly TimeSpan MoveAgainAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MoveTimeout = TimeSpan.FromSeconds(15);

    private readonly Dictionary<PartitionId, Move> _moves = [];

    /// <param name="Condition">What is wrong with the primary, in one word.</param>
    /// <param name="Until">When the primary may be asked again.</param>
    private sealed record Move(Epoch Epoch, string Condition, Instant Until);

    public void Review(
        FormationState state,
        PartitionId partition,
        View view,
        Instant now,
        ICollection<PolicyEffect> effects
    )
    {
        if (FaultOfPrimary(partition, view) is not { } fault)
        {
            alarms.Clear(partition);
            return;
        }

        var primary = view.Primary.Node;
        var isSlow = context.ReportOf(partition, view.Primary) is { Fault: null } && !IsRefused(partition, view);
        if (!MayRelieve(primary, now) || state.Paused || !MayMove(partition, view, isSlow, now))
            return;
        var down = new PrimaryFailure(fault, [], null, ProcessIsGone: true);
        var application = context.ApplicationIn(partition, view);
        ReplicaId[] candidates =
        [
            .. view.InSync.Where(r =>
                successors.CanLead(state, partition, view, r, down)
                && context.ReportOf(r.Node) is { IsStopping: false }
                && application.WhyIneligible(r.Node) is null
            ),
        ];
        ReplicaId[] fast = [.. candidates.Where(r => context.WhySlow(r.Node) is null)];
        if (candidates is [] && !isSlow)
            alarms.Raise(partition, $"{primary} is unhealthy ({fault}), and no healthy in-sync replica can take over");
        if (isSlow ? fast is [] : candidates is [])
            return;

        var usable = fast is [] ? candidates : fast;
        var rank = usable.Min(r => application.RankOf(r.Node));
        var eligible = Array.FindAll(usable, r => application.RankOf(r.Node) == rank);
        var least = eligible.Min(r => context.Registrations.Missing(r.Node, partition));
        var best = Array.FindAll(eligible, r => context.Registrations.Missing(r.Node, partition) == least);
        // A slow node's partitions are spread over the others, which have already stored all its entries.
        var target = isSlow
            ? best[partition.Value % best.Length]
            : best.MaxBy(r => context.ReportOf(partition, r)?.Last);
        var condition = isSlow ? "slow" : "unhealthy";
        _moves[partition] = new Move(view.Epoch, condition, now + MoveTimeout);
        context.WakeAt(now + MoveTimeout);
        effects.Add(
            new PolicyEffect.MoveAway(partition, view.Epoch, primary, target.Node, $"{primary} is {condition}", [fault])
        );
    }

    /// <summary>Without a Monitor, only the primary's own stand-in decides, so that no two choose different targets.</summary>
    private bool MayRelieve(NodeId primary, Instant now) =>
        (context.Options.PolicyRole != PolicyRole.StandIn || primary == context.Options.Self) && context.MayDecide(now);

    /// <summary>Why a primary that serves should hand over; null if it need not. One that does not serve is replaced by a failover.</summary>
    public string? FaultOfPrimary(PartitionId partition, View view) =>
        context.ReportOf(partition, view.Primary) is { Role: ReplicaRole.Primary, Released: false } report
        && report.Epoch == view.Epoch
            ? report.Fault
                ?? (
                    IsRefused(partition, view)
                        ? "its application may lack acknowledged writes, and was not promoted"
                        : null
                )
                ?? (context.IsRecovering(view.Primary.Node) ? null : context.WhySlow(view.Primary.Node))
            : null;

    private bool IsRefused(PartitionId partition, View view) => ApplicationTerm(partition, view) == TermState.Refused;

    private TermState ApplicationTerm(PartitionId partition, View view) =>
        partition.Value == 0
        && context.ReportOf(view.Primary.Node)?.Application is { } application
        && application.Term == view.Epoch
            ? application.State
            : TermState.None;

    /// <summary>
    /// An unhealthy primary still serves, so waiting is cheap. After an automatic failover the role stays for a back-off period, so that
    /// a health check that fails on every node does not keep moving it. That does not apply to an application that is not eligible,
    /// or that has served and then failed: waiting would only prolong its outage.
    /// </summary>
    private bool MayMove(PartitionId partition, View view, bool isSlow, Instant now)
    {
        var until = now;
        if (_moves.TryGetValue(partition, out var asked) && asked.Epoch == view.Epoch)
            until = asked.Until;
        if (
            damping.StaysUntil(partition, view) is { } stays
            && stays > until
            && ApplicationTerm(partition, view) is not (TermState.Refused or TermState.Lost)
        )
            until = stays;
        if (isSlow && damping.UnmeasuredUntil(partition) is { } measured && measured > until)
            until = measured;
        if (now >= until)
            return true;
        context.WakeAt(until);
        return false;
    }

    /// <summary>Forgets the moves whose epoch has ended. The former primary records their duration.</summary>
    public void OnState(FormationState state)
    {
        foreach (var (partition, move) in _moves.ToArray())
        {
            if (state.ViewOf(partition)?.Epoch is not { } epoch || epoch <= move.Epoch)
                continue;
            _moves.Remove(partition);
        }
    }

    public void OnMoveEnded(PolicyInput.MoveEnded ended, Instant now)
    {
        if (ended.Refusal is not { } reason)
            return; // It succeeded, and the new view will follow.
        if (!_moves.TryGetValue(ended.Partition, out var move) || move.Epoch != ended.Epoch)
            return;
        _moves[ended.Partition] = move with { Until = now + MoveAgainAfter };
        alarms.Raise(ended.Partition, $"keeping its {move.Condition} primary: {reason}");
    }
}
