namespace Failover.Core.Consensus;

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
