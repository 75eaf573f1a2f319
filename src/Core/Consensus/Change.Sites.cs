using Failover.Core.Sites;

namespace Failover.Core.Consensus;

/// <summary>Changes to which of two sites is active, and to what this formation has granted the other.</summary>
internal abstract partial record Change
{
    public abstract record OfSite : Change
    {
        internal ChangeResult Apply(FormationState state, ChangeAuthor author) =>
            state.Site is { } site
                ? Apply(state, site, author)
                : new ChangeResult.Refused("this formation is not part of a two-site deployment");

        private protected abstract ChangeResult Apply(FormationState state, SiteState site, ChangeAuthor author);

        private protected static ChangeResult Turned(
            FormationState state,
            SiteState next,
            ChangeAuthor author,
            string reason
        ) =>
            new ChangeResult.Next(
                (state with { Site = next }).Next(
                    author,
                    next.IsActive ? DecisionKind.SiteActive : DecisionKind.SiteFollows,
                    reason
                )
            );
    }

    /// <summary>The formation becomes one of two sites.</summary>
    /// <param name="Pair">Null if this is the first site.</param>
    public sealed record JoinSites(string Name, long Term, string Active, FormationId? Pair) : Change
    {
        /// <inheritdoc cref="SiteState.Witness"/>
        internal AgreedWitness? Witness { get; init; }

        /// <inheritdoc cref="SiteState.OddTerms"/>
        internal bool? OddTerms { get; init; }

        internal ChangeResult Apply(FormationState state, ChangeAuthor author) =>
            state.Site is not null
                ? new ChangeResult.Unchanged(state)
                : new ChangeResult.Next(
                    (
                        state with
                        {
                            Site = new SiteState(Name, Term, Active, Pair ?? state.Formation)
                            {
                                Witness = Witness,
                                OddTerms = OddTerms,
                            },
                        }
                    ).Next(
                        author,
                        Active == Name ? DecisionKind.SiteActive : DecisionKind.SiteFollows,
                        $"site {Name} joins: site {Active} is active"
                    )
                );
    }

    /// <summary>Grants the active site a lease. If the term is newer, this site becomes a follower.</summary>
    public sealed record GrantSite(string To, long Term, FormationId Pair) : OfSite
    {
        /// <inheritdoc cref="SiteState.Witness"/>
        internal AgreedWitness? Witness { get; init; }

        /// <summary>The requesting node's <c>site.takeover-after</c>; null if it sent none.</summary>
        internal TimeSpan? Duration { get; init; }

        /// <inheritdoc cref="SiteState.OtherStopsWithin"/>
        internal TimeSpan? StopsWithin { get; init; }

        private protected override ChangeResult Apply(FormationState state, SiteState site, ChangeAuthor author)
        {
            if (Pair != site.Pair)
                return new ChangeResult.Refused(
                    $"site {To} was bootstrapped again: its data does not match that of {site.Name}"
                );
            if (To == site.Name)
                return new ChangeResult.Refused($"site {To} cannot grant itself time");
            if (Term < site.Term && !Mutant.ForgetTerm)
                return new ChangeResult.Refused($"site {site.Active} is active in the later term {site.Term}");
            if (Term == site.Term && To != site.Active)
                return new ChangeResult.Refused($"site {To} has given up term {site.Term}");
            var next = site with
            {
                Term = Term,
                Active = To,
                Grants = site.Grants + 1,
                IsCeded = false,
                Witness = Term == site.Term ? site.Witness : Witness,
                Holds = Duration is { } duration
                    ? site.Holds.With(new SiteLease(site.Grants + 1, duration))
                    : site.Holds,
                OtherStopsWithin = StopsWithin ?? site.OtherStopsWithin,
            };
            return site.Active == To
                ? new ChangeResult.Next(state with { Version = state.Version + 1, Site = next })
                : Turned(state, next, author, $"site {To} is active in term {Term}");
        }
    }

    /// <summary>This site becomes active.</summary>
    /// <param name="IfGrants">The expected grant count: a newer grant cancels the takeover. Null skips the check.</param>
    public sealed record TakeSite(long Term, long? IfGrants, string Reason) : OfSite
    {
        /// <summary>Replaces the agreed witness, in a forced takeover.</summary>
        internal AgreedWitness? Witness { get; init; }

        private protected override ChangeResult Apply(FormationState state, SiteState site, ChangeAuthor author)
        {
            if (site.IsActive && site.Term == Term)
                return new ChangeResult.Unchanged(state);
            if (Term <= site.Term)
                return new ChangeResult.Refused($"term {Term} is over: site {site.Active} is active in {site.Term}");
            if (IfGrants is { } grants && grants != site.Grants && !Mutant.IgnoreSiteGrant)
                return new ChangeResult.Refused($"site {site.Active} was granted more time concurrently");
            return Turned(
                state,
                site with
                {
                    Term = Term,
                    Active = site.Name,
                    IsCeded = false,
                    Witness = Witness ?? site.Witness,
                },
                author,
                Reason
            );
        }
    }

    /// <summary>One step of a witness change. It counts as a grant, which cancels a takeover through the previous witness.</summary>
    internal sealed record AgreeOnWitness(long Term, AgreedWitness? From, AgreedWitness To) : OfSite
    {
        private protected override ChangeResult Apply(FormationState state, SiteState site, ChangeAuthor author) =>
            site.Term == Term && site.Witness == From
                ? new ChangeResult.Next(
                    state with
                    {
                        Version = state.Version + 1,
                        Site = site with { Witness = To, Grants = site.Grants + 1 },
                    }
                )
                : new ChangeResult.Refused("the term or the witness changed concurrently");
    }

    /// <summary>Drops an expired site lease, which a restarted node would otherwise wait for again.</summary>
    internal sealed record ReleaseHold(SiteLease Hold) : OfSite
    {
        private protected override ChangeResult Apply(FormationState state, SiteState site, ChangeAuthor author) =>
            new ChangeResult.Next(
                state with
                {
                    Version = state.Version + 1,
                    Site = site with { Holds = new(site.Holds.All.Remove(Hold)) },
                }
            );
    }

    /// <summary>The active site hands over: it stops serving, and the other site may begin the next term.</summary>
    public sealed record CedeSite(string To) : OfSite
    {
        private protected override ChangeResult Apply(FormationState state, SiteState site, ChangeAuthor author) =>
            site.IsActive
                ? Turned(
                    state,
                    site with
                    {
                        Active = To,
                        IsCeded = true,
                    },
                    author,
                    $"an operator requested a handover to site {To}"
                )
                : new ChangeResult.Refused($"site {site.Name} is not active");
    }

    /// <summary>The same primary begins a new epoch, after a change of its site's role, a log replacement or a restore.</summary>
    /// <param name="Alone">The other replicas leave the in-sync set and must resynchronize.</param>
    public sealed record BeginEpoch(PartitionId Partition, Epoch Epoch, bool Alone) : OfView(Partition, Epoch)
    {
        /// <inheritdoc cref="View.PrimaryRun"/>
        internal Incarnation Run { get; init; }

        private protected override ChangeResult Apply(FormationState state, View view, ChangeAuthor author) =>
            new ChangeResult.Next(
                state with
                {
                    Version = state.Version + 1,
                    Views = state.Views.SetItem(
                        Partition,
                        state.After(view, view.Primary, Alone ? [view.Primary] : view.InSync) with
                        {
                            PrimaryRun = Run,
                        }
                    ),
                }
            );
    }
}
