using Failover.Core.Membership;

namespace Failover.Core.Consensus;

internal abstract partial record Change
{
    /// <summary>Asks every primary to begin an epoch of at least <paramref name="Floor"/>. Logs and in-sync sets stay as they are.</summary>
    internal sealed record RaiseEpochs(Epoch Floor) : Change
    {
        internal ChangeResult Apply(FormationState state, ChangeAuthor author)
        {
            if (state.Site is { IsActive: false } site)
                return new ChangeResult.Refused($"site {site.Active} is active");
            if (Floor < RestoredEpochs.First || Floor > RestoredEpochs.Last)
                return new ChangeResult.Refused($"the clock of {author.By} is not between 2025 and 2112: set it");
            if (state.Views.Values.All(view => view.Floor >= Floor))
                return new ChangeResult.Unchanged(state);
            var views = state.Views.ToImmutableSortedDictionary(
                v => v.Key,
                v => v.Value.Floor < Floor ? v.Value with { Floor = Floor } : v.Value
            );
            return new ChangeResult.Next(
                (state with { Views = views }).Next(
                    author,
                    DecisionKind.EpochsRaised,
                    "a backup is being imported",
                    epoch: Floor
                )
            );
        }
    }
}
