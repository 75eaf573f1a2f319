using Failover.Core.Sites;
using static Failover.Core.Consensus.Change;
using static Failover.Core.Consensus.ChangeResult;

namespace Failover.Core.Consensus;

/// <summary>The rules for which of two sites is active, and for what this formation has granted the other.</summary>
internal static class SiteRules
{
    public static ChangeResult Join(JoinSites change, FormationState state, ChangeAuthor author)
    {
        if (state.Site is not null)
            return new Unchanged(state);
        var (name, term, active, pair) = change;
        var site = new SiteState(name, term, active, pair ?? state.Formation)
        {
            Witness = change.Witness,
            OddTerms = change.OddTerms,
        };
        return WithRole(state, site, author, $"site {name} joins: site {active} is active");
    }

    public static ChangeResult Apply(OfSite change, FormationState state, ChangeAuthor author)
    {
        if (state.Site is not { } site)
            return new Refused("this formation is not part of a two-site deployment");
        return change switch
        {
            GrantSite grant => Grant(grant, state, site, author),
            TakeSite take => TakeOver(take, state, site, author),
            CedeSite(var to) => HandOver(to, state, site, author),
            AgreeOnWitness(var term, var from, var to) => site.Term == term && site.Witness == from
                ? With(state, site with { Witness = to, Grants = site.Grants + 1 })
                : new Refused("the term or the witness changed concurrently"),
            ReleaseLease(var lease) => With(state, site with { Leases = new(site.Leases.All.Remove(lease)) }),
        };
    }

    private static ChangeResult Grant(GrantSite change, FormationState state, SiteState site, ChangeAuthor author)
    {
        var (to, term, pair) = change;
        if (pair != site.Pair)
            return new Refused($"site {to} was bootstrapped again: its data does not match that of {site.Name}");
        if (to == site.Name)
            return new Refused($"site {to} cannot grant itself time");
        if (term < site.Term && !Mutant.ForgetTerm)
            return new Refused($"site {site.Active} is active in the later term {site.Term}");
        if (term == site.Term && to != site.Active)
            return new Refused($"site {to} has given up term {site.Term}");
        var next = site with
        {
            Term = term,
            Active = to,
            Grants = site.Grants + 1,
            IsCeded = false,
            Witness = term == site.Term ? site.Witness : change.Witness,
            Leases = change.Duration is { } duration
                ? site.Leases.With(new SiteLease(site.Grants + 1, duration))
                : site.Leases,
            OtherStopsWithin = change.StopsWithin ?? site.OtherStopsWithin,
        };
        return site.Active == to
            ? With(state, next)
            : WithRole(state, next, author, $"site {to} is active in term {term}");
    }

    private static ChangeResult TakeOver(TakeSite change, FormationState state, SiteState site, ChangeAuthor author)
    {
        var (term, ifGrants, reason) = change;
        if (site.IsActive && site.Term == term)
            return new Unchanged(state);
        if (term <= site.Term)
            return new Refused($"term {term} is over: site {site.Active} is active in {site.Term}");
        if (ifGrants is { } grants && grants != site.Grants && !Mutant.IgnoreSiteGrant)
            return new Refused($"site {site.Active} was granted more time concurrently");
        var next = site with
        {
            Term = term,
            Active = site.Name,
            IsCeded = false,
            Witness = change.Witness ?? site.Witness,
        };
        return WithRole(state, next, author, reason);
    }

    private static ChangeResult HandOver(string to, FormationState state, SiteState site, ChangeAuthor author)
    {
        if (!site.IsActive)
            return new Refused($"site {site.Name} is not active");
        var next = site with { Active = to, IsCeded = true };
        return WithRole(state, next, author, $"an operator requested a handover to site {to}");
    }

    private static Next With(FormationState state, SiteState site) =>
        new(state with { Version = state.Version + 1, Site = site });

    /// <summary>Also records the site's role in the history.</summary>
    private static Next WithRole(FormationState state, SiteState site, ChangeAuthor author, string reason)
    {
        var kind = site.IsActive ? DecisionKind.SiteActive : DecisionKind.SiteFollows;
        return new((state with { Site = site }).Next(author, kind, reason));
    }
}
