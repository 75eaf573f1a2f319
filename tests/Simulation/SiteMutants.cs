namespace Failover.Simulation;

/// <summary>The rows of <see cref="MutantTable"/> for the protocol between two sites.</summary>
internal static class SiteMutants
{
    // csharpier-ignore
    public static readonly IReadOnlyList<MutantRow> All =
    [
        new("ignore-site-grant", Promise: "8",
            "a site takes over while the other site still renews its lease",
            "A term begins only after the active site's grants have expired",
            "Core.Sites.SiteKeeperTests.A_site_that_still_asks_the_witness_is_not_replaced") { TwoSites = true },
        new("forget-term", Promise: "8",
            "a site grants a lease for an older term",
            "No lease is granted for an older term",
            "Core.Sites.ChangeOfSiteTests.Nothing_is_granted_for_a_term_that_is_over") { TwoSites = true },
        new("ignore-register-holds", Promise: "8",
            "a takeover ignores the holds in the register",
            "A takeover waits for every hold",
            "Core.Sites.SiteSettingsTests.A_takeover_waits_for_a_longer_hold_in_the_register") { TwoSites = true },
        new("ignore-witness-holds", Promise: "8",
            "a takeover ignores the holds at the witness",
            "A takeover waits for every hold",
            "Core.Sites.SiteSettingsTests.A_takeover_waits_for_a_longer_hold_at_the_witness") { TwoSites = true },
        new("forget-longer-hold", Promise: "8",
            "a shorter hold replaces a longer one",
            "A longer hold stays in force until it expires",
            "Core.Sites.SiteSettingsTests.A_shorter_hold_does_not_end_a_longer_one") { TwoSites = true },
        new("any-witness", Promise: "8",
            "a node uses a witness that the sites have not agreed on",
            "Only the agreed witness grants a lease or a takeover",
            "Core.Sites.SiteSettingsTests.A_site_takes_over_only_through_the_agreed_witness") { TwoSites = true },
        new("switch-witness-early", Promise: "8",
            "a site uses a new witness before the other site has switched to it",
            "Only the agreed witness grants a lease or a takeover",
            "Core.Sites.SiteSettingsTests.A_site_takes_over_through_a_new_witness_only_after_the_active_site_has_switched") { TwoSites = true },
        new("trust-no-witness", Promise: "8",
            "a node without a witness assumes that the pair has none",
            "If the pair has a witness, every node needs a site lease",
            "Core.Sites.SiteSettingsTests.A_node_without_a_witness_needs_a_site_lease_if_the_pair_has_one") { TwoSites = true },
        new("trust-name", Promise: "8",
            "a node uses the site name in its own settings",
            "The site name in the register applies",
            "Core.Sites.SiteSettingsTests.A_node_with_the_wrong_site_name_claims_the_witness_under_the_name_in_the_register") { TwoSites = true },
        new("trust-first", Promise: "8",
            "a node picks odd or even terms by its own settings",
            "Two sites never begin the same term",
            "Core.Sites.SiteSettingsTests.A_node_of_the_second_site_begins_an_even_term_even_if_it_is_configured_as_first") { TwoSites = true },
        new("drop-tail", Promise: "8",
            "entries that only the former active site has go to no tail file",
            "Entries that only one site has are preserved",
            "Core.Replication.CopyTests.Entries_that_the_other_site_never_got_are_kept_before_its_log_replaces_this_one") { TwoSites = true },
    ];
}
