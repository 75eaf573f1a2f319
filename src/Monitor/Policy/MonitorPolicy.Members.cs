using System.Collections.Immutable;
using Failover.Core;
using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Nodes;
using Failover.Core.Views;

namespace Failover.Monitor.Policy;

/// <summary>Brings members, voters and placement to what the register asks for, one proposal at a time.</summary>
public sealed partial class MonitorPolicy
{
    /// <summary>A plan takes time in proportion to the partitions, and must leave time for failovers.</summary>
    private static readonly TimeSpan BusyPlanEvery = TimeSpan.FromMilliseconds(25);

    /// <summary>A move also waits for reports, which arrive without a new version of the state.</summary>
    private static readonly TimeSpan MovingPlanEvery = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdlePlanEvery = TimeSpan.FromSeconds(1);

    private readonly Dictionary<NodeId, Instant> _lastUp = [];
    private readonly Dictionary<NodeId, Instant> _ledAt = [];
    private readonly Dictionary<PartitionId, Move> _handOvers = [];
    private Change? _arranging;
    private (Instant At, long Version, TimeSpan Every)? _planned;

    private void Arrange(FormationState state, Instant now, ICollection<PolicyEffect> effects)
    {
        if (state.Level < Level.Executed || _arranging is not null || !MayArrange(state, now))
            return;
        var due = _planned?.At + (_planned?.Version == state.Version ? _planned.Value.Every : BusyPlanEvery);
        if (now < due)
        {
            LookAgainAt(due.Value);
            return;
        }

        _planned = (now, state.Version, IdlePlanEvery);
        _arranging = NextRecord(state) ?? NextStep(new Roster(state, ReportOf), now, effects);
        if (_arranging is not null)
            effects.Add(new PolicyEffect.Propose(_arranging));
    }

    /// <summary>The Monitor may be on the very node that was lost, and the singleton does not move while that node is only silent.</summary>
    private bool MayArrange(FormationState state, Instant now) =>
        (
            options.Mandate == Mandate.Monitor
            || _nodes
                .Keys.Where(n => ReportOf(n)?.Profile is { HasData: true } && state.StageOf(n) != MemberStage.Removed)
                .DefaultIfEmpty()
                .Min() == options.Self
        )
        && ReportOf(options.Self)?.Profile is not null
        && MayDecide(now);

    private Change? NextRecord(FormationState state)
    {
        foreach (var (node, profile) in Profiles())
        {
            var member = state.Members.GetValueOrDefault(node);
            if (member is null ? !profile.AwaitsAdd : member.Stays && member != profile.As(member.Stage))
                return new Change.RecordMember(node, profile);
        }

        // A node that is down may be one that has the former value.
        var members = state.Members.Where(m => m.Value is { Stays: true, HasData: true }).Select(m => m.Key).ToArray();
        return members.All(IsUp) && AgreedCopies(members) is { } copies && copies != state.Copies
            ? new Change.SetCopies(copies)
            : null;
    }

    private IEnumerable<(NodeId Node, NodeProfile Profile)> Profiles() =>
        from node in _nodes.Keys.Order()
        let profile = ReportOf(node)?.Profile
        where profile is not null
        select (node, profile);

    /// <returns>Null unless some of the nodes state a number of copies, and all of those the same.</returns>
    private int? AgreedCopies(IEnumerable<NodeId> nodes) =>
        nodes
            .Select(n => ReportOf(n)?.Profile)
            .Where(p => p is { HasData: true, Copies: not null })
            .Select(p => p!.Copies)
            .Distinct()
            .ToArray()
            is [var only]
            ? only
            : null;

    private Change? NextStep(Roster roster, Instant now, ICollection<PolicyEffect> effects)
    {
        var state = roster.State;
        var changing = state.Members.Where(m => m.Value.IsChanging).ToArray();
        if (changing is not [] && !state.Former.IsEmpty)
            return new Change.SettleVoters();
        if (changing is not [] && roster.NextVoterChange() is { } voters)
            return voters;

        var plan = new PlacementPlan(roster, node => IsLost(node, now), options.ConcurrentMoves);
        foreach (var move in plan.HandOvers.Take(options.ConcurrentMoves))
            HandOver(move, now, effects);
        if (plan.Moving.Count > 0)
            _planned = (now, state.Version, MovingPlanEvery);
        if (plan.Steps is not [])
            return new Change.Place([.. plan.Steps], $"replicas to add: {plan.Added}, to drop: {plan.Dropped}");

        foreach (var (node, member) in changing)
        {
            if (member.Stage == MemberStage.Leaving && HasStopped(state, node, now) && !state.DependsOn(node))
                return new Change.FinishRemoval(node);
            if (member.Stage == MemberStage.Joining && IsUp(node) && !plan.IsReceiving(node))
                return new Change.FinishJoin(node);
        }

        return null;
    }

    /// <summary>A removal deletes the node's time limits, so its services must have had that long to stop.</summary>
    private bool HasStopped(FormationState state, NodeId node, Instant now)
    {
        var limits = state.Limits.GetValueOrDefault(node);
        return now - _ledAt.GetValueOrDefault(node, _startedAt!.Value)
                >= (limits.Reliance + limits.StopsWithin) * LeaseOptions.Margin
            || Mutant.RemoveWhileStopping;
    }

    /// <summary>Notes which nodes may have led until now: any, if an epoch was not seen.</summary>
    private void NoteLeaders(FormationState next, Instant now)
    {
        var skipped = _state is null || next.Views.Any(v => v.Value.Epoch > _state.Views[v.Key].Epoch.Next);
        foreach (var node in skipped ? next.Members.Keys : _state!.Views.Values.Select(v => v.Primary.Node))
            _ledAt[node] = now;
    }

    /// <summary>A new Monitor starts to count again, which can only delay a rebuild.</summary>
    private bool IsLost(NodeId node, Instant now) =>
        !IsUp(node) && now - _lastUp.GetValueOrDefault(node, _startedAt!.Value) >= options.RebuildAfter;

    private void HandOver(PrimaryMove move, Instant now, ICollection<PolicyEffect> effects)
    {
        if (_handOvers.TryGetValue(move.Partition, out var asked) && asked.Epoch == move.Epoch && now < asked.Until)
            return;
        _handOvers[move.Partition] = new Move(move.Epoch, now + MoveAgainAfter);
        effects.Add(
            new PolicyEffect.MoveAway(
                move.Partition,
                move.Epoch,
                move.From,
                move.To,
                $"the replica on {move.From} is moving to another node",
                []
            )
            {
                IsPlanned = true,
            }
        );
    }

    /// <summary>Adds the members and their placement to a bootstrap.</summary>
    private Change.Create WithMembers(Change.Create create)
    {
        if (create.Level < Level.Executed)
            return create;
        var members = Profiles()
            .Where(p => !p.Profile.AwaitsAdd)
            .ToImmutableSortedDictionary(p => p.Node, p => p.Profile.As(MemberStage.Active));
        var copies = AgreedCopies(members.Keys) ?? 0;
        return create with
        {
            Members = members,
            Copies = copies,
            Views =
                copies == 0
                    ? create.Views
                    : PlacementPlan.Initial(create.Views, copies, node => members.GetValueOrDefault(node)?.Zone ?? ""),
        };
    }
}
