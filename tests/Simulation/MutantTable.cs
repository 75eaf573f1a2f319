using Failover.Simulation.Scenarios;

namespace Failover.Simulation;

/// <summary>A deliberate bug that <see cref="Mutant"/> can enable, and the rule that it breaks.</summary>
/// <param name="Name">The value of <see cref="Mutant.Active"/> that enables it.</param>
/// <param name="Promise">The numbers of the promises in docs/protocol.md that depend on the rule, or "progress".</param>
/// <param name="Test">
/// The unit test of the rule, which tests/Mutants.Tests requires to fail with the mutant. <c>Core.Views.X.Y</c> is method Y of
/// class X in tests/Core.Tests/Views. It must depend neither on random numbers nor on the order of unrelated messages.
/// </param>
internal sealed record MutantRow(string Name, string Promise, string Mistake, string Rule, string Test)
{
    /// <summary>Only the simulation of two sites reaches the bug.</summary>
    public bool TwoSites { get; init; }
}

/// <summary>Every mutant.</summary>
internal sealed class MutantTable(ulong from, int seedsAtMost)
{
    // csharpier-ignore
    public static readonly IReadOnlyList<MutantRow> All =
    [
        // The register
        new("forget-promise", Promise: "2",
            "a restarted voter forgets what it promised and accepted",
            "A voter honors its promises across a restart",
            "Core.Views.AcceptorTests.Promise_and_state_survive_a_restart"),
        new("tell-before-saved", Promise: "2",
            "a voter replies before its promise is on disk",
            "A voter persists a promise before it sends it",
            "Core.Voting.VoterTests.A_promise_is_on_disk_before_any_other_node_hears_of_it"),
        new("vote-without-memory", Promise: "1, 2",
            "a voter that lost its disk votes as if it had never voted",
            "A voter that lost its disk takes no part in decisions",
            "Core.Views.AcceptanceTests.A_voter_that_lost_its_disk_accepts_no_state_even_after_every_lease_has_expired"),
        new("empty-majority", Promise: "1, 2",
            "empty voters confirm the first state of an existing formation",
            "Empty voters never decide for an existing formation",
            "Core.Views.QuorumTests.Empty_voters_do_not_confirm_the_first_state_of_an_existing_formation"),
        new("naive-voters", Promise: "2",
            "a change of voters counts only the new list, and builds on an uncommitted state",
            "A change of voters builds only on a committed state",
            "Core.Views.QuorumTests.A_change_of_voters_first_commits_the_state_that_it_builds_on"),
        new("outdated-electorate", Promise: "2",
            "a proposer counts the voters that it knew, not those of the state that it reads",
            "Only a majority of a state's own voters decides",
            "Core.Views.QuorumTests.A_majority_of_outdated_voters_commits_nothing"),
        new("settle-early", Promise: "1 (reads), 2",
            "the former voters are dropped while a primary may still count their grants",
            "A change of voters ends only after leases depend on the new voters",
            "Core.Views.AcceptanceTests.A_change_of_voters_does_not_advance_while_a_lease_counts_only_the_former_voters"),

        // Leases
        new("ignore-grant", Promise: "1 (reads), 2",
            "a voter deposes a primary whose lease it has granted",
            "No successor is accepted while the old primary may serve",
            "Core.Views.AcceptorLeaseTests.A_granted_lease_refuses_the_deposing_state_until_it_runs_out"),
        new("own-lease-terms", Promise: "1 (reads), 5",
            "a voter sizes a grant by its own settings",
            "A grant follows the claim's terms",
            "Core.Leases.LeaseTermsTests.Neither_shorter_terms_nor_a_closed_port_end_a_grant_that_is_still_relied_on"),
        new("forget-lease-limit", Promise: "1 (reads), 5",
            "a restarted voter ignores the limits in the register",
            "A restarted voter waits out the longest lease that it may have granted",
            "Core.Leases.LeaseTermsTests.A_restarted_voter_honours_a_limit_that_it_never_stored"),
        new("fixed-lease", Promise: "progress",
            "a primary ignores the round trip when it sizes its lease",
            "A lease outlasts the round trip that renews it",
            "Core.Voting.TimingTests.The_claim_follows_the_round_trip"),
        new("stale-read", Promise: "1 (reads)",
            "a primary answers reads without its lease",
            "Nothing is served without a lease",
            "Core.Replication.LeaseGatingTests.A_read_waits_from_the_instant_the_lease_runs_out_until_it_is_renewed"),
        new("shortcut-without-lease", Promise: "1 (reads)",
            "the fast read path ignores the lease",
            "Nothing is served without a lease",
            "Core.Execution.PreconditionTests.The_fast_read_path_closes_when_the_lease_expires"),
        new("own-stop-timeout", Promise: "5",
            "a new primary waits only for its own stop timeout",
            "A successor waits for the former primary's stop timeout",
            "Core.Application.StopTimeoutTests.A_successor_waits_for_the_longer_stop_timeout_of_the_former_primary"),

        // Replication
        new("no-fencing", Promise: "2",
            "a replica accepts messages from an older epoch",
            "Messages from an older epoch are rejected",
            "Core.Replication.FencingTests.An_older_primary_is_told_so_and_its_entries_are_not_taken"),
        new("ack-before-standby", Promise: "1",
            "the primary does not wait for its in-sync standbys",
            "An entry commits only when every required replica holds it",
            "Core.Replication.ReplyTests.A_write_is_acknowledged_only_when_the_last_in_sync_replica_holds_it"),
        new("no-barrier", Promise: "1",
            "a new primary serves before an entry of its own epoch is committed",
            "A new primary serves only after its barrier has committed",
            "Core.Replication.ReplyTests.A_new_primary_answers_no_read_before_its_barrier_is_committed"),
        new("keep-diverged-tail", Promise: "1, 4",
            "a replica keeps entries that differ from its primary's",
            "Equal positions imply equal logs",
            "Core.Replication.CatchUpTests.A_diverged_tail_is_cut_before_the_primarys_entries_are_stored"),
        new("serve-before-catch-up", Promise: "1, 4",
            "a replica counts as in sync before it holds what is committed",
            "A replica joins the in-sync set only if it holds every committed entry",
            "Core.Replication.InSyncTests.A_replica_that_has_not_caught_up_is_neither_proposed_nor_waited_for"),
        new("shrink-before-commit", Promise: "1",
            "the primary stops waiting for a replica before the register has removed it",
            "The required replicas include the register's in-sync set",
            "Core.Replication.ReplyTests.A_write_waits_for_a_silent_replica_until_its_removal_is_committed"),
        new("silent-snapshot", Promise: "11",
            "the change feed is not notified of a snapshot",
            "A watch delivers every change, or reports the gap",
            "Core.Replication.LostEntriesTests.The_change_feed_is_told_of_the_gap_that_a_snapshot_leaves"),

        // Restarts, restores and recovery
        new("trust-restarted-disk", Promise: "1, 4",
            "a restarted replica is promoted without waiting for the others",
            "A restarted replica is unconfirmed",
            "Core.Replication.LostEntriesTests.A_log_that_was_read_from_disk_is_reported_as_unconfirmed"),
        new("confirm-early", Promise: "1, 4",
            "a restarted replica counts as confirmed before it has caught up with a primary",
            "A restarted replica stays unconfirmed until it holds the primary's log",
            "Core.Replication.RecoveryTests.A_primary_confirms_only_this_process_with_everything_committed"),
        new("any-log-wins", Promise: "1",
            "the logs of restarted replicas are not compared",
            "Among restarted replicas, the longest log wins",
            "Monitor.Policy.RecoveryTests.The_longest_log_wins_once_all_have_reported"),
        new("promote-any-run", Promise: "1, 4",
            "a process leads on a promotion that was meant for its predecessor",
            "A promotion applies only to the process whose log was compared",
            "Core.Replication.RecoveryTests.A_promotion_holds_only_for_the_process_that_it_names"),
        new("promote-uncompared", Promise: "1, 4",
            "a restarted replica is promoted although another has come in sync since the decision",
            "A restarted replica is promoted only if it was compared with every in-sync replica",
            "Monitor.Policy.RecoveryTests.The_promotion_is_refused_if_a_replica_that_was_not_compared_is_in_sync"),
        new("discard-contradicted", Promise: "7",
            "entries that a primary contradicts go to no tail file",
            "Contradicted entries are preserved",
            "Core.Replication.RecoveryTests.Entries_cut_by_an_unclean_promotion_are_set_aside_first"),
        new("trust-commit-mark", Promise: "7",
            "only entries that are known to be committed go to a tail file",
            "After an unclean promotion, every contradicted entry is preserved",
            "Core.Replication.LostEntriesTests.An_entry_beyond_the_commit_mark_is_preserved_if_the_new_primary_may_have_lost_it"),
        new("keep-versions", Promise: "2",
            "a restore raises the epochs but not the versions",
            "Versions after a restore exceed all earlier ones",
            "Core.Views.RebuildTests.The_first_version_after_a_restore_exceeds_those_of_a_longer_log"),
        new("recover-old-epochs", Promise: "2",
            "a recovery continues from the epochs that the survivor knows",
            "A recovery raises the epochs",
            "Core.Views.RebuildTests.A_recovery_exceeds_epochs_that_the_survivor_never_saw"),
        new("recover-same-formation", Promise: "2, 9",
            "a recovered formation keeps its identity",
            "A recovery excludes the former members",
            "Core.Views.RebuildTests.A_recovered_formation_has_a_new_identity_and_none_of_the_former_voters"),

        // Sessions and execution
        new("forget-session", Promise: "3",
            "a retried request is executed again",
            "A request is executed once",
            "Core.Replication.ExactlyOnceTests.A_retry_gets_the_first_answer_and_changes_nothing"),
        new("forget-eviction", Promise: "3",
            "a retry from an evicted session counts as a new request",
            "A request is executed once",
            "Core.Replication.ExactlyOnceTests.A_retry_of_a_client_that_was_forgotten_is_refused_and_not_carried_out_again"),
        new("duplicate-in-batch", Promise: "3",
            "a retry in the same batch is executed again",
            "A request is executed once",
            "Core.Execution.ExecutionTests.A_retry_in_the_same_batch_is_not_executed"),
        new("forget-continuation", Promise: "3",
            "a retry gets only the first reply of its pipeline",
            "A retry returns the original result",
            "Core.Execution.ExecutionTests.A_retry_gets_the_replies_of_the_entries_that_survived"),
        new("reply-before-commit", Promise: "1",
            "a reply does not wait for its entries",
            "A write is acknowledged only after its entries have committed",
            "Core.Execution.ExecutionTests.A_pipeline_sees_its_own_writes_and_others_see_them_after_the_commit"),
        new("ignore-overlay", Promise: "1",
            "a command does not see the earlier changes of its batch",
            "A command sees every write that precedes it",
            "Core.Execution.ExecutionTests.A_pipeline_sees_its_own_writes_and_others_see_them_after_the_commit"),
        new("log-rolled-back", Promise: "7",
            "the effects of a rolled back script are logged",
            "A rolled back script changes no replica",
            "Core.Store.LoggedEffectsTests.A_rolled_back_change_reaches_no_replica"),
        new("detach-early", Promise: "1",
            "a slow script starts before the earlier writes are committed",
            "A slow script sees every write that precedes it",
            "Core.Execution.PreconditionTests.A_slow_script_starts_only_when_the_writes_before_it_are_committed"),
        new("keep-deposed-script", Promise: "1, 2",
            "a deposed primary keeps its slow script",
            "A slow script ends with the epoch that started it",
            "Core.Execution.PreconditionTests.A_slow_script_of_an_earlier_epoch_neither_delays_nor_overwrites_a_write"),

        // Expiry and clocks
        new("expire-early", Promise: "11",
            "a key's TTL begins before the key was written",
            "A key with a TTL does not expire early",
            "Core.Replication.ReplyTests.A_TTL_counts_from_the_write"),
        new("expire-unstamped", Promise: "1 (reads)",
            "a read hides an expired key before that time is committed",
            "A key that was reported as expired never returns",
            "Core.Execution.ClockTests.A_renewal_in_flight_keeps_its_key_visible"),
        new("read-expired", Promise: "11",
            "a read ignores the time since the last stamp",
            "A key is not readable after its deadline",
            "Core.Execution.ClockTests.A_key_is_readable_until_its_deadline_and_absent_once_a_later_time_is_committed"),
        new("edit-expired", Promise: "11",
            "an edit does not log that the old value has expired",
            "An expired value is not edited on any replica",
            "Core.Store.LoggedEffectsTests.An_edit_of_an_expired_key_starts_from_nothing_on_every_replica"),
        new("freeze-in-outage", Promise: "11",
            "the clock stands still during a full outage",
            "An outage counts towards a TTL",
            "Core.Execution.ClockTests.A_full_outage_counts_only_as_far_as_the_wall_clocks_agree"),
        new("keep-old-clock", Promise: "11",
            "a follower keeps the clock of an earlier primary that is ahead",
            "A follower adopts the clock of each new primary",
            "Core.Execution.ReplicatedClockTests.A_follower_sets_its_clock_back_only_for_a_new_primary"),
        new("trust-own-wall-clock", Promise: "5, 11",
            "a node ignores the other nodes' wall clocks",
            "One wrong wall clock expires no key early",
            "Core.Voting.WallClockAgreementTests.One_wrong_clock_is_outvoted_or_widens_the_bounds"),
        new("stamp-earliest-wall", Promise: "5, 11",
            "the logged wall time is the lower bound",
            "An outage is never overestimated",
            "Core.Execution.ClockTests.A_wall_clock_that_was_behind_before_an_outage_does_not_lengthen_it"),
        new("bridge-latest-wall", Promise: "5, 11",
            "an outage is measured with the upper bound of the wall time",
            "An outage is never overestimated",
            "Core.Execution.ClockTests.A_full_outage_counts_only_as_far_as_the_wall_clocks_agree"),

        // Admission and upgrades
        new("meet-anyone", Promise: "2, 9",
            "a node admits every process that greets it",
            "Foreign and duplicate nodes are rejected",
            "Core.Membership.DoorkeeperTests.A_node_of_another_formation_is_refused_and_that_is_said_once"),
        new("hear-anyone", Promise: "2, 9",
            "a node accepts messages from processes that it has not admitted",
            "Only admitted processes are heard",
            "Core.Membership.DoorkeeperTests.A_process_that_was_started_again_takes_the_place_of_its_former_run"),
        new("raise-early", Promise: "10",
            "the protocol level rises before all members support it",
            "No node is sent anything that its release cannot read",
            "Core.Membership.AbilitiesTests.One_member_of_an_older_release_keeps_the_level_down_and_is_named"),
        new("execute-early", Promise: "10",
            "effects are logged before the protocol level allows them",
            "No node is sent anything that its release cannot read",
            "Core.Execution.PreconditionTests.Effects_are_logged_only_once_the_protocol_level_allows_them"),

        // Members and placement
        new("drop-early", Promise: "1",
            "a move drops the old replica before the new one is in sync",
            "A move never reduces the number of copies",
            "Monitor.Policy.RemovalTests.A_replica_is_dropped_only_when_its_replacement_is_in_sync"),
        new("place-unchecked", Promise: "1",
            "the register drops a replica although its replacements have left the in-sync set",
            "A move never reduces the number of copies",
            "Monitor.Policy.PlacementTests.A_drop_is_void_once_a_replica_that_justified_it_has_left_the_in_sync_set"),
        new("add-unplaced", Promise: "1",
            "a replica comes in sync on a node that was told to delete it",
            "Only a placed replica joins the in-sync set",
            "Core.Views.ChangeTests.A_node_that_joins_again_is_not_brought_in_sync_by_a_replica_that_it_may_have_deleted"),
        new("retire-without-tail", Promise: "4",
            "a moved replica is deleted although it may have the only copy of a write",
            "Entries that may have been acknowledged are never destroyed",
            "Core.Replication.PlacementTests.Its_entries_are_kept_if_a_primary_was_forced_since_it_last_followed_one"),
        new("remove-voter-early", Promise: "progress",
            "a node counts as removed while it still votes",
            "A member is removed only after it has stopped voting",
            "Monitor.Policy.RemovalTests.A_removal_finishes_only_when_the_node_no_longer_votes"),
        new("remove-while-stopping", Promise: "5",
            "a node's time limits are deleted while its service may still run",
            "A member is removed only after its service has stopped",
            "Monitor.Policy.RemovalTests.A_removal_finishes_only_when_the_nodes_service_has_had_time_to_stop"),
        new("ignore-zones", Promise: "progress",
            "placement ignores the zones",
            "The replicas of a partition are spread over the zones",
            "Monitor.Policy.PlacementTests.Copies_of_a_lost_zone_are_rebuilt_in_the_others_and_spread_again_when_it_returns"),

        // Two sites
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

    /// <returns>Whether each was caught.</returns>
    public bool Print(TextWriter to, string[] only)
    {
        to.WriteLine("| mutant | the mistake | promise | first seed | caught as |");
        to.WriteLine("|---|---|---|---|---|");
        var all = true;
        foreach (var mistake in All.Where(m => !m.TwoSites && (only is [] || only.Contains(m.Name))))
        {
            var (seeds, rule) = SeedsUntil(mistake.Name, from);
            all &= rule is not null;
            var seed = rule is null ? $"none of {seedsAtMost}" : $"{from + (ulong)seeds - 1}";
            to.WriteLine($"| `{mistake.Name}` | {mistake.Mistake} | {mistake.Promise} | {seed} | {rule} |");
        }

        return all;
    }

    /// <summary>How many seeds until the first that breaks a promise, that one included.</summary>
    private (int Seeds, string? Rule) SeedsUntil(string mutant, ulong start)
    {
        var batch = Environment.ProcessorCount * 4;
        for (var done = 0; done < seedsAtMost; done += batch)
        {
            var rules = new string?[Math.Min(batch, seedsAtMost - done)];
            Parallel.For(
                0,
                rules.Length,
                new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
                i => rules[i] = Campaign.Run(Scenario.FromSeed(start + (ulong)(done + i)), mutant).Rule
            );
            var first = Array.FindIndex(rules, r => r is not null);
            if (first >= 0)
                return (done + first + 1, rules[first]);
        }

        return (int.MaxValue, null);
    }
}
