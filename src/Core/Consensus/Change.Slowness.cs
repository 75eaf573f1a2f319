namespace Failover.Core.Consensus;

internal abstract partial record Change
{
    /// <summary>Notes in the history that a node is slow, or has recovered. Nothing depends on the entry.</summary>
    /// <param name="Evidence">Null if the node has recovered.</param>
    internal sealed record RecordSlowness(NodeId Node, string? Evidence) : Change
    {
        public bool IsIn(FormationState state)
        {
            var last = state.History.LastOrDefault(entry =>
                entry.Kind is DecisionKind.NodeSlow or DecisionKind.NodeSlowCleared && entry.To == Node
            );
            return (last?.Kind == DecisionKind.NodeSlow) == (Evidence is not null);
        }

        internal ChangeResult Apply(FormationState state, ChangeAuthor author) =>
            IsIn(state) ? new ChangeResult.Unchanged(state)
            : Evidence is null
                ? new ChangeResult.Next(
                    state.Next(author, DecisionKind.NodeSlowCleared, $"{Node} is no longer slow", to: Node)
                )
            : new ChangeResult.Next(
                state.Next(author, DecisionKind.NodeSlow, $"{Node} is slow", to: Node, evidence: [Evidence])
            );
    }
}
