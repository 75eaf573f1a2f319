using Failover.Core.Membership;

namespace Failover.Core.Consensus;

/// <summary>The members agree on what all of them can do, so that none does it before the last one can.</summary>
internal abstract partial record Change
{
    /// <summary>All members speak this level. There is no way back: older releases are refused from now on.</summary>
    public sealed record RaiseLevel(ProtocolLevel To) : Change
    {
        /// <summary>The list of voters that was checked. A voter that was added since may run an older release.</summary>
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

    /// <summary>All members sign what they say.</summary>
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
