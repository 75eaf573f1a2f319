using Failover.Core.Membership;
using static Failover.Core.Consensus.Change;
using static Failover.Core.Consensus.ChangeResult;

namespace Failover.Core.Consensus;

/// <summary>The register records what operators ask for, and the Monitor executes it. So a command survives the loss of any node.</summary>
internal static class MemberRules
{
    public static ChangeResult Apply(OfMembers change, FormationState state, ChangeAuthor author) =>
        change switch
        {
            RecordMember(var node, var profile) => Record(node, profile, state),
            ChangeMembers members => AddOrRemove(members, state, author),
            FinishJoin(var node) => Activate(node, state, author),
            FinishRemoval(var node) => Remove(node, state, author),
            SetCopies(var copies) => SetCopyCount(copies, state, author),
            Place place => PlaceReplicas(place, state, author),
        };

    private static ChangeResult Record(NodeId node, NodeProfile profile, FormationState state)
    {
        var member = profile.As(state.StageOf(node) ?? MemberStage.Active);
        return member == state.Members.GetValueOrDefault(node)
            ? new Unchanged(state)
            : new Next(With(state, node, member) with { Version = state.Version + 1 });
    }

    private static ChangeResult AddOrRemove(ChangeMembers change, FormationState state, ChangeAuthor author)
    {
        var next = state;
        if (change.Add is var (added, profile) && state.Members.GetValueOrDefault(added) is not { Stays: true })
            next = With(next, added, profile.As(MemberStage.Joining));
        if (change.Remove is { } removed && state.Members.GetValueOrDefault(removed) is not { Stays: false })
        {
            if (
                change.Checked?.Members.Any(m =>
                    m.Value.Stays && state.Members.GetValueOrDefault(m.Key) is { Stays: false }
                ) == true
            )
                return new Refused(
                    "another node is being removed at the same time; see `failover node list`, and repeat this"
                );
            // A node that has been down since before the upgrade has no record.
            var member = state.Members.GetValueOrDefault(removed) ?? new(default, "", true, false);
            next = With(next, removed, member with { Stage = MemberStage.Leaving });
        }

        if (ReferenceEquals(next, state))
            return new Unchanged(state);
        return next.Members.Values.Any(m => m is { Stays: true, HasData: true })
            ? new Next(next.Next(author, DecisionKind.MembersChanging, from: change.Remove, to: change.Add?.Node))
            : new Refused("no data node would remain");
    }

    private static ChangeResult Activate(NodeId node, FormationState state, ChangeAuthor author)
    {
        if (state.Members.GetValueOrDefault(node) is not { Stage: MemberStage.Joining } member)
            return new Unchanged(state);
        var next = With(state, node, member with { Stage = MemberStage.Active });
        return new Next(next.Next(author, DecisionKind.MemberAdded, to: node));
    }

    private static ChangeResult Remove(NodeId node, FormationState state, ChangeAuthor author)
    {
        if (state.Members.GetValueOrDefault(node) is not { Stage: MemberStage.Leaving } member)
            return new Unchanged(state);
        if (state.DependsOn(node))
            return new Refused($"{node} still votes or holds replicas");
        var next = With(state, node, member with { Stage = MemberStage.Removed }) with
        {
            Maintenance = state.Maintenance.Remove(node),
            Limits = state.Limits.Remove(node),
        };
        return new Next(next.Next(author, DecisionKind.MemberRemoved, from: node));
    }

    private static ChangeResult SetCopyCount(int copies, FormationState state, ChangeAuthor author)
    {
        if (state.Copies == copies)
            return new Unchanged(state);
        var reason = $"the data nodes are configured for {(copies == 0 ? "a copy on each" : $"{copies} copies")}";
        return new Next((state with { Copies = copies }).Next(author, DecisionKind.CopiesChanged, reason));
    }

    private static ChangeResult PlaceReplicas(Place change, FormationState state, ChangeAuthor author)
    {
        var views = state.Views;
        foreach (var step in change.Steps)
        {
            if (step.Apply(views[step.Partition], state) is { } view)
                views = views.SetItem(step.Partition, view);
        }

        return ReferenceEquals(views, state.Views)
            ? new Unchanged(state)
            : new Next((state with { Views = views }).Next(author, DecisionKind.ReplicasPlaced, change.Reason));
    }

    /// <summary>
    /// "Every data node" depends on the stages, so readmitting a node changes those placements. The node may have deleted its
    /// replicas meanwhile, and their earlier acknowledgements must not count.
    /// </summary>
    private static FormationState With(FormationState state, NodeId node, MemberRecord member)
    {
        var next = state with { Members = state.Members.SetItem(node, member) };
        var replaced =
            from view in state.Views
            where !state.Places(node, view.Value) && next.Places(node, view.Value)
            select KeyValuePair.Create(view.Key, view.Value with { PlacedAt = state.Version + 1 });
        return next with { Views = state.Views.SetItems(replaced) };
    }
}
