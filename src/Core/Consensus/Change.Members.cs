using System.Collections.Immutable;
using Failover.Core.Membership;

namespace Failover.Core.Consensus;

/// <summary>The register records what operators ask for, and the Monitor executes it. So a command survives the loss of any node.</summary>
internal abstract partial record Change
{
    internal abstract record OfMembers : Change
    {
        public ChangeResult Apply(FormationState state, ChangeAuthor author) =>
            Applied(state, author) switch
            {
                (_, { } refusal) => new ChangeResult.Refused(refusal),
                var (next, _) when next.Version == state.Version => new ChangeResult.Unchanged(state),
                var (next, _) => new ChangeResult.Next(next),
            };

        protected abstract (FormationState Next, string? Refusal) Applied(FormationState state, ChangeAuthor author);

        /// <summary>
        /// "Every data node" depends on the stages, so readmitting a node changes those placements. The node may have deleted its
        /// replicas meanwhile, and their earlier acknowledgements must not count.
        /// </summary>
        protected static FormationState With(FormationState state, NodeId node, MemberRecord member)
        {
            var next = state with { Members = state.Members.SetItem(node, member) };
            var replaced =
                from view in state.Views
                where !state.Places(node, view.Value) && next.Places(node, view.Value)
                select KeyValuePair.Create(view.Key, view.Value with { PlacedAt = state.Version + 1 });
            return next with { Views = state.Views.SetItems(replaced) };
        }
    }

    /// <summary>Admits a running node, or updates its zone and roles. This is routine, so the history omits it.</summary>
    internal sealed record RecordMember(NodeId Node, NodeProfile Profile) : OfMembers
    {
        protected override (FormationState, string?) Applied(FormationState state, ChangeAuthor author) =>
            Profile.As(state.StageOf(Node) ?? MemberStage.Active) is var member
            && member == state.Members.GetValueOrDefault(Node)
                ? (state, null)
                : (With(state, Node, member) with { Version = state.Version + 1 }, null);
    }

    /// <summary>An operator adds a node, removes one, or does both to replace one.</summary>
    internal sealed record ChangeMembers((NodeId Node, NodeProfile Profile)? Add, NodeId? Remove) : OfMembers
    {
        /// <summary>The state in which the removal was checked. It is refused if another member has begun to leave since.</summary>
        public FormationState? Checked { get; init; }

        protected override (FormationState, string?) Applied(FormationState state, ChangeAuthor author)
        {
            var next = state;
            if (Add is var (added, profile) && state.Members.GetValueOrDefault(added) is not { Stays: true })
                next = With(next, added, profile.As(MemberStage.Joining));
            if (Remove is { } removed && state.Members.GetValueOrDefault(removed) is not { Stays: false })
            {
                if (
                    Checked?.Members.Any(m =>
                        m.Value.Stays && state.Members.GetValueOrDefault(m.Key) is { Stays: false }
                    ) == true
                )
                    return (
                        state,
                        "another node is being removed at the same time; see `failover node list`, and repeat this"
                    );
                // A node that has been down since before the upgrade has no record.
                var member = state.Members.GetValueOrDefault(removed) ?? new(default, "", true, false);
                next = With(next, removed, member with { Stage = MemberStage.Leaving });
            }

            if (ReferenceEquals(next, state))
                return (state, null);
            return next.Members.Values.Any(m => m is { Stays: true, HasData: true })
                ? (next.Next(author, DecisionKind.MembersChanging, from: Remove, to: Add?.Node), null)
                : (state, "no data node would remain");
        }
    }

    /// <summary>The node has received its replicas.</summary>
    internal sealed record FinishJoin(NodeId Node) : OfMembers
    {
        protected override (FormationState, string?) Applied(FormationState state, ChangeAuthor author) =>
            state.Members.GetValueOrDefault(Node) is { Stage: MemberStage.Joining } member
                ? (
                    With(state, Node, member with { Stage = MemberStage.Active })
                        .Next(author, DecisionKind.MemberAdded, to: Node),
                    null
                )
                : (state, null);
    }

    /// <summary>Nothing depends on the node any more, so it may be shut down.</summary>
    internal sealed record FinishRemoval(NodeId Node) : OfMembers
    {
        protected override (FormationState, string?) Applied(FormationState state, ChangeAuthor author)
        {
            if (state.Members.GetValueOrDefault(Node) is not { Stage: MemberStage.Leaving } member)
                return (state, null);
            if (state.DependsOn(Node))
                return (state, $"{Node} still votes or holds replicas");

            var next = With(state, Node, member with { Stage = MemberStage.Removed }) with
            {
                Maintenance = state.Maintenance.Remove(Node),
                Limits = state.Limits.Remove(Node),
            };
            return (next.Next(author, DecisionKind.MemberRemoved, from: Node), null);
        }
    }

    /// <param name="Copies">0: one on every data node.</param>
    internal sealed record SetCopies(int Copies) : OfMembers
    {
        protected override (FormationState, string?) Applied(FormationState state, ChangeAuthor author) =>
            state.Copies == Copies
                ? (state, null)
                : (
                    (state with { Copies = Copies }).Next(
                        author,
                        DecisionKind.CopiesChanged,
                        $"the data nodes are configured for {(Copies == 0 ? "a copy on each" : $"{Copies} copies")}"
                    ),
                    null
                );
    }

    /// <summary>Executes the steps whose conditions still hold. The planner proposes the others again if they are still needed.</summary>
    internal sealed record Place(ImmutableArray<PlacementStep> Steps, string Reason) : OfMembers
    {
        protected override (FormationState, string?) Applied(FormationState state, ChangeAuthor author)
        {
            var views = state.Views;
            foreach (var step in Steps)
            {
                if (step.Apply(views[step.Partition], state) is { } view)
                    views = views.SetItem(step.Partition, view);
            }

            return ReferenceEquals(views, state.Views)
                ? (state, null)
                : ((state with { Views = views }).Next(author, DecisionKind.ReplicasPlaced, Reason), null);
        }
    }
}

/// <summary>Replaces one partition's placement. Replicas outside the new one leave the in-sync set, and their nodes delete them.</summary>
/// <param name="PlacedAt">The <see cref="View.PlacedAt"/> that the plan was made for.</param>
/// <param name="Nodes">Empty: every data node.</param>
/// <param name="Keeps">The replicas that justify dropping another one. All must still be in sync.</param>
internal sealed record PlacementStep(
    PartitionId Partition,
    long PlacedAt,
    ImmutableArray<NodeId> Nodes,
    ImmutableArray<ReplicaId> Keeps
)
{
    /// <returns>Null if the step's conditions no longer hold.</returns>
    public View? Apply(View view, FormationState state)
    {
        var next = view with { Placement = Nodes, PlacedAt = state.Version + 1 };
        next = next with { InSync = view.InSync.RemoveAll(r => !next.Allows(r.Node)) };
        var isSafe =
            next.Contains(view.Primary)
            && (next.InSync.Length == view.InSync.Length || !Keeps.IsEmpty)
            && Keeps.All(next.Contains);
        return
            view.PlacedAt == PlacedAt
            && (isSafe || Mutant.PlaceUnchecked)
            && Nodes.All(node => state.StageOf(node) != MemberStage.Removed)
            ? next
            : null;
    }
}
