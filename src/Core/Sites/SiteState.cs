using Failover.Core.Consensus;

namespace Failover.Core.Sites;

/// <summary>A formation's agreement on the pair of sites that it belongs to.</summary>
/// <param name="Name">This site.</param>
/// <param name="Term">The reign of one site. It grows with every change of the active site.</param>
/// <param name="Active">The site that reigns in the term, or may begin the next one.</param>
/// <param name="Pair">The formation that was active first: a site that was founded anew is no part of the pair any more.</param>
/// <param name="Grants">How often this formation has granted the other site time: a takeover is void if that goes on.</param>
internal sealed record SiteState(string Name, long Term, string Active, FormationId Pair, long Grants = 0)
{
    /// <summary>This site has handed over: it serves no more, and the other one need not wait.</summary>
    public bool IsCeded { get; init; }

    /// <summary>The time that this formation has granted the other site.</summary>
    internal SiteLeases Holds { get; init; } = SiteLeases.None;

    /// <summary>How long the other site's services may run after it has stopped acknowledging.</summary>
    internal TimeSpan OtherStopsWithin { get; init; }

    /// <summary>Null in a term that an older release runs: each node then trusts its own setting.</summary>
    internal AgreedWitness? Witness { get; init; }

    /// <summary>Fixed when the site joins; null where the current term implies it.</summary>
    internal bool? OddTerms { get; init; }

    private const long EpochsPerTerm = 1_000_000;

    public bool IsActive => Active == Name;

    internal bool OwnsTerm => IsActive || IsCeded;

    internal bool HasOddTerms => OddTerms ?? (OwnsTerm == long.IsOddInteger(Term));

    /// <summary>One site has the odd terms and the other the even ones, so not even two mistaken operators begin the same.</summary>
    internal long OwnTermAfter(long term) => TermAfter(Math.Max(term, Term), HasOddTerms);

    internal static long TermAfter(long term, bool odd) => long.IsEvenInteger(term) == odd ? term + 1 : term + 2;

    /// <summary>
    /// Every term has epochs of its own. So a position names one entry at both sites, and a copy can be compared with its
    /// original as two replicas are.
    /// </summary>
    public Epoch FirstEpoch => FirstEpochOf(Term);

    internal static Epoch FirstEpochOf(long term) => new((term * EpochsPerTerm) + 1);

    /// <returns>0 for what was written before there was a pair.</returns>
    public static long TermOf(Epoch epoch) => epoch.Value / EpochsPerTerm;

    /// <summary>Whether the primary of this view plays the part that its site has.</summary>
    public bool Suits(View view) => IsActive ? !view.Follows && view.Epoch >= FirstEpoch : view.Follows;
}

/// <summary>The only witness that the active site relies on in a term, and that the other may take over through.</summary>
/// <param name="Id">Stored in the witness itself, because paths prove nothing; empty if the pair has no witness.</param>
/// <param name="Generation">Grows with each change of the witness.</param>
/// <param name="IsPending">The following site has proposed it, and the active one may still rely on the previous one.</param>
internal sealed record AgreedWitness(Guid Id, long Generation, bool IsPending = false);
