using static Failover.Core.Consensus.Change;
using static Failover.Core.Consensus.ChangeResult;

namespace Failover.Core.Consensus;

/// <summary>Joint consensus: the voter list changes by one node, in three steps.</summary>
internal static class VoterRules
{
    public static ChangeResult Begin(OfVoters change, FormationState state, ChangeAuthor author)
    {
        var node = change.Node;
        var (voters, kind) = change switch
        {
            AddVoter => (state.Voters.Union([node]).Order().ToImmutableArray(), DecisionKind.VoterAdded),
            RemoveVoter => (state.Voters.Remove(node), DecisionKind.VoterRemoved),
        };
        if (voters.Length == state.Voters.Length)
            return new Unchanged(state);
        if (!state.Previous.IsEmpty)
            return new Refused("another voter change is still in progress");
        if (voters.Contains(node) && state.StageOf(node) == MemberStage.Removed)
            return new Refused($"{node} was removed from the formation");
        if (voters.IsEmpty)
            return new Refused($"{node} is the only voter");
        var next = state with
        {
            Voters = voters,
            Previous = Mutant.NaiveVoters ? [] : state.Voters,
            VotersSince = state.Version + 1,
        };
        return new Next(next.Next(author, kind, to: node));
    }

    public static ChangeResult Settle(FormationState state) =>
        state.Previous.IsEmpty ? new Unchanged(state)
        : state.LeasesNeed < state.VotersSince && !Mutant.SettleEarly
            ? new Next(state with { Version = state.Version + 1, LeasesNeed = state.VotersSince })
        : new Next(state with { Version = state.Version + 1, Previous = [] });
}
