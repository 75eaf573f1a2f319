using Failover.Simulation.Scenarios;

namespace Failover.Simulation;

/// <summary>A deliberate bug that <see cref="Mutant"/> can enable, and the rule that it breaks.</summary>
/// <param name="Name">The value of <see cref="Mutant.Active"/> that enables it.</param>
/// <param name="Promise">The numbers of the promises in docs/protocol.md that depend on the rule, or "progress".</param>
internal sealed record MutantRow(string Name, string Promise, string Mistake, string Rule)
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
            "A voter honors its promises across a restart"),
        new("tell-before-saved", Promise: "2",
            "a voter replies before its promise is on disk",
            "A voter persists a promise before it sends it"),
        new("vote-without-memory", Promise: "1, 2",
            "a voter that lost its disk votes as if it had never voted",
            "A voter that lost its disk takes no part in decisions"),
        new("empty-majority", Promise: "1, 2",
            "empty voters confirm the first state of an existing formation",
            "Empty voters never decide for an existing formation"),
        new("naive-voters", Promise: "2",
            "a change of voters counts only the new list, and builds on an uncommitted state",
            "A change of voters needs a majority of both the old and the new voters"),
        new("outdated-electorate", Promise: "2",
            "a proposer counts the voters that it knew, not those of the state that it reads",
            "A state is read from a majority of its own voters"),
        new("settle-early", Promise: "1 (reads), 2",
            "the former voters are dropped while a primary may still count their grants",
            "A change of voters ends only after leases depend on the new voters"),

        // Leases
        new("ignore-grant", Promise: "1 (reads), 2",
            "a voter deposes a primary whose lease it has granted",
            "No successor is accepted while the old primary may serve"),
        new("own-lease-terms", Promise: "1 (reads), 5",
            "a voter sizes a grant by its own settings",
            "A grant follows the claim's terms"),
        new("forget-lease-limit", Promise: "1 (reads), 5",
            "a restarted voter ignores the limits in the register",
            "A restarted voter waits out the longest lease that it may have granted"),
        new("fixed-lease", Promise: "progress",
            "a primary ignores the round trip when it sizes its lease",
            "A lease outlasts the round trip that renews it"),
        new("stale-read", Promise: "1 (reads)",
            "a primary answers reads without its lease",
            "Nothing is served without a lease"),
        new("shortcut-without-lease", Promise: "1 (reads)",
            "the fast read path ignores the lease",
            "Nothing is served without a lease"),
        new("own-stop-timeout", Promise: "5",
            "a new primary waits only for its own stop timeout",
            "A successor waits for the former primary's stop timeout"),

        // Replication
        new("no-fencing", Promise: "2",
            "a replica accepts messages from an older epoch",
            "Messages from an older epoch are rejected"),
        new("ack-before-standby", Promise: "1",
            "the primary does not wait for its in-sync standbys",
            "An entry commits only when every required replica holds it"),
        new("no-barrier", Promise: "1",
            "a new primary serves before an entry of its own epoch is committed",
            "A new primary serves only after its barrier has committed"),
        new("keep-diverged-tail", Promise: "1, 4",
            "a replica keeps entries that differ from its primary's",
            "Equal positions imply equal logs"),
        new("serve-before-catch-up", Promise: "1, 4",
            "a replica counts as in sync before it holds what is committed",
            "A replica joins the in-sync set only if it holds every committed entry"),
        new("shrink-before-commit", Promise: "1",
            "the primary stops waiting for a replica before the register has removed it",
            "The required replicas include the register's in-sync set"),
        new("silent-snapshot", Promise: "11",
            "the change feed is not notified of a snapshot",
            "A watch delivers every change, or reports the gap"),

        // Restarts, restores and recovery
        new("trust-restarted-disk", Promise: "1, 4",
            "a restarted replica is promoted without waiting for the others",
            "A restarted replica is unconfirmed"),
        new("confirm-early", Promise: "1, 4",
            "a restarted replica counts as confirmed before it has caught up with a primary",
            "A restarted replica stays unconfirmed until it holds the primary's log"),
        new("any-log-wins", Promise: "1",
            "the logs of restarted replicas are not compared",
            "Among restarted replicas, the longest log wins"),
        new("promote-any-run", Promise: "1, 4",
            "a process leads on a promotion that was meant for its predecessor",
            "A promotion applies only to the process whose log was compared"),
        new("promote-uncompared", Promise: "1, 4",
            "a restarted replica is promoted although another has come in sync since the decision",
            "A restarted replica is promoted only if it was compared with every in-sync replica"),
        new("discard-contradicted", Promise: "7",
            "entries that a primary contradicts go to no tail file",
            "Contradicted entries are preserved"),
        new("trust-commit-mark", Promise: "7",
            "only entries that are known to be committed go to a tail file",
            "After an unclean promotion, every contradicted entry is preserved"),
        new("keep-versions", Promise: "2",
            "a restore raises the epochs but not the versions",
            "Versions after a restore exceed all earlier ones"),
        new("recover-old-epochs", Promise: "2",
            "a recovery continues from the epochs that the survivor knows",
            "A recovery raises the epochs"),
        new("recover-same-formation", Promise: "2, 9",
            "a recovered formation keeps its identity",
            "A recovery excludes the former members"),

        // Sessions and execution
        new("forget-session", Promise: "3",
            "a retried request is executed again",
            "A request is executed once"),
        new("forget-eviction", Promise: "3",
            "a retry from an evicted session counts as a new request",
            "A request is executed once"),
        new("duplicate-in-batch", Promise: "3",
            "a retry in the same batch is executed again",
            "A request is executed once"),
        new("forget-continuation", Promise: "3",
            "a retry gets only the first reply of its pipeline",
            "A retry returns the original result"),
        new("reply-before-commit", Promise: "1",
            "a reply does not wait for its entries",
            "A write is acknowledged only after its entries have committed"),
        new("ignore-overlay", Promise: "1",
            "a command does not see the earlier changes of its batch",
            "A command sees every write that precedes it"),
        new("log-rolled-back", Promise: "7",
            "the effects of a rolled back script are logged",
            "A rolled back script changes no replica"),
        new("detach-early", Promise: "1",
            "a slow script starts before the earlier writes are committed",
            "A command sees every write that precedes it"),
        new("keep-deposed-script", Promise: "1, 2",
            "a deposed primary keeps its slow script",
            "A script's effects are logged only in the epoch that started it"),

        // Expiry and clocks
        new("expire-early", Promise: "11",
            "a key's TTL begins before the key was written",
            "A key with a TTL does not expire early"),
        new("expire-unstamped", Promise: "1 (reads)",
            "a read hides an expired key before that time is committed",
            "A key that was reported as expired never returns"),
        new("read-expired", Promise: "11",
            "a read ignores the time since the last stamp",
            "A key is not readable after its deadline"),
        new("edit-expired", Promise: "11",
            "an edit does not log that the old value has expired",
            "An expired value is not edited on any replica"),
        new("freeze-in-outage", Promise: "11",
            "the clock stands still during a full outage",
            "An outage counts towards a TTL"),
        new("keep-old-clock", Promise: "11",
            "a follower keeps the clock of an earlier primary that is ahead",
            "A follower adopts the clock of each new primary"),
        new("trust-own-wall-clock", Promise: "5, 11",
            "a node ignores the other nodes' wall clocks",
            "One wrong wall clock expires no key early"),
        new("stamp-earliest-wall", Promise: "5, 11",
            "the logged wall time is the lower bound",
            "An outage is never overestimated"),
        new("bridge-latest-wall", Promise: "5, 11",
            "an outage is measured with the upper bound of the wall time",
            "An outage is never overestimated"),

        // Admission and upgrades
        new("meet-anyone", Promise: "2, 9",
            "a node admits every process that greets it",
            "Foreign and duplicate nodes are rejected"),
        new("hear-anyone", Promise: "2, 9",
            "a node accepts messages from processes that it has not admitted",
            "Only admitted processes are heard"),
        new("raise-early", Promise: "10",
            "the protocol level rises before all members support it",
            "No node is sent anything that its release cannot read"),
        new("execute-early", Promise: "10",
            "effects are logged before the protocol level allows them",
            "No node is sent anything that its release cannot read"),

        // Members and placement
        new("drop-early", Promise: "1",
            "a move drops the old replica before the new one is in sync",
            "A move never reduces the number of copies"),
        new("place-unchecked", Promise: "1",
            "the register drops a replica although its replacements have left the in-sync set",
            "A move never reduces the number of copies"),
        new("add-unplaced", Promise: "1",
            "a replica comes in sync on a node that was told to delete it",
            "Only a placed replica joins the in-sync set"),
        new("retire-without-tail", Promise: "4",
            "a moved replica is deleted although it may have the only copy of a write",
            "Entries that may have been acknowledged are never destroyed"),
        new("remove-voter-early", Promise: "progress",
            "a node counts as removed while it still votes",
            "A member is removed only after it has stopped voting"),
        new("remove-while-stopping", Promise: "5",
            "a node's time limits are deleted while its service may still run",
            "A member is removed only after its service has stopped"),
        new("ignore-zones", Promise: "progress",
            "placement ignores the zones",
            "The replicas of a partition are spread over the zones"),

        // Two sites
        new("ignore-site-grant", Promise: "8",
            "a site takes over while the other site still renews its lease",
            "A term begins only after the active site's grants have expired") { TwoSites = true },
        new("forget-term", Promise: "8",
            "a site grants a lease for an older term",
            "No lease is granted for an older term") { TwoSites = true },
        new("ignore-register-holds", Promise: "8",
            "a takeover ignores the holds in the register",
            "A takeover waits for every hold") { TwoSites = true },
        new("ignore-witness-holds", Promise: "8",
            "a takeover ignores the holds at the witness",
            "A takeover waits for every hold") { TwoSites = true },
        new("forget-longer-hold", Promise: "8",
            "a shorter hold replaces a longer one",
            "A longer hold stays in force until it expires") { TwoSites = true },
        new("any-witness", Promise: "8",
            "a node uses a witness that the sites have not agreed on",
            "Only the agreed witness grants a lease or a takeover") { TwoSites = true },
        new("switch-witness-early", Promise: "8",
            "a site uses a new witness before the other site has switched to it",
            "Only the agreed witness grants a lease or a takeover") { TwoSites = true },
        new("trust-no-witness", Promise: "8",
            "a node without a witness assumes that the pair has none",
            "If the pair has a witness, every node needs a site lease") { TwoSites = true },
        new("trust-name", Promise: "8",
            "a node uses the site name in its own settings",
            "The site name in the register applies") { TwoSites = true },
        new("trust-first", Promise: "8",
            "a node picks odd or even terms by its own settings",
            "Two sites never begin the same term") { TwoSites = true },
        new("drop-tail", Promise: "8",
            "entries that only the former active site has go to no tail file",
            "Entries that only one site has are preserved") { TwoSites = true },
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
