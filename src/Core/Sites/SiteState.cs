using Failover.Core.Consensus;

namespace Failover.Core.Sites;

/// <summary>A formation's committed state about the pair of sites that it belongs to.</summary>
/// <param name="Name">This site's name.</param>
/// <param name="Term">Increases with every change of the active site.</param>
/// <param name="Active">The site that is active in the term, or may begin the next one.</param>
/// <param name="Pair">The formation that was active first. A site that bootstraps a new pair gets a different value.</param>
/// <param name="Grants">The number of leases granted to the other site. A further grant cancels a takeover in progress.</param>
internal sealed record SiteState(string Name, long Term, string Active, FormationId Pair, long Grants = 0)
{
    /// <summary>This site has handed over: it no longer serves, and the other site need not wait.</summary>
    public bool IsCeded { get; init; }

    /// <summary>The leases that this formation has granted the other site.</summary>
    internal SiteLeases Leases { get; init; } = SiteLeases.None;

    /// <summary>How long the other site's services may run after it has stopped acknowledging.</summary>
    internal TimeSpan OtherStopsWithin { get; init; }

    /// <summary>Null if none is recorded yet: each node then trusts its own setting.</summary>
    internal AgreedWitness? Witness { get; init; }

    /// <summary>Fixed when the site joins; null where the current term implies it.</summary>
    internal bool? OddTerms { get; init; }

    private const long EpochsPerTerm = 1_000_000;

    public bool IsActive => Active == Name;

    internal bool OwnsTerm => IsActive || IsCeded;

    internal bool HasOddTerms => OddTerms ?? (OwnsTerm == long.IsOddInteger(Term));

    /// <summary>One site uses odd terms and the other even ones, so even two forced takeovers never begin the same term.</summary>
    internal long OwnTermAfter(long term) => TermAfter(Math.Max(term, Term), HasOddTerms);

    internal static long TermAfter(long term, bool odd) => long.IsEvenInteger(term) == odd ? term + 1 : term + 2;

    /// <summary>
    /// Each term has its own range of epochs. So a position identifies the same entry at both sites, and their logs can be compared like
    /// those of two replicas.
    /// </summary>
    public Epoch FirstEpoch => FirstEpochOf(Term);

    internal static Epoch FirstEpochOf(long term) => new((term * EpochsPerTerm) + 1);

    /// <returns>0 for entries written before the pair existed.</returns>
    public static long TermOf(Epoch epoch) => epoch.Value / EpochsPerTerm;

    /// <summary>Whether the view's primary has the role that its site's state requires.</summary>
    public bool Suits(View view) => IsActive ? !view.Follows && view.Epoch >= FirstEpoch : view.Follows;
}

/// <summary>The only witness that the active site relies on in a term, and that the other may take over through.</summary>
/// <param name="Id">Stored in the witness itself, because paths prove nothing; empty if the pair has no witness.</param>
/// <param name="Generation">Grows with each change of the witness.</param>
/// <param name="IsPending">The following site has proposed it, and the active one may still rely on the previous one.</param>
internal sealed record AgreedWitness(Guid Id, long Generation, bool IsPending = false);
