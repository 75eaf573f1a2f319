using Failover.Core.Membership;

namespace Failover.Core.Consensus;

/// <summary>The members agree on their common capabilities, so that none uses a feature before all support it.</summary>
internal abstract partial record Change
{
    /// <summary>All members support this level. Irreversible: older releases are rejected from now on.</summary>
    public sealed record RaiseLevel(ProtocolLevel To) : Change
    {
        /// <summary>Identifies the voter list that was checked. A voter added since then may run an older release.</summary>
        internal long? VotersSince { get; init; }

        internal ChangeResult Apply(FormationState state, ChangeAuthor author) =>
            state.Level >= To ? new ChangeResult.Unchanged(state)
            : VotersSince < state.VotersSince ? new ChangeResult.Refused("the voters changed concurrently")
            : new ChangeResult.Next(
                (state with { Level = To }).Next(
                    author,
                    DecisionKind.LevelRaised,
                    $"all members support protocol level {To}"
                )
            );
    }

    /// <summary>All members sign their messages.</summary>
    public sealed record RequireSignatures : Change
    {
        internal static ChangeResult Apply(FormationState state, ChangeAuthor author) =>
            state.IsSigned
                ? new ChangeResult.Unchanged(state)
                : new ChangeResult.Next(
                    (state with { IsSigned = true }).Next(
                        author,
                        DecisionKind.SecretRequired,
                        "all members have failover.secret"
                    )
                );
    }
}
