using Failover.Simulation.Scenarios;

namespace Failover.Simulation;

/// <summary>What each deliberate mistake breaks, and the first seed that catches it.</summary>
internal sealed class MutantTable(ulong from, int seedsAtMost)
{
    /// <param name="Promise">The promise of docs/protocol.md that falls with the rule.</param>
    internal sealed record Mistake(string Name, string Breaks, string Promise);

    public static readonly IReadOnlyList<Mistake> Mistakes =
    [
        new("no-fencing", "a replica takes messages of an older epoch", "2"),
        new("own-lease-terms", "a voter sizes a grant by its own settings", "1 (reads), 5"),
        new("forget-lease-limit", "a restarted voter ignores the limits in the register", "1 (reads), 5"),
        new("fixed-lease", "a primary ignores the round trip when it sizes its lease", "progress"),
        new("own-stop-timeout", "a new primary waits only for its own stop timeout", "5"),
        new("trust-restarted-disk", "a restarted replica is promoted without waiting for the others", "1, 4"),
        new("confirm-early", "a restarted replica counts as confirmed before a primary has replied", "1, 4"),
        new("any-log-wins", "the logs of restarted replicas are not compared", "1"),
        new("promote-any-run", "a process leads on a promotion that was meant for its predecessor", "1, 4"),
        new(
            "promote-uncompared",
            "a restarted replica leads although another has come in sync since the decision",
            "1, 4"
        ),
        new("discard-contradicted", "entries that a primary contradicts go to no tail file", "7"),
        new("trust-commit-mark", "only entries known to be committed go to a tail file", "7"),
        new("empty-majority", "empty voters confirm the first state of an existing formation", "1, 2"),
        new("ack-before-standby", "the primary does not wait for its in-sync standbys", "1"),
        new("no-barrier", "a new primary serves before an entry of its own epoch is committed", "1"),
        new("keep-versions", "a restore raises the epochs but not the versions", "2"),
        new("keep-diverged-tail", "a replica keeps entries that differ from its primary's", "1, 4"),
        new("forget-promise", "a voter forgets across a restart what it promised and accepted", "2"),
        new("tell-before-saved", "a voter tells what it promised before that is on its disk", "2"),
        new("vote-without-memory", "a voter whose directory was lost votes as if it had never voted", "1, 2"),
        new("ignore-grant", "a voter deposes a primary whose lease it has granted", "1 (reads), 2"),
        new("stale-read", "a primary answers reads without its lease", "1 (reads)"),
        new("forget-session", "a retried request is carried out again", "3"),
        new("forget-eviction", "a retry of a client that was forgotten is taken for a new request", "3"),
        new("serve-before-catch-up", "a replica counts as in sync before it holds what is committed", "1, 4"),
        new("shrink-before-commit", "the primary stops waiting for a replica before the register knows", "1"),
        new(
            "naive-voters",
            "a change of voters counts the new list at once, and builds on what may not be committed",
            "2"
        ),
        new("outdated-electorate", "a proposer counts the voters it knew, not those of the state it reads", "2"),
        new(
            "settle-early",
            "the former voters are forgotten while a primary may still count their grants",
            "1 (reads), 2"
        ),
        new("expire-early", "a key's time to live begins before it was written", "1"),
        new("meet-anyone", "a node meets every process that greets it", "2, 9"),
        new("hear-anyone", "a node listens to processes that it has not met", "2, 9"),
        new("raise-early", "the protocol level rises before all members speak it", "10"),
        new("duplicate-in-batch", "a retry in the same batch is executed again", "3"),
        new("reply-before-commit", "a reply does not wait for its entries", "1"),
        new("forget-continuation", "a retry gets only the first reply of its pipeline", "3"),
        new("ignore-overlay", "a command does not see earlier changes of its batch", "1"),
        new("log-rolled-back", "the effects of a rolled back script are logged", "7"),
        new("detach-early", "a slow script starts before the earlier writes are committed", "1"),
        new("keep-deposed-script", "a deposed primary keeps its slow script", "1, 2"),
        new("shortcut-without-lease", "the fast read path ignores the lease", "1 (reads)"),
        new("expire-unstamped", "a read hides an expired key before that time is committed", "1 (reads)"),
        new("read-expired", "a read ignores the time since the last stamp", "expiry"),
        new("edit-expired", "an edit does not log that the old value has expired", "expiry"),
        new("freeze-in-outage", "the clock stands still during a full outage", "expiry"),
        new("keep-old-clock", "a follower keeps the clock of an earlier primary that is ahead", "expiry"),
        new("trust-own-wall-clock", "a node ignores the others' wall clocks", "expiry, 5"),
        new("stamp-earliest-wall", "the logged wall time is the lower bound", "expiry, 5"),
        new("bridge-latest-wall", "an outage is measured with the upper bound of the wall time", "expiry, 5"),
        new("execute-early", "effects are logged before the protocol level allows them", "10"),
        new("silent-snapshot", "the change feed is not told of a snapshot", "watches"),
        new("drop-early", "a move drops the old replica before the new one is in sync", "1"),
        new("place-unchecked", "the register drops a replica although those that replace it have left", "1"),
        new("add-unplaced", "a replica comes in sync on a node that was told to delete it", "1"),
        new("retire-without-tail", "a moved replica is deleted although it may have the only copy of a write", "4"),
        new("remove-voter-early", "a node counts as removed while it still votes", "progress"),
        new("remove-while-stopping", "a node's time limits are deleted while its service may still run", "5"),
        new("ignore-zones", "placement ignores the zones", "progress"),
        new("recover-old-epochs", "a recovery continues from the epochs that the survivor knows", "2"),
        new("recover-same-formation", "a recovered formation keeps its identity", "2, 9"),
    ];

    /// <returns>Whether each was caught.</returns>
    public bool Print(TextWriter to, string[] only)
    {
        to.WriteLine("| mutant | the mistake | promise | first seed | caught as |");
        to.WriteLine("|---|---|---|---|---|");
        var all = true;
        foreach (var mistake in Mistakes.Where(m => only is [] || only.Contains(m.Name)))
        {
            var (seeds, rule) = SeedsUntil(mistake.Name, from);
            all &= rule is not null;
            var seed = rule is null ? $"none of {seedsAtMost}" : $"{from + (ulong)seeds - 1}";
            to.WriteLine($"| `{mistake.Name}` | {mistake.Breaks} | {mistake.Promise} | {seed} | {rule} |");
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
