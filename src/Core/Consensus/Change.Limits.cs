namespace Failover.Core.Consensus;

internal abstract partial record Change
{
    /// <summary>A node replaces its own limits. This is routine, so the history omits it.</summary>
    internal sealed record RecordLimits(NodeId Node, NodeLimits Limits) : Change
    {
        public ChangeResult Apply(FormationState state) =>
            state.Limits.GetValueOrDefault(Node) == Limits || state.StageOf(Node) == MemberStage.Removed
                ? new ChangeResult.Unchanged(state)
                : new ChangeResult.Next(
                    state with
                    {
                        Version = state.Version + 1,
                        Limits = Limits == default ? state.Limits.Remove(Node) : state.Limits.SetItem(Node, Limits),
                    }
                );
    }
}
