namespace Failover.Core.Consensus;

/// <summary>Joint consensus: the voter list changes by one node, in three steps.</summary>
internal abstract partial record Change
{
    /// <summary>The first step: from now on majorities of both lists are needed.</summary>
    public abstract record OfVoters(NodeId Node) : Change
    {
        internal ChangeResult Apply(FormationState state, ChangeAuthor author)
        {
            var voters = Applied(state.Voters);
            if (voters.Length == state.Voters.Length)
                return new ChangeResult.Unchanged(state);
            if (!state.Previous.IsEmpty)
                return new ChangeResult.Refused("another voter change is still in progress");
            if (voters.Contains(Node) && state.StageOf(Node) == MemberStage.Removed)
                return new ChangeResult.Refused($"{Node} was removed from the formation");
            if (voters.IsEmpty)
                return new ChangeResult.Refused($"{Node} is the only voter");
            return new ChangeResult.Next(
                (
                    state with
                    {
                        Voters = voters,
                        Previous = Mutant.NaiveVoters ? [] : state.Voters,
                        VotersSince = state.Version + 1,
                    }
                ).Next(author, Kind, to: Node)
            );
        }

        private protected abstract DecisionKind Kind { get; }

        private protected abstract ImmutableArray<NodeId> Applied(ImmutableArray<NodeId> voters);
    }

    public sealed record AddVoter(NodeId Node) : OfVoters(Node)
    {
        private protected override DecisionKind Kind => DecisionKind.VoterAdded;

        private protected override ImmutableArray<NodeId> Applied(ImmutableArray<NodeId> voters) =>
            voters.Contains(Node) ? voters : [.. voters.Append(Node).Order()];
    }

    /// <summary>The node stops voting, but keeps its data and its other roles.</summary>
    public sealed record RemoveVoter(NodeId Node) : OfVoters(Node)
    {
        private protected override DecisionKind Kind => DecisionKind.VoterRemoved;

        private protected override ImmutableArray<NodeId> Applied(ImmutableArray<NodeId> voters) => voters.Remove(Node);
    }

    /// <summary>
    /// The next step of a voter change: first invalidate the leases that count only the previous list, then drop that list.
    /// </summary>
    public sealed record SettleVoters : Change
    {
        internal static ChangeResult Apply(FormationState state) =>
            state switch
            {
                { Previous.IsEmpty: true } => new ChangeResult.Unchanged(state),
                _ when state.LeasesNeed < state.VotersSince && !Mutant.SettleEarly => new ChangeResult.Next(
                    state with
                    {
                        Version = state.Version + 1,
                        LeasesNeed = state.VotersSince,
                    }
                ),
                _ => new ChangeResult.Next(state with { Version = state.Version + 1, Previous = [] }),
            };
    }
}
