using Failover.Simulation.Application;
using Failover.Simulation.Scripted.Scenarios;

namespace Failover.Simulation;

/// <summary>The rows of <see cref="MutantTable"/> for the operator's application.</summary>
internal static class ApplicationMutants
{
    // csharpier-ignore
    public static readonly IReadOnlyList<MutantRow> All =
    [
        new("promote-ineligible", Promise: "14",
            "a server outside the eligible set is promoted",
            "A promotion follows a linearizable read of the eligible set",
            "Core.Application.ApplicationReplicationTests.A_node_outside_the_set_is_not_promoted")
            { Scenario = (nameof(ApplicationScenarios.The_only_eligible_server_is_lost_for_a_while), ReplicatedApplication.LossRule) },
        new("promote-alone", Promise: "14",
            "a promoted server does not wait for the other eligible ones",
            "A primary waits for every other member of the eligible set",
            "Core.Application.ApplicationReplicationTests.A_successor_waits_for_all_members_and_drops_them_only_once_it_is_promoted"),
        new("shrink-before-serving", Promise: "progress",
            "a successor removes the other members before it is promoted",
            "A failed promotion leaves the eligible set intact",
            "Core.Application.ApplicationReplicationTests.A_failed_promotion_leaves_every_member_eligible")
            { Scenario = (nameof(ApplicationScenarios.The_successor_of_a_switchover_cannot_be_promoted), ApplicationScenarios.ReturnRule) },
        new("unwait-before-leaving", Promise: "14",
            "a primary stops waiting for a standby that is still eligible",
            "A standby leaves the eligible set before the primary stops waiting for it",
            "Core.Application.ApplicationReplicationTests.A_primary_keeps_waiting_for_a_lost_standby_until_the_set_is_written")
            { Scenario = (nameof(ApplicationScenarios.A_former_primary_keeps_running_without_its_standby), ReplicatedApplication.OneWriterRule) },
        new("join-before-catch-up", Promise: "14",
            "a standby becomes eligible without the writes from before the primary waited for it",
            "A standby joins the eligible set once it has every acknowledged write",
            "Core.Application.ApplicationReplicationTests.A_standby_joins_once_it_has_the_writes_that_did_not_wait_for_it"),
        new("forget-pending-write", Promise: "14",
            "a primary stops waiting for a standby whose admission may still commit",
            "A write of the eligible set with an unknown outcome is fenced",
            "Core.Application.ApplicationReplicationTests.An_admission_that_may_still_commit_is_fenced_before_the_primary_stops_waiting"),
        new("follow-any-primary", Promise: "14",
            "a server follows a node whose own server was not promoted",
            "A standby follows only a serving primary that leads the eligible set",
            "Core.Application.ApplicationReplicationTests.A_standby_follows_only_a_serving_primary_that_leads_the_set"),
    ];
}
